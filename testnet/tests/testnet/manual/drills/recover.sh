#!/usr/bin/env bash
# Three members without backups: a lost disk, and a machine that a thief controls.
recover() {
  section emergencies.md#recover-a-member
  step --old-node-is-off
  healthy 1 2 3
  step recovered.txt "Our node" "Node $((++DOCUMENTS))"
  rm recovered.proof
}

ledger 3
at 3; lose_disk
section emergencies.md#nothing-is-recorded-or-certified
at 1; eventually says "nothing listens there" cairn-node status
await says "bring back the members" step status
at 3; recover

section emergencies.md#replace-a-nodes-keys
step rekey
decided 1 2
at 3; lose_disk
cp new-node/node/keys/*.key node/keys
section emergencies.md#recover-a-member
step shred
recover
