#!/usr/bin/env bash
# One of three members loses its disk and its node's keys.
ledger 3
cairn audit follow --copy ledger.sqlite --once
at 3; lose_disk
rm -f etc/cairn/keys/*
settings "raft_id = 3"

section restart.md#1-make-new-keys
cards=("" notary city institute)
for n in 1 2 3; do
  at $n; step rekey; step install
  cp new/member.card "../2/${cards[n]}.card"
done
at 2; systemctl start cairn-backup
section restart.md#2-find-the-base
step backups
section restart.md#3-draft-the-restart
step recover
section restart.md#4-check-what-is-dropped-and-sign
step --verify
at 1 restart.draft; step diff
# The page shows what the last office sees.
step "entry sign" > /dev/null
at 3 restart.draft; step "entry sign"

section restart.md#5-distribute-the-backup
at 1 restart.draft; systemctl stop cairn-node
at 2 restart.draft; step uncertified
section backups.md#give-a-backup-to-another-institution
step "tar -c"
for n in 1 3; do
  at $n media/transfer/backup.tar; step "tar -x"; step --from
done

section restart.md#6-restore-and-start
for n in 1 2 3; do
  # Only the node that had a number in its settings needs an edit.
  at $n; [ $n != 3 ] || settings "raft_id = 6"
  if [ $n = 2 ]; then step restore /srv/received /mnt/backup; else step restore; fi
  step enable
done
await step status
record
