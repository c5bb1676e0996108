#!/usr/bin/env bash
# The service is confined, returns after a kill, stays down after an error, and can run a replica.
at 1
pid=$(main_pid)
run grep -q '^CapEff:\s*0*$' "/proc/$pid/status"
says "cairn-node 700" run stat -c '%U %a' /var/lib/cairn
inside=(nsenter --target "$pid" --mount runuser -u cairn-node --)
run "${inside[@]}" mkdir /var/lib/cairn/touched
run rmdir /var/lib/cairn/touched
refused "Read-only" run "${inside[@]}" touch /etc/cairn/keys/touched
if journal cairn-node | grep -iE 'not permitted|denied'; then fail "the node is kept from what it needs"; fi

run systemctl kill --signal KILL cairn-node
eventually is NRestarts 1
eventually is ActiveState active
run systemctl stop cairn-node
is Result success

cp ../etc/cairn/node.toml member.toml
echo "mistake = 1" >> ../etc/cairn/node.toml
refused failed run systemctl start cairn-node
# A unit that is started again would be `activating` now.
is ActiveState failed

for name in member replica; do
  openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 1 -subj "/CN=$name" \
    -addext basicConstraints=critical,CA:FALSE -addext subjectAltName=DNS:two.example -keyout $name.key -out $name.pem
done
run install -o cairn-node -m 0400 member.pem replica.pem replica.key /etc/cairn/keys
cat > ../etc/cairn/node.toml <<T
genesis = "genesis.bin"
data = "/var/lib/cairn/replica"
grpc = "127.0.0.1:7401"
follow = { sources = ["https://two.example:7801"], certificate = "keys/replica.pem", key = "keys/replica.key", ca = "keys/member.pem" }
T
at 2 member.pem member.key replica.pem
run install -o cairn-node -m 0400 member.pem member.key replica.pem /etc/cairn
cat >> ../etc/cairn/node.toml <<T
replicas.listen = "0.0.0.0:7801"
replicas.certificates = { replica = "replica.pem" }
replicas.tls = { certificate = "member.pem", key = "member.key" }
T
run systemctl restart cairn-node
at 1
run systemctl start cairn-node
eventually run cairn checkpoint show --node 127.0.0.1:7401
run systemctl stop cairn-node
is Result success
run rm -r /var/lib/cairn/replica /etc/cairn/keys/{member.pem,replica.pem,replica.key}
cp member.toml ../etc/cairn/node.toml
run systemctl start cairn-node

office 1
run systemctl kill --signal KILL cairn-monitor
eventually is NRestarts 1 cairn-monitor
eventually is ActiveState active cairn-monitor
