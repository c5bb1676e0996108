# Prometheus alert rules for an auditor's monitor, `cairn audit follow --metrics`, scraped as job="cairn-monitor".
#
# The monitor reports on the ledger with events. These rules report when it cannot: it is down, checks nothing
# recent, or cannot deliver. How to install them: docs/monitor.md.
groups:
  - name: cairn-monitor
    rules:
      - alert: CairnMonitorDown
        expr: up{job="cairn-monitor"} == 0 or absent(up{job="cairn-monitor"})
        for: 5m
        labels:
          severity: critical
        annotations:
          summary: The monitor does not answer.
          description: >-
            Nothing is checked, and no event is sent. It continues from its copy when it runs again. See why it
            stopped with: journalctl --unit cairn-monitor
          runbook: docs/monitor.md#what-to-do

      # Members renew the certificate every 3 s, also on an idle ledger. A first copy of some million entries fits in.
      - alert: CairnMonitorNotVerifying
        expr: time() - cairn_monitor_verified_timestamp_seconds > 300
        for: 10m
        labels:
          severity: critical
        annotations:
          summary: The monitor {{ $labels.instance }} has verified nothing recent.
          description: >-
            The ledger certifies nothing, no node answers, or the copy cannot follow. The last event
            no-recent-certificate or copy-stalled says which.
          runbook: docs/monitor.md#what-to-do

      # A second way to people, if the outputs fail. It fires for an hour.
      - alert: CairnMonitorFinding
        expr: time() - (cairn_monitor_critical_event_timestamp_seconds > 0) < 3600
        labels:
          severity: critical
        annotations:
          summary: The monitor {{ $labels.instance }} has reported a critical event.
          description: >-
            Members or a node misbehaved. Keep the copy: its table events has the evidence.
          runbook: docs/monitor.md#what-to-do

      - alert: CairnMonitorNotDelivering
        expr: cairn_monitor_undelivered_events > 0
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: Events wait for {{ $labels.output }}.
          description: >-
            They are kept, and delivered when it takes them. The monitor's log has any error.
          runbook: docs/monitor.md#what-to-do

      - alert: CairnMonitorNodeDown
        expr: cairn_monitor_node_up == 0
        for: 30m
        labels:
          severity: warning
        annotations:
          summary: The monitor does not compare {{ $labels.node }}.
          description: >-
            The node does not answer, or its certificate is invalid. A fork at this node would not be noticed.
          runbook: docs/monitor.md#what-to-do
