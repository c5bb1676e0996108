# Tests of alerts.yml in which days pass: see alerts.test.yml. Rules are evaluated every five minutes only, so that
# it takes seconds.
rule_files:
  - alerts.yml

evaluation_interval: 5m

tests:
  # All is well.

  - name: a quiet ledger for three days, with a backup each night and a certificate that is renewed in time
    interval: 5m
    input_series:
      - series: up{job="cairn", ledger="housing", instance="one"}
        values: 1x864
      - series: up{job="cairn", ledger="housing", instance="two"}
        values: 1x864
      - series: cairn_members{job="cairn", ledger="housing", instance="one"}
        values: 1x864
      - series: cairn_connected_peers{job="cairn", ledger="housing", instance="one"}
        values: 1x864
      - series: cairn_is_leader{job="cairn", ledger="housing", instance="one"}
        values: 1x864
      - series: cairn_applied_height{job="cairn", ledger="housing", instance="one"}
        values: 7x864
      - series: cairn_applied_height{job="cairn", ledger="housing", instance="two"}
        values: 7x864
      - series: cairn_uncertified_seconds{job="cairn", ledger="housing", instance="one"}
        values: 0x864
      - series: cairn_equivocations{job="cairn", ledger="housing", instance="one"}
        values: 0x864
      - series: cairn_log_fork{job="cairn", ledger="housing", instance="one"}
        values: 0x864
      - series: cairn_clock_offset_seconds{job="cairn", ledger="housing", instance="one"}
        values: -0.02x864
      # 1 GiB a day of 60.
      - series: cairn_disk_free_bytes{job="cairn", ledger="housing", instance="one"}
        values: 64424509440-3728270x864
      # It ends after 23 days, and after one day another one for 90 days takes its place.
      - series: cairn_certificate_expiry_timestamp_seconds{job="cairn", ledger="housing", instance="one"}
        values: 1987200x287 7862400x576
      - series: cairn_last_backup_timestamp_seconds{job="cairn", ledger="housing", instance="one"}
        values: 300x287 86700x287 173100x288
      # No TLS, and a new node, whose first backup comes after a day.
      - series: cairn_certificate_expiry_timestamp_seconds{job="cairn", ledger="housing", instance="two"}
        values: 0x864
      - series: cairn_last_backup_timestamp_seconds{job="cairn", ledger="housing", instance="two"}
        values: 0x287 86700x287 173100x288
      - series: cairn_raft_sync_duration_seconds_bucket{job="cairn", ledger="housing", instance="one", le="0.01"}
        values: 5x864
      - series: cairn_raft_sync_duration_seconds_bucket{job="cairn", ledger="housing", instance="one", le="+Inf"}
        values: 5x864
      - series: cairn_rpc_calls_total{job="cairn", ledger="housing", instance="one", method="LedgerService/GetEntry", code="Ok"}
        values: 9x864
      - series: cairn_rehearsed_reads_per_second{job="cairn", ledger="housing", instance="one"}
        values: 10000x864
    promql_expr_test:
      - expr: count_over_time(ALERTS{alertstate="firing"}[3d])
        eval_time: 3d

  # Something is wrong. Each case is silent first, and tells in time.

  - name: a disk fills up by 10 GB a day, and another one as fast that has more room
    interval: 5m
    input_series:
      - series: up{job="cairn", ledger="housing", instance="one"}
        values: 1x320
      - series: cairn_disk_free_bytes{job="cairn", ledger="housing", instance="one"}
        values: 35000000000-34722222x320
      - series: cairn_disk_free_bytes{job="cairn", ledger="housing", instance="two"}
        values: 50000000000-34722222x320
    promql_expr_test:
      - expr: count by (alertname, severity, instance) (ALERTS{alertstate="firing"})
        eval_time: 24h
      - expr: count by (alertname, severity, instance) (ALERTS{alertstate="firing"})
        eval_time: 26h
        exp_samples:
          - labels: '{alertname="CairnDiskFull", severity="warning", instance="one"}'
            value: 1

  - name: certificates are not renewed; the first ends in 21 days and an hour, the second in 3, the third has ended
    interval: 5m
    input_series:
      - series: up{job="cairn", ledger="housing", instance="one"}
        values: 1x24
      - series: cairn_certificate_expiry_timestamp_seconds{job="cairn", ledger="housing", instance="one"}
        values: 1818000x24
      - series: cairn_certificate_expiry_timestamp_seconds{job="cairn", ledger="housing", instance="two"}
        values: 262800x24
      - series: cairn_certificate_expiry_timestamp_seconds{job="cairn", ledger="housing", instance="three"}
        values: 1x24
    promql_expr_test:
      - expr: count by (alertname, severity, instance) (ALERTS{alertstate="firing"})
        eval_time: 55m
        exp_samples:
          - labels: '{alertname="CairnCertificateEnds", severity="warning", instance="two"}'
            value: 1
          - labels: '{alertname="CairnCertificateEnds", severity="warning", instance="three"}'
            value: 1
          - labels: '{alertname="CairnCertificateEnds", severity="critical", instance="three"}'
            value: 1
      - expr: count by (alertname, severity, instance) (ALERTS{alertstate="firing"})
        eval_time: 65m
        exp_samples:
          - labels: '{alertname="CairnCertificateEnds", severity="warning", instance="one"}'
            value: 1
          - labels: '{alertname="CairnCertificateEnds", severity="warning", instance="two"}'
            value: 1
          - labels: '{alertname="CairnCertificateEnds", severity="critical", instance="two"}'
            value: 1
          - labels: '{alertname="CairnCertificateEnds", severity="warning", instance="three"}'
            value: 1
          - labels: '{alertname="CairnCertificateEnds", severity="critical", instance="three"}'
            value: 1

  - name: one node sees two headers signed, another one a fork; both are restarted, and people are told for a day more
    interval: 5m
    input_series:
      - series: up{job="cairn", ledger="housing", instance="one"}
        values: 1x330
      - series: cairn_equivocations{job="cairn", ledger="housing", instance="one"}
        values: 0x11 1x11 0x306
      - series: cairn_log_fork{job="cairn", ledger="housing", instance="two"}
        values: 0x11 1x11 0x306
    promql_expr_test:
      - expr: count by (alertname, severity, instance) (ALERTS{alertstate="firing"})
        eval_time: 55m
      - expr: count by (alertname, severity, instance) (ALERTS{alertstate="firing"})
        eval_time: 1h
        exp_samples:
          - labels: '{alertname="CairnEquivocation", severity="critical", instance="one"}'
            value: 1
          - labels: '{alertname="CairnLogFork", severity="critical", instance="two"}'
            value: 1
      - expr: count by (alertname, severity, instance) (ALERTS{alertstate="firing"})
        eval_time: 25h
        exp_samples:
          - labels: '{alertname="CairnEquivocation", severity="critical", instance="one"}'
            value: 1
          - labels: '{alertname="CairnLogFork", severity="critical", instance="two"}'
            value: 1
      - expr: count by (alertname, severity, instance) (ALERTS{alertstate="firing"})
        eval_time: 27h

  # Its restart does not begin the two days again.
  - name: one node is not upgraded, and makes no backups any more
    interval: 5m
    input_series:
      - series: up{job="cairn", ledger="housing", instance="one"}
        values: 1x600
      - series: cairn_last_backup_timestamp_seconds{job="cairn", ledger="housing", instance="two"}
        values: 1800x600
      - series: cairn_build_info{job="cairn", ledger="housing", instance="one", version="0.2.0"}
        values: 1x600
      - series: cairn_build_info{job="cairn", ledger="housing", instance="two", version="0.1.0"}
        values: 1x300 stale _ 1x297
      - series: cairn_build_info{job="cairn", ledger="codes", instance="three", version="0.1.0"}
        values: 1x600
    promql_expr_test:
      - expr: count by (alertname, severity, ledger) (ALERTS{alertstate="firing"})
        eval_time: 47h
      - expr: count by (alertname, severity, ledger) (ALERTS{alertstate="firing"})
        eval_time: 49h
        exp_samples:
          - labels: '{alertname="CairnVersionsDiffer", severity="warning", ledger="housing"}'
            value: 1
          - labels: '{alertname="CairnBackupOld", severity="warning", ledger="housing"}'
            value: 1

  - name: nobody ever made a backup
    interval: 5m
    input_series:
      - series: up{job="cairn", ledger="housing", instance="one"}
        values: 1x864
      - series: cairn_last_backup_timestamp_seconds{job="cairn", ledger="housing", instance="one"}
        values: 0x864
    promql_expr_test:
      - expr: count by (alertname, severity, instance) (ALERTS{alertstate="firing"})
        eval_time: 47h
      - expr: count by (alertname, severity, instance) (ALERTS{alertstate="firing"})
        eval_time: 50h
        exp_samples:
          - labels: '{alertname="CairnBackupMissing", severity="warning", instance="one"}'
            value: 1

  - name: data are damaged, and neither they nor the backups are checked any more
    interval: 5m
    input_series:
      - series: up{job="cairn", ledger="housing", instance="one"}
        values: 1x2400
      - series: cairn_last_backup_timestamp_seconds{job="cairn", ledger="housing", instance="one"}
        values: 1+300x2400
      - series: cairn_last_backup_verification_timestamp_seconds{job="cairn", ledger="housing", instance="one"}
        values: 1x2400
      - series: cairn_last_scrub_timestamp_seconds{job="cairn", ledger="housing", instance="one"}
        values: 1x2400
      - series: cairn_damaged_files{job="cairn", ledger="housing", instance="one"}
        values: 0x2200 1x200
    promql_expr_test:
      - expr: count by (alertname, severity, instance) (ALERTS{alertstate="firing"})
        eval_time: 160h
      - expr: count by (alertname, severity, instance) (ALERTS{alertstate="firing"})
        eval_time: 195h
        exp_samples:
          - labels: '{alertname="CairnDataDamaged", severity="critical", instance="one"}'
            value: 1
          - labels: '{alertname="CairnDataUnchecked", severity="warning", instance="one"}'
            value: 1
          - labels: '{alertname="CairnBackupUnverified", severity="warning", instance="one"}'
            value: 1

  - name: a node has repaired itself
    interval: 5m
    input_series:
      - series: up{job="cairn", ledger="housing", instance="one"}
        values: 1x400
      - series: cairn_last_repair_timestamp_seconds{job="cairn", ledger="housing", instance="one"}
        values: 0x23 7200x376
    promql_expr_test:
      - expr: count by (alertname, severity, instance) (ALERTS{alertstate="firing"})
        eval_time: 1h
      - expr: count by (alertname, severity, instance) (ALERTS{alertstate="firing"})
        eval_time: 25h
        exp_samples:
          - labels: '{alertname="CairnStateRepaired", severity="warning", instance="one"}'
            value: 1
      - expr: count by (alertname, severity, instance) (ALERTS{alertstate="firing"})
        eval_time: 27h

  - name: a prepared change is forgotten
    interval: 5m
    input_series:
      - series: up{job="cairn", ledger="housing", instance="one"}
        values: 1x180
      - series: cairn_prepared_change{job="cairn", ledger="housing", instance="one"}
        values: 1x180
    promql_expr_test:
      - expr: count by (alertname, severity) (ALERTS{alertstate="firing"})
        eval_time: 11h
      - expr: count by (alertname, severity) (ALERTS{alertstate="firing"})
        eval_time: 13h
        exp_samples:
          - labels: '{alertname="CairnPreparationForgotten", severity="warning"}'
            value: 1
