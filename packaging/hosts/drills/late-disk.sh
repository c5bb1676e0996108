#!/usr/bin/env bash
# A host boots without its data disk, which comes later.
power_off RTMIN+4 3
mv "$SITE"/3/system/disks/{data,late}
boot 3
at 3
DRILL_SECONDS=30 eventually says "is not mounted" run systemctl status --no-pager --lines 0 cairn-node
mv ../disks/{late,data}
run mount -a
healthy
at 3; run systemctl start cairn-backup
is ActiveState active cairn-backup.path
