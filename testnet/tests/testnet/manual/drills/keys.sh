#!/usr/bin/env bash
# All keys of the notary are stolen.
ledger 4
section emergencies.md#replace-an-office-key
step rekey
step propose
signed office.draft 2 3
at 1; await says error step inbox
step former
says Notary step "entry list"
record

section emergencies.md#replace-a-nodes-keys
step rekey
step propose
signed node.draft 2 3
at 1; await says "restart it with the new ones" step status
step install
healthy 1 2 3 4
mv new-node/member.card .

section emergencies.md#replace-a-seed-key
step rekey
section members.md#sign-and-submit-a-change
signed change.draft 2 3
at 1; record
section emergencies.md#replace-a-seed-key
says "no key that is new" step again.draft
