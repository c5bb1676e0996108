#!/usr/bin/env bash
# A ledger of two of three changes its edition, and goes on after a restart while a member is down.
ledger 3 "rules_version = 6" "[policy]" "threshold = 2" "detect_only = true"
section operate/upgrade.md#change-the-edition
step show
step propose
decided 2
section operate/upgrade.md#change-the-edition
await says 1,200 step "after the submission"

at 3; systemctl stop cairn-node
at 2; record
systemctl restart cairn-node
eventually says --disk-not-restored cairn-node status
section operate/troubleshooting.md#a-restarted-node-waits-for-a-member
step resume
record
