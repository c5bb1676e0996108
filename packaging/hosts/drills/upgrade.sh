#!/usr/bin/env bash
# The nodes go back to the previous release, also after a crash and a rotation, and are upgraded again.
commit() { run "/proc/$(main_pid)/exe" --version; }
at 1; newest=$(commit)

# Its keys are still in the folder `next`, and it has a setting that the previous release does not know.
section operate/keys.md#replace-a-nodes-keys
office 2; step rekey
at 2 new-node; step "install new-node"
office 2; rm -r new-node
decided 1 3
at 2; eventually says "has switched" run cairn-node doctor
sed -i '1i newer_setting = true' ../etc/cairn/node.toml
section operate/upgrade.md#downgrade-a-node
refused newer_setting step dpkg-deb
sed -i '/^newer_setting/d' ../etc/cairn/node.toml

for n in 1 2 3; do
  at $n; run systemctl start cairn-backup
  if [ $n = 3 ]; then
    run systemctl kill --signal KILL cairn-node
    run systemctl stop cairn-node
  fi
  step dpkg-deb
  step --allow-downgrades
  [ "$(commit)" != "$newest" ] || fail "the new program still runs"
  run systemctl start cairn-verify-backup
  healthy
done

section operate/upgrade.md#rolling-upgrade
# With a mistake in its settings, the node keeps running, and apt says so.
at 1; pid=$(main_pid)
sed -i '1i mistake = 1' ../etc/cairn/node.toml
refused "still runs with the old one" step "apt install"
[ "$(main_pid)" = "$pid" ] || fail "the upgrade has ended a node that cannot start again"
sed -i '/^mistake/d' ../etc/cairn/node.toml
run dpkg --configure -a
for n in 1 2 3; do
  at $n; step "apt install"
  [ "$(commit)" = "$newest" ] || fail "the old program still runs"
  await step status
  healthy
done

at 3; run systemctl stop cairn-node
step "apt install" install "install --reinstall"
is ActiveState inactive
run systemctl start cairn-node
