#!/usr/bin/env bash
# One of four members has two damaged tables in a day, and later loses its disk.
ledger 4
at 4
eventually cairn-node compact
# A compaction may replace a table before the node has read it, so the newest one is damaged until it is noticed.
damage() {
  local tables=("var/lib/cairn/ledger/$1"/*.sst)
  printf damage | dd of="${tables[-1]}" conv=notrunc,nocreat status=none || true
  "${@:2}"
}
eventually damage 0 test ! -e var/lib/cairn/ledger/0
healthy 4
systemctl start cairn-backup
record

section emergencies.md#run-doctor
await damage "$(cat var/lib/cairn/ledger/current)" says "repair --from" step doctor
section emergencies.md#repair-the-state-from-a-backup
step repair
healthy 4

lose_disk
section emergencies.md#a-member-is-lost
step rekey
decided 1 2
at 4; section emergencies.md#a-member-is-lost
step shred
healthy 1 2 3 4
record
