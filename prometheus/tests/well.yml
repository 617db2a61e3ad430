# A cluster that is well, under load, raises no alert; nor does a controller that takes over.
# Run with: promtool test rules prometheus/tests/*.yml
rule_files: [../rules/alerts.yml, ../rules/recording.yml]
evaluation_interval: 10s
tests:
  - name: three brokers under load
    interval: 10s
    input_series:
      - { series: 'up{cluster="c",broker="1"}', values: "1x200" }
      - { series: 'up{cluster="c",broker="2"}', values: "1x50 0x10 1x140" }
      - { series: 'kafka_server_replicamanager_partitioncount{cluster="c",broker="1"}', values: "4x200" }
      - { series: 'kafka_server_replicamanager_partitioncount{cluster="c",broker="2"}', values: "4x200" }
      - { series: 'kafka_server_replicamanager_partitioncount{cluster="c",broker="3"}', values: "4x200" }
      - { series: 'kafka_controller_kafkacontroller_activecontrollercount{cluster="c",broker="1"}', values: "1x50 0x150" }
      - { series: 'kafka_controller_kafkacontroller_activecontrollercount{cluster="c",broker="2"}', values: "0x51 1x149" }
      - { series: 'kafka_controller_kafkacontroller_activecontrollercount{cluster="c",broker="3"}', values: "0x200" }
      - { series: 'kafka_controller_kafkacontroller_offlinepartitionscount{cluster="c",broker="1"}', values: "0x200" }
      - { series: 'kafka_controller_controllerstats_uncleanleaderelections_total{cluster="c",broker="1"}', values: "3x200" }
      - { series: 'kafka_server_replicamanager_underreplicatedpartitions{cluster="c",broker="1"}', values: "0x50 4x4 0x146" }
      - { series: 'kafka_server_replicamanager_underminisrpartitioncount{cluster="c",broker="1"}', values: "0x200" }
      - { series: 'kafka_server_replicamanager_isrshrinks_total{cluster="c",broker="1"}', values: "7x200" }
      - { series: 'kafka_server_replicamanager_partitionswithlatetransactionscount{cluster="c",broker="1"}', values: "0x200" }
      - { series: 'odradek_share_dead_letters_pending{cluster="c",broker="1"}', values: "2x200" }
      - { series: 'kafka_server_sharegroupmetrics_deadletterqueuefailedproducerequests_total{cluster="c",broker="1"}', values: "0x50 1x150" }
      - { series: 'odradek_tiered_upload_lag_seconds{cluster="c",broker="1",topic="t"}', values: "30x200" }
      - { series: 'odradek_tiered_halted_partitions{cluster="c",broker="1"}', values: "0x200" }
      - { series: 'odradek_tiered_corrupt_objects_total{cluster="c",broker="1"}', values: "0x200" }
      - { series: 'odradek_tiered_store_requests_total{cluster="c",broker="1",operation="put"}', values: "0+100x200" }
      - { series: 'odradek_tiered_store_errors_total{cluster="c",broker="1",operation="put"}', values: "0+1x200" }
      - { series: 'odradek_share_state_failures_total{cluster="c",broker="1"}', values: "0x200" }
      - { series: 'odradek_raft_elections_total{cluster="c",broker="1"}', values: "1x50 2x150" }
      - { series: 'nodejs_eventloop_lag_p99_seconds{cluster="c",broker="1",thread="main"}', values: "0.01x50 0.4x6 0.01x144" }
      - { series: 'odradek_certificate_expiry_timestamp_seconds{cluster="c",broker="1"}', values: "7776000x200" }
      - { series: 'odradek_audit_file_failing{cluster="c",broker="1"}', values: "0x200" }
      - { series: 'odradek_tls_reload_failed{cluster="c",broker="1",listener="SSL"}', values: "0x200" }
      - { series: 'odradek_authentication_unavailable{cluster="c",broker="1"}', values: "0x200" }
      - { series: 'odradek_jwks_refresh_failures_total{cluster="c",broker="1"}', values: "2x200" }
      - { series: 'odradek_sasl_mechanism_disabled{cluster="c",broker="1"}', values: "0x200" }
      - { series: 'kafka_server_socket_server_metrics_failed_authentication_total{cluster="c",broker="1",listener="CLIENTS",networkProcessor="0"}', values: "0x50 20x150" }
      - { series: 'kafka_log_logmanager_offlinelogdirectorycount{cluster="c",broker="1"}', values: "0x200" }
      - { series: 'odradek_disk_free_bytes{cluster="c",broker="1",dir="/data"}', values: "50x200" }
      - { series: 'odradek_disk_size_bytes{cluster="c",broker="1",dir="/data"}', values: "100x200" }
      - { series: 'odradek_fsync_duration_seconds_bucket{cluster="c",broker="1",dir="/data",le="0.05"}', values: "0+10x200" }
      - { series: 'odradek_fsync_duration_seconds_bucket{cluster="c",broker="1",dir="/data",le="+Inf"}', values: "0+10x200" }
      - { series: 'odradek_request_duration_seconds_bucket{cluster="c",broker="1",request="Produce",le="0.05"}', values: "0+10x200" }
      - { series: 'odradek_request_duration_seconds_bucket{cluster="c",broker="1",request="Produce",le="+Inf"}', values: "0+10x200" }
      # Fetches wait for data: that is no latency.
      - { series: 'odradek_request_duration_seconds_bucket{cluster="c",broker="1",request="Fetch",le="0.5"}', values: "0x200" }
      - { series: 'odradek_request_duration_seconds_bucket{cluster="c",broker="1",request="Fetch",le="1"}', values: "0+10x200" }
      - { series: 'odradek_request_duration_seconds_bucket{cluster="c",broker="1",request="Fetch",le="+Inf"}', values: "0+10x200" }
      - { series: 'kafka_consumergroup_lag{cluster="c",broker="1",consumergroup="g",topic="t",partition="0"}', values: "10x200" }
      - { series: 'kafka_consumergroup_lag{cluster="c",broker="1",consumergroup="g",topic="t",partition="1"}', values: "-1x200" }
      # One idle partition makes no idle topic, and internal topics may be idle.
      - { series: 'kafka_topic_partition_current_offset{cluster="c",broker="1",topic="t",partition="0"}', values: "0+100x200" }
      - { series: 'kafka_topic_partition_current_offset{cluster="c",broker="2",topic="t",partition="1"}', values: "5x200" }
      - { series: 'kafka_topic_partition_current_offset{cluster="c",broker="2",topic="__consumer_offsets",partition="1"}', values: "5x200" }
      - { series: 'kafka_network_requestmetrics_totaltimems{cluster="c",broker="1",request="Produce",quantile="0.5"}', values: "3x200" }
    promql_expr_test:
      - { expr: 'count by (alertname) (ALERTS{alertstate="firing"})', eval_time: 9m50s, exp_samples: [] }
      # All that was not well for a moment has been.
      - expr: count by (alertname) (max_over_time(ALERTS{alertstate="firing"}[30m]))
        eval_time: 33m
        exp_samples: []
      - expr: cluster_consumergroup_topic:kafka_consumergroup_lag:sum
        eval_time: 10m
        exp_samples:
          - { labels: 'cluster_consumergroup_topic:kafka_consumergroup_lag:sum{cluster="c",consumergroup="g",topic="t"}', value: 10 }
      - expr: kafka_network_requestmetrics_totaltimems{quantile="0.50"}
        eval_time: 10m
        exp_samples:
          - { labels: 'kafka_network_requestmetrics_totaltimems{cluster="c",broker="1",request="Produce",quantile="0.50"}', value: 3 }
