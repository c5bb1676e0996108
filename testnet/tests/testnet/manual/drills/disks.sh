#!/usr/bin/env bash
# One of four members has two damaged tables in a day, and later loses its disk.
ledger 4
at 4
eventually cairn-node compact
eventually damage var/lib/cairn/ledger/0 test ! -e var/lib/cairn/ledger/0
healthy 4
systemctl start cairn-backup
record

section emergencies.md#run-doctor
await damage "var/lib/cairn/ledger/$(cat var/lib/cairn/ledger/current)" says "permit one more repair" step doctor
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
