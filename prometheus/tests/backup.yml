# The backup alerts fire if a schedule produces no backup, or if the last one is damaged.
rule_files: [../rules/alerts.yml, ../rules/recording.yml]
evaluation_interval: 5m
tests:
  - name: hourly backups have stopped, have never completed, or work; one cluster has no schedule
    interval: 5m
    input_series:
      - { series: 'odradek_backup_interval_seconds{cluster="stopped",broker="1"}', values: "3600x36" }
      - { series: 'odradek_backup_age_seconds{cluster="stopped",broker="1"}', values: "0+300x36" }
      - { series: 'odradek_backup_interval_seconds{cluster="never",broker="1"}', values: "3600x36" }
      - { series: 'odradek_backup_interval_seconds{cluster="well",broker="1"}', values: "3600x36" }
      - { series: 'odradek_backup_age_seconds{cluster="well",broker="1"}', values: "_ 900+300x11 900+300x11 900+300x11" }
      - { series: 'odradek_backup_age_seconds{cluster="well",broker="2"}', values: "0+300x36" }
      - { series: 'odradek_backup_interval_seconds{cluster="manual",broker="1"}', values: "0x36" }
      - { series: 'odradek_backup_age_seconds{cluster="manual",broker="1"}', values: "0+300x36" }
    promql_expr_test:
      - expr: count by (cluster) (max_over_time(ALERTS{alertstate="firing",alertname="BackupOverdue"}[3h]))
        eval_time: 3h
        exp_samples:
          - { labels: '{cluster="stopped"}', value: 1 }
          - { labels: '{cluster="never"}', value: 1 }
  - name: a verification has failed in one cluster
    interval: 5m
    input_series:
      - { series: 'odradek_backup_damaged{cluster="damaged",broker="1"}', values: "0 1x3" }
      - { series: 'odradek_backup_damaged{cluster="well",broker="1"}', values: "0x4" }
    promql_expr_test:
      - expr: count by (cluster) (ALERTS{alertstate="firing",alertname="BackupDamaged"})
        eval_time: 20m
        exp_samples:
          - { labels: '{cluster="damaged"}', value: 1 }
  - name: the last backup of one cluster is incomplete
    interval: 5m
    input_series:
      - { series: 'odradek_backup_incomplete_partitions{cluster="partial",broker="1"}', values: "0 2x3" }
      - { series: 'odradek_backup_incomplete_partitions{cluster="well",broker="1"}', values: "0x4" }
    promql_expr_test:
      - expr: count by (cluster) (ALERTS{alertstate="firing",alertname="BackupIncomplete"})
        eval_time: 20m
        exp_samples:
          - { labels: '{cluster="partial"}', value: 1 }
