#!/usr/bin/env bash
# All keys of the notary are stolen.
ledger 4
section operate/keys.md#replace-an-office-key
step rekey
step rotate
decided 2 3
section operate/keys.md#replace-an-office-key
await says error step inbox
step former
says Notary step "entry list"
record

section operate/keys.md#replace-a-nodes-keys
step rekey
step "install new-node"
says "has not switched" cairn-node install --finish
decided 2 3
eventually says "has switched" cairn-node doctor
section operate/keys.md#replace-a-nodes-keys
says "which the node uses" step "install --finish"
healthy 1 2 3 4

section operate/keys.md#replace-a-seed-key
step rekey
decided 2 3
record
section operate/keys.md#replace-a-seed-key
says "no key that is new" step "# again"

section operate/troubleshooting.md#the-tls-certificate-has-expired
make_certificate IP:127.0.0.1 new.pem new.key
step install
serves_new_certificate() { cairn checkpoint show --node "https://$(grpc 1)" --ca new.pem; }
eventually serves_new_certificate
systemctl restart cairn-node
eventually serves_new_certificate
