#!/usr/bin/env bash
# One of four members has a damaged table, and later loses its disk.
ledger 4
at 4
eventually cairn-node compact
systemctl start cairn-backup
record
# A compaction may replace a table before the node has read it, so the newest one is damaged until it is noticed.
damage() {
  local tables=(var/lib/cairn/ledger/0/*.sst)
  printf damage | dd of="${tables[-1]}" conv=notrunc,nocreat status=none
  says ".sst is damaged" step status
}
section emergencies.md#a-file-is-damaged
await damage
section emergencies.md#repair-the-state
step repair
step "start cairn-node"
healthy 4
step "rm -rf"

section emergencies.md#the-disk-is-lost-or-damaged
systemctl stop cairn-node
step fsck

lose_disk
section emergencies.md#choose-how-the-member-returns
step show
section emergencies.md#a-member-is-lost
step rekey
step propose
signed replace.draft 1 2
at 4; await says "5  Commerce office" step show
step shred
settings "raft_id = 5" "joining = true"
step restore
step enable
healthy 1 2 3 4
record
