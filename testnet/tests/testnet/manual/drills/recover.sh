#!/usr/bin/env bash
# Three members without backups: a damaged table, a lost disk, and a machine that a thief controls.
recover() {
  section emergencies.md#recover-a-member
  step find
  step --old-node-is-off
  step enable
  healthy 1 2 3
  step recovered.txt "Our node" "Node $((++DOCUMENTS))"
  rm -r recovered.proof var/lib/cairn/old
}

ledger 3
# A start writes the first tables.
at 2; systemctl restart cairn-node
systemctl stop cairn-node
tables=(var/lib/cairn/ledger/0/*.sst)
printf damage | dd of="${tables[-1]}" conv=notrunc,nocreat status=none
section emergencies.md#repair-the-state-without-a-backup
step samefile 000011.sst "${tables[-1]##*/}"
step "-name kept"
systemctl start cairn-node
healthy 1 2 3
record

at 3; lose_disk
section emergencies.md#nothing-is-recorded-or-certified
at 1; eventually says "nothing listens there" cairn-node status
await says "bring back the members" step status
at 3; recover

section emergencies.md#replace-a-nodes-keys
step rekey
step propose
signed node.draft 1 2
at 3; cp new-node/node/keys/*.key node/keys
section emergencies.md#recover-a-member
step shred
settings "raft_id = 3"
recover
