# Tests of monitor-alerts.yml. Each case names all alerts that fire.
rule_files:
  - monitor-alerts.yml

evaluation_interval: 15s

tests:
  - name: a monitor that restarts, with an old finding, a node that restarts and events on their way
    interval: 1m
    input_series:
      - series: up{job="cairn-monitor"}
        values: 1x9 0 1x60
      - series: cairn_monitor_verified_timestamp_seconds
        values: 0+60x70
      - series: cairn_monitor_events{type="fork", severity="critical"}
        values: 1x9 stale 1x60
      - series: cairn_monitor_events{type="order", severity="warning"}
        values: 0+1x70
      - series: cairn_monitor_undelivered_events{output="stdout"}
        values: 0x9 3 2 0x60
      - series: cairn_monitor_node_up{node="one"}
        values: 1x9 0x5 1x55
    promql_expr_test:
      - expr: count by (alertname, severity) (ALERTS{alertstate="firing"})
        eval_time: 12m
      - expr: count by (alertname, severity) (ALERTS{alertstate="firing"})
        eval_time: 60m

  - name: it stops
    interval: 1m
    input_series:
      - series: up{job="cairn-monitor"}
        values: 1x9 0x20
    promql_expr_test:
      - expr: count by (alertname, severity) (ALERTS{alertstate="firing"})
        eval_time: 14m
      - expr: count by (alertname, severity) (ALERTS{alertstate="firing"})
        eval_time: 16m
        exp_samples:
          - labels: '{alertname="CairnMonitorDown", severity="critical"}'
            value: 1

  - name: Prometheus does not know it
    interval: 1m
    input_series:
      - series: up{job="other"}
        values: 1x20
    promql_expr_test:
      - expr: count by (alertname, severity) (ALERTS{alertstate="firing"})
        eval_time: 6m
        exp_samples:
          - labels: '{alertname="CairnMonitorDown", severity="critical"}'
            value: 1

  - name: it runs, and verifies nothing
    interval: 1m
    input_series:
      - series: up{job="cairn-monitor"}
        values: 1x120
      - series: cairn_monitor_verified_timestamp_seconds
        values: 0+60x10 600x30
    promql_expr_test:
      - expr: count by (alertname, severity) (ALERTS{alertstate="firing"})
        eval_time: 24m
      - expr: count by (alertname, severity) (ALERTS{alertstate="firing"})
        eval_time: 27m
        exp_samples:
          - labels: '{alertname="CairnMonitorNotVerifying", severity="critical"}'
            value: 1

  - name: it finds a fork
    interval: 1m
    input_series:
      - series: up{job="cairn-monitor"}
        values: 1x120
      # The first sample has it already.
      - series: cairn_monitor_critical_event_timestamp_seconds
        values: _x10 590x110
    promql_expr_test:
      - expr: count by (alertname, severity) (ALERTS{alertstate="firing"})
        eval_time: 9m
      - expr: count by (alertname, severity) (ALERTS{alertstate="firing"})
        eval_time: 11m
        exp_samples:
          - labels: '{alertname="CairnMonitorFinding", severity="critical"}'
            value: 1
      - expr: count by (alertname, severity) (ALERTS{alertstate="firing"})
        eval_time: 75m

  - name: a webhook is down
    interval: 1m
    input_series:
      - series: up{job="cairn-monitor"}
        values: 1x120
      - series: cairn_monitor_undelivered_events{output="webhook"}
        values: 0x9 1x20
    promql_expr_test:
      - expr: count by (alertname, severity) (ALERTS{alertstate="firing"})
        eval_time: 19m
      - expr: count by (alertname, severity) (ALERTS{alertstate="firing"})
        eval_time: 21m
        exp_samples:
          - labels: '{alertname="CairnMonitorNotDelivering", severity="warning"}'
            value: 1

  - name: a node is down
    interval: 1m
    input_series:
      - series: up{job="cairn-monitor"}
        values: 1x120
      - series: cairn_monitor_node_up{node="one"}
        values: 1x9 0x40
    promql_expr_test:
      - expr: count by (alertname, severity) (ALERTS{alertstate="firing"})
        eval_time: 39m
      - expr: count by (alertname, severity) (ALERTS{alertstate="firing"})
        eval_time: 41m
        exp_samples:
          - labels: '{alertname="CairnMonitorNodeDown", severity="warning"}'
            value: 1
