# Alerts of nodes and disks: each fires where something is wrong, and only there.
rule_files: [../rules/alerts.yml, ../rules/recording.yml]
evaluation_interval: 10s
tests:
  - name: a broker is gone, and with it the majority of the controllers
    interval: 10s
    input_series:
      - { series: 'up{cluster="c",broker="1"}', values: "1x60" }
      - { series: 'up{cluster="c",broker="3"}', values: "1x5 0x55" }
      - { series: 'kafka_server_replicamanager_partitioncount{cluster="c",broker="1"}', values: "4x60" }
      - { series: 'kafka_server_replicamanager_partitioncount{cluster="c",broker="2"}', values: "4x60" }
      - { series: 'kafka_server_replicamanager_partitioncount{cluster="c",broker="3"}', values: "4x5 stale" }
      - { series: 'kafka_controller_kafkacontroller_activecontrollercount{cluster="c",broker="1"}', values: "0x60" }
      - { series: 'kafka_controller_kafkacontroller_activecontrollercount{cluster="c",broker="3"}', values: "1x5 stale" }
      # Another cluster has two, which is no better.
      - { series: 'kafka_controller_kafkacontroller_activecontrollercount{cluster="d",broker="1"}', values: "1x60" }
      - { series: 'kafka_controller_kafkacontroller_activecontrollercount{cluster="d",broker="2"}', values: "0x5 1x55" }
    promql_expr_test:
      - expr: count by (alertname, cluster) (ALERTS{alertstate="firing"})
        eval_time: 50s
        exp_samples: []
      - expr: count by (alertname, cluster) (ALERTS{alertstate="firing"})
        eval_time: 5m
        exp_samples:
          - { labels: '{alertname="ScrapeProblem",cluster="c"}', value: 1 }
          - { labels: '{alertname="BrokerCount",cluster="c"}', value: 1 }
          - { labels: '{alertname="AbnormalControllerState",cluster="c"}', value: 1 }
          - { labels: '{alertname="AbnormalControllerState",cluster="d"}', value: 1 }

  - name: node 2 is well, node 1 is not
    interval: 10s
    input_series:
      - { series: 'odradek_raft_elections_total{cluster="c",broker="1"}', values: "0x5 1+1x5 6x60" }
      - { series: 'odradek_raft_elections_total{cluster="c",broker="2"}', values: "0x5 1x65" }
      - { series: 'nodejs_eventloop_lag_p99_seconds{cluster="c",broker="1",thread="main"}', values: "0.3x70" }
      - { series: 'nodejs_eventloop_lag_p99_seconds{cluster="c",broker="2",thread="main"}', values: "0.1x70" }
      - { series: 'nodejs_heap_size_used_bytes{cluster="c",broker="1",thread="reactor-0"}', values: "80x70" }
      - { series: 'nodejs_heap_size_limit_bytes{cluster="c",broker="1",thread="reactor-0"}', values: "100x70" }
      - { series: 'nodejs_heap_size_used_bytes{cluster="c",broker="2",thread="reactor-0"}', values: "80x20 50 80x20 50 80x27" }
      - { series: 'nodejs_heap_size_limit_bytes{cluster="c",broker="2",thread="reactor-0"}', values: "100x70" }
      - { series: 'nodejs_heap_size_total_bytes{cluster="c",broker="1",thread="reactor-0"}', values: "3500000000x70" }
      - { series: 'nodejs_heap_size_total_bytes{cluster="c",broker="1",thread="reactor-1"}', values: "3500000000x70" }
      - { series: 'odradek_memory_mappings_limit{cluster="c",broker="1"}', values: "65530x70" }
      - { series: 'nodejs_heap_size_total_bytes{cluster="c",broker="2",thread="reactor-0"}', values: "3500000000x70" }
      - { series: 'nodejs_heap_size_total_bytes{cluster="c",broker="2",thread="reactor-1"}', values: "3500000000x70" }
      - { series: 'odradek_memory_mappings_limit{cluster="c",broker="2"}', values: "262144x70" }
      - { series: 'odradek_producer_states{cluster="c",broker="1"}', values: "90x70" }
      - { series: 'odradek_producer_states_limit{cluster="c",broker="1"}', values: "100x70" }
      - { series: 'odradek_producer_states{cluster="c",broker="2"}', values: "70x70" }
      - { series: 'odradek_producer_states_limit{cluster="c",broker="2"}', values: "100x70" }
      - { series: 'odradek_bounds_met_total{cluster="c",broker="1",bound="odradek.transactional.ids.max"}', values: "0+1x70" }
      - { series: 'odradek_bounds_met_total{cluster="c",broker="2",bound="odradek.transactional.ids.max"}', values: "3x70" }
      - { series: 'odradek_bounds_met_total{cluster="c",broker="2",bound="malformed"}', values: "0+1x70" }
      - { series: 'odradek_certificate_expiry_timestamp_seconds{cluster="c",broker="1"}', values: "864000x70" }
      - { series: 'odradek_certificate_expiry_timestamp_seconds{cluster="c",broker="2"}', values: "7776000x70" }
      - { series: 'odradek_reactor_start_failures_total{cluster="c",broker="1"}', values: "0+1x70" }
      - { series: 'odradek_reactor_start_failures_total{cluster="c",broker="2"}', values: "3x70" }
      - { series: 'odradek_audit_file_failing{cluster="c",broker="1"}', values: "1x70" }
      - { series: 'odradek_tls_reload_failed{cluster="c",broker="1",listener="SSL"}', values: "1x70" }
      - { series: 'odradek_tls_reload_failed{cluster="c",broker="2",listener="SSL"}', values: "0x70" }
      - { series: 'odradek_authentication_unavailable{cluster="c",broker="1"}', values: "1x70" }
      - { series: 'odradek_authentication_unavailable{cluster="c",broker="2"}', values: "0x70" }
      - { series: 'odradek_jwks_refresh_failures_total{cluster="c",broker="1"}', values: "0+1x70" }
      - { series: 'odradek_jwks_refresh_failures_total{cluster="c",broker="2"}', values: "3x70" }
      - { series: 'odradek_sasl_mechanism_disabled{cluster="c",broker="1"}', values: "1x70" }
      - { series: 'odradek_sasl_mechanism_disabled{cluster="c",broker="2"}', values: "0x70" }
      - { series: 'kafka_log_logmanager_offlinelogdirectorycount{cluster="c",broker="1"}', values: "1x70" }
      - { series: 'kafka_log_logmanager_offlinelogdirectorycount{cluster="c",broker="2"}', values: "0x70" }
      - { series: 'odradek_stall_seconds{cluster="c",broker="1",kind="disk"}', values: "0x60 10+10x10" }
      - { series: 'odradek_stall_seconds{cluster="c",broker="2",kind="disk"}', values: "4x70" }
      - { series: 'odradek_disk_full{cluster="c",broker="1",dir="/data"}', values: "1x70" }
      - { series: 'odradek_disk_full{cluster="c",broker="2",dir="/data"}', values: "0x70" }
      - { series: 'odradek_unusable_replicas{cluster="c",broker="1"}', values: "2x70" }
      - { series: 'odradek_unusable_replicas{cluster="c",broker="2"}', values: "0x70" }
      - { series: 'odradek_disk_free_bytes{cluster="c",broker="1",dir="/data"}', values: "10x70" }
      - { series: 'odradek_disk_size_bytes{cluster="c",broker="1",dir="/data"}', values: "100x70" }
      - { series: 'odradek_disk_free_bytes{cluster="c",broker="2",dir="/data"}', values: "20x70" }
      - { series: 'odradek_disk_size_bytes{cluster="c",broker="2",dir="/data"}', values: "100x70" }
      - { series: 'odradek_fsync_duration_seconds_bucket{cluster="c",broker="1",dir="/data",le="0.1"}', values: "0+5x70" }
      - { series: 'odradek_fsync_duration_seconds_bucket{cluster="c",broker="1",dir="/data",le="1"}', values: "0+10x70" }
      - { series: 'odradek_fsync_duration_seconds_bucket{cluster="c",broker="1",dir="/data",le="+Inf"}', values: "0+10x70" }
      - { series: 'odradek_fsync_duration_seconds_bucket{cluster="c",broker="2",dir="/data",le="0.1"}', values: "0+10x70" }
      - { series: 'odradek_fsync_duration_seconds_bucket{cluster="c",broker="2",dir="/data",le="+Inf"}', values: "0+10x70" }
    promql_expr_test:
      - expr: count by (alertname, broker) (ALERTS{alertstate="firing"})
        eval_time: 11m
        exp_samples:
          - { labels: '{alertname="RaftLeaderFlapping",broker="1"}', value: 1 }
          - { labels: '{alertname="EventLoopLag",broker="1"}', value: 1 }
          - { labels: '{alertname="HeapNearLimit",broker="1"}', value: 1 }
          - { labels: '{alertname="MemoryMappingsNearLimit",broker="1"}', value: 1 }
          - { labels: '{alertname="ProducerStatesNearLimit",broker="1"}', value: 1 }
          - { labels: '{alertname="ProducersRejected",broker="1"}', value: 1 }
          - { labels: '{alertname="CertificateExpiration",broker="1"}', value: 1 }
          - { labels: '{alertname="ReactorsCannotStart",broker="1"}', value: 1 }
          - { labels: '{alertname="AuditFileFailing",broker="1"}', value: 1 }
          - { labels: '{alertname="TlsReloadFailed",broker="1"}', value: 1 }
          - { labels: '{alertname="AuthenticationUnavailable",broker="1"}', value: 1 }
          - { labels: '{alertname="JwksRefreshFailing",broker="1"}', value: 1 }
          - { labels: '{alertname="SaslMechanismDisabled",broker="1"}', value: 1 }
          - { labels: '{alertname="OfflineLogDirectoryCount",broker="1"}', value: 1 }
          - { labels: '{alertname="NodeStalled",broker="1"}', value: 1 }
          - { labels: '{alertname="RunningOutOfSpace",broker="1"}', value: 1 }
          - { labels: '{alertname="VolumeFull",broker="1"}', value: 1 }
          - { labels: '{alertname="UnusableReplicas",broker="1"}', value: 1 }
          - { labels: '{alertname="FsyncSlow",broker="1"}', value: 1 }
