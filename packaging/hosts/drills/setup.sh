#!/usr/bin/env bash
# Three institutions set up a ledger, backups and a monitor.
section setup.md#1-install-the-packages
for n in 1 2 3; do at $n; shows "Good signature" step gpgv; done
at 4; step gpgv "./cairn-node_*.deb " ""
is UnitFileState disabled cairn-monitor
at 1
is UnitFileState disabled
is ActiveState inactive
refused "failed" run systemctl start cairn-node
run systemd-analyze verify --man=no cairn-node.service cairn-backup.service cairn-backup-retry.timer
run systemd-analyze security --no-pager --threshold=20 cairn-node > /dev/null
run ls /usr/share/doc/cairn-node/{CHANGELOG.md,examples/alerts.yml}

section setup.md#2-make-keys-card-and-settings
office 1; step init
office 2; step init '"Notary office" --role notary --address notary' '"Housing office" --role government --address two'
office 3; step init '"Notary office" --role notary --address notary' 'Institute --role institute --address three'
section setup.md#keep-spare-copies-of-the-keys
for n in 1 2 3; do
  office $n; mkdir "$MACHINE/system/media/spare/$n"; step diff /media/spare "/media/spare/$n"
  cp -a notary/* .
done

section setup.md#3-make-the-genesis
office 1
install -D ../2/member.card housing/member.card
install -D ../3/member.card institute/member.card
# The drill `upgrade` needs an edition that the previous release knows.
printf 'name = "Suzhou housing"\nrules_version = 8\n' > plan.toml
step "genesis new" "--card commerce/member.card" "" '--name "Suzhou housing"' "--plan plan.toml"
shows "mandates granted by" step "genesis show"

for n in 1 2 3; do
  office 1; cp genesis.bin "$MACHINE/system/media/spare/$n/notary"
  [ $n = 1 ] || office $n genesis.bin
  at $n node genesis.bin
  section setup.md#4-configure-the-node
  step install
  section setup.md#5-start-the-nodes
  step enable
done
step init
for n in 1 2 3; do at $n; await step status; done
section setup.md#6-record-and-verify-the-first-entry
office 1; step record

section backups.md#make-backups
for n in 1 2 3; do
  at $n; step BACKUP_TO; step enable; step journalctl
  shows height step --from
done
is ActiveState active cairn-verify-backup.timer
run systemctl start cairn-verify-backup
says "is intact" journal cairn-verify-backup

section monitor.md#as-a-service
office 1
chain=$(run cairn genesis check genesis.bin --output json | sed 's/.*"chain_id":"\([^"]*\)".*/\1/')
printf 'chain-id = "%s"\nnode = ["one.example:7401", "two.example:7401"]\n' "$chain" > edited.toml
step enable "editor profile.toml monitor.toml" "cat $FOLDER/edited.toml > profile.toml" \
  "install -m 0644 ~/nodes.pem" "# For public listeners:" --follow --no-pager
eventually says "; following" journal cairn-monitor
