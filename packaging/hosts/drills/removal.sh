#!/usr/bin/env bash
# Removing and purging the package keeps keys and data. Without them, nothing is left.
possessions() { typed "find /etc/cairn /var/lib/cairn/identity -type f -exec sha256sum {} + -exec stat -c '%A %U %n' {} + | sort"; }
at 1
before=$(possessions) pid=$(main_pid)
run apt-get remove cairn-node
run test ! -e /usr/bin/cairn-node -a ! -e "/proc/$pid"
typed "apt install ./cairn-node_*.deb"
is ActiveState active cairn-backup.timer
is ActiveState active cairn-verify-backup.timer
run systemctl start cairn-node
healthy

at 1
shows "rm -r /etc/cairn /var/lib/cairn" run apt-get purge cairn-node
[ "$(possessions)" = "$before" ] || fail "keys or data have changed"
typed "apt install ./cairn-node_*.deb"
run umount /var/lib/cairn /mnt/backup
run rm -r /etc/cairn /var/lib/cairn
run apt-get purge cairn-node cairn
refused "no such user" run id cairn-node
left=$(run find /etc /usr /var -name '*cairn*' -not -path '/var/log/*' -not -name Pitcairn)
[ -z "$left" ] || fail "this is left: $left"
