#!/usr/bin/env bash
# Changes of members and authors.
submit_form() {
  printf '%s\n' "$@" > form.toml
  section members.md#write-sign-and-submit-an-entry
  step "entry draft"
  at 2 entry.draft; step "entry sign"
  at 3 entry.draft; step "entry sign"
  step "entry check"
  step "entry submit"
  at 1; rm entry.draft
}

public() { cairn key show "$1" | awk '/^public key/ { print $NF }'; }

ledger 4
section members.md#members
step show
section members.md#see-all-members-from-anywhere
await says "4 of 4 members" step status

section members.md#authors
step "key new"
section members.md#write-sign-and-submit-an-entry
step "entry new"
submit_form 'entry = "author-register"' "public_key = '$(public shop.key)'" 'name = "Shop"' 'role = "point-of-sale"'
cairn key new --purpose author --out new.key
submit_form 'entry = "author-rekey"' "author = '$(public shop.key)'" "public_key = '$(public new.key)'"
eventually says replaced cairn author list

section members.md#add-a-member
at 5 genesis.bin; step init court.example:7601 "$(places 5)" | tee made
at 1 court/member.card; step propose | tee proposed
# The telephone call.
[ "$(grep -oE '( [0-9]{5}){6}$' ../5/made)" = "$(grep -A 2 ^newcomer proposed | grep -oE '( [0-9]{5}){6}$')" ]
decided 2 3
# The newcomer starts late, and meanwhile the ledger survives a failure.
at 4; systemctl stop cairn-node
at 1; record
at 4; systemctl start cairn-node
at 5; mv court/* .; add_settings "$(metrics 5)"; configure
section members.md#add-a-member
at 1; despite "has not caught up" step activate
healthy 1 2 3 4 5

section members.md#remove-a-member
at 1; step propose
decided 2 3 4
section members.md#remove-a-member
at 5; await says ": stop it" step status
systemctl stop cairn-node
healthy 1 2 3 4

section members.md#change-an-address-or-the-policy
at 1; step propose 10.0.0.9:7601 "$(peer 2 | sed s/127.0.0.1/localhost/)"
decided 2 3
eventually says localhost cairn member show

at 3; cairn member rekey member.card --out new
lose_disk
section members.md#add-a-member
at 1 new/member.card; step propose court/member.card new/member.card "--threshold 4" "--remove 3"
decided 2 3
section emergencies.md#a-member-is-lost
at 3; step shred
section members.md#add-a-member
despite "has not caught up" step activate
healthy 3
record
