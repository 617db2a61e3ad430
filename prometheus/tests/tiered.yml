# Alerts of tiered storage: each fires for a lasting problem, and not for a short outage.
rule_files: [../rules/alerts.yml, ../rules/recording.yml]
evaluation_interval: 1m
tests:
  - name: broker 1 cannot upload, 2 has halted, 3 is a copy, 4 reads a corrupt object, 5 has recovered, 6 misses an object, 7 crashes
    interval: 1m
    input_series:
      - { series: 'odradek_tiered_upload_lag_seconds{cluster="c",broker="1",topic="t"}', values: "0+60x20" }
      - { series: 'odradek_tiered_store_requests_total{cluster="c",broker="1",operation="put"}', values: "0+2x20" }
      - { series: 'odradek_tiered_store_errors_total{cluster="c",broker="1",operation="put"}', values: "0+2x20" }
      - { series: 'odradek_tiered_halted_partitions{cluster="c",broker="2"}', values: "1x20" }
      - { series: 'odradek_tiered_halted_partitions{cluster="c",broker="3"}', values: "0x20" }
      - { series: 'odradek_tiered_read_only{cluster="c",broker="3"}', values: "1x20" }
      - { series: 'odradek_tiered_corrupt_objects_total{cluster="c",broker="4"}', values: "0x10 1x10" }
      - { series: 'odradek_tiered_upload_lag_seconds{cluster="c",broker="5",topic="t"}', values: "0x10 60 0x9" }
      - { series: 'odradek_tiered_store_requests_total{cluster="c",broker="5",operation="put"}', values: "0+2x20" }
      - { series: 'odradek_tiered_store_errors_total{cluster="c",broker="5",operation="put"}', values: "0x10 2x10" }
      - { series: 'kafka_server_brokertopicmetrics_remotefetcherrors_total{cluster="c",broker="5",topic="t"}', values: "0x10 9x10" }
      - { series: 'odradek_tiered_thread_failures_total{cluster="c",broker="5"}', values: "0x10 1x10" }
      - { series: 'kafka_server_brokertopicmetrics_remotefetcherrors_total{cluster="c",broker="6",topic="t"}', values: "0+2x20" }
      - { series: 'odradek_tiered_thread_failures_total{cluster="c",broker="7"}', values: "0+1x20" }
    promql_expr_test:
      - expr: count by (alertname, broker) (max_over_time(ALERTS{alertstate="firing",broker!=""}[20m]))
        eval_time: 20m
        exp_samples:
          - { labels: '{alertname="TieredUploadsLagging",broker="1"}', value: 1 }
          - { labels: '{alertname="ObjectStoreFailing",broker="1"}', value: 1 }
          - { labels: '{alertname="TieredUploadsHalted",broker="2"}', value: 1 }
          - { labels: '{alertname="TieredUploadsHalted",broker="3"}', value: 1 }
          - { labels: '{alertname="CorruptRemoteObject",broker="4"}', value: 1 }
          - { labels: '{alertname="RemoteReadsFailing",broker="6"}', value: 1 }
          - { labels: '{alertname="StorageThreadRestarting",broker="7"}', value: 1 }
