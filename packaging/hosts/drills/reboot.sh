#!/usr/bin/env bash
# One host is shut down, and then all hosts are killed at once.
power_off RTMIN+4 2
boot 2
healthy
for n in "${HOSTS[@]}"; do power_off KILL "$n"; done
for n in "${HOSTS[@]}"; do power_on "$n"; done
for n in "${HOSTS[@]}"; do eventually has_booted "$n"; done
at 1; is ActiveState active cairn-backup.timer
at 4; is ActiveState active cairn-monitor
