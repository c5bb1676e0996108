#!/usr/bin/env bash
# A node's keys are replaced while it runs.
section operate/keys.md#replace-a-nodes-keys
office 1; step rekey
at 1 new-node; step "install new-node"
office 1; rm -r new-node
decided 2 3
at 1; eventually says "has switched" run cairn-node doctor
section operate/keys.md#replace-a-nodes-keys
step "install --finish"
rm -r new-node
run systemctl restart cairn-node
