#!/usr/bin/env bash
# A new ledger, and daily work on it.
# For some seconds, a node still shows that the others were started after it.
settled() { step status > shown && ! grep "recent error" shown && cat shown; }

ledger 4
await settled
section setup.md#3-make-the-genesis
step "genesis show"
section setup.md#6-record-and-verify-the-first-entry
step record

section service.md#check-a-node
await settled
# Its verdict on disk, memory and open files depends on the machine.
await says "runs;" step doctor
section upgrades.md#upgrade-the-programs
await step status

section backups.md#make-backups
step BACKUP_TO
step journalctl
step --from
section backups.md#verify-a-backup
step --verify

printf 'entry = "evidence"\nhash = "%064d"\ntitle = "Personal"\n' 1 > personal.toml
cairn entry draft personal.toml --restricted --key office.key --out personal.draft
cairn entry submit personal.draft
# The erasure's time has whole seconds, and must be after that entry.
sleep 2
before=$(date +%FT%TZ)
cairn entry erase --kind evidence --before "$before" --legal-basis "PIPL article 47" --key office.key --out erase.draft
cairn entry sign erase.draft --key ../2/office.key
cairn entry sign erase.draft --key ../3/office.key --submit
section erasures.md#remove-erased-bodies-now
await says "1 pending" step status
step purge-erased
says "none pending" cairn-node status
