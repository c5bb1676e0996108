#!/usr/bin/env bash
# One of three members loses its disk, and later has to leave a machine that a thief controls.
recover() {
  section emergencies.md#recover-a-member
  step find
  step --old-node-is-off
  step enable
  healthy 1 2 3
  record
  rm -r var/lib/cairn/old
}

ledger 3
at 3; lose_disk
section emergencies.md#nothing-is-recorded-or-certified
at 1; eventually says "nothing listens there" cairn-node status
await says "bring back the members" step status
at 3; recover

section emergencies.md#replace-a-nodes-keys
step rekey
step propose
signed node.draft 1 2
at 3; install -m 0400 new-node/node/keys/*.key etc/cairn/keys
settings "raft_id = 3"
recover
