#!/usr/bin/env bash
# A host boots without its data disk, which comes later.
power_off RTMIN+4 3
boot 3 backup
at 3
DRILL_SECONDS=30 eventually says "is not mounted" run systemctl status --no-pager --lines 0 cairn-node
connect 3 data
run mount -a
