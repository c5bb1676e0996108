#!/usr/bin/env bash
# A node repairs a damaged table by itself, and a second one is repaired from a backup.
at 3
ledger=/proc/$(leader 3)/root/var/lib/cairn/ledger
eventually run cairn-node compact
first=$ledger/$(cat "$ledger/current")
eventually damage "$first" test ! -e "$first"
healthy
at 3; run systemctl start cairn-backup
healthy

at 3
section emergencies.md#run-doctor
await damage "$ledger/$(cat "$ledger/current")" says "permit one more repair" step doctor
section emergencies.md#repair-the-state-from-a-backup
step repair
