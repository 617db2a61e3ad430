# Broker 1 has a harmless form of each symptom, and only broker 2 must raise the alert.
rule_files: [../rules/alerts.yml, ../aliases/confluent.yml]
evaluation_interval: 1m

tests:
  - name: a follower that catches up, and one that does not
    interval: 1m
    input_series:
      - { series: 'kafka_server_replicafetchermanager_maxlag{clientId="Replica",cluster="c",broker="1"}', values: "0x2 90000-1000x30" }
      - { series: 'kafka_server_replicafetchermanager_maxlag{clientId="Replica",cluster="c",broker="2"}', values: "0x2 500+10x30" }
    promql_expr_test:
      - expr: count by (alertname, broker) (max_over_time(ALERTS{alertstate="firing"}[30m]))
        eval_time: 30m
        exp_samples:
          - { labels: '{alertname="FollowerNotCatchingUp",broker="2"}', value: 1 }

  - name: a long compaction, and a cleaner that is stuck
    interval: 1m
    input_series:
      - { series: 'odradek_log_compaction_backlog_bytes{cluster="c",broker="1"}', values: "5e9x30 0x40" }
      - { series: 'odradek_log_compaction_backlog_bytes{cluster="c",broker="2"}', values: "5e9x70" }
      - { series: 'kafka_log_logcleanermanager_uncleanable_partitions_count{cluster="c",broker="1"}', values: "1x5 0x65" }
      - { series: 'kafka_log_logcleanermanager_uncleanable_partitions_count{cluster="c",broker="2"}', values: "1x70" }
    promql_expr_test:
      - expr: count by (alertname, broker) (max_over_time(ALERTS{alertstate="firing"}[70m]))
        eval_time: 70m
        exp_samples:
          - { labels: '{alertname="CompactionBacklog",broker="2"}', value: 1 }
          - { labels: '{alertname="UncleanablePartitions",broker="2"}', value: 1 }

  - name: a leader change, and lasting errors and queues
    interval: 1m
    input_series:
      - { series: 'kafka_network_requestmetrics_errors_total{cluster="c",broker="1",request="Produce",error="NONE"}', values: "0+100x20" }
      - { series: 'kafka_network_requestmetrics_errors_total{cluster="c",broker="1",request="Produce",error="NOT_LEADER_OR_FOLLOWER"}', values: "0x3 900x17" }
      - { series: 'kafka_network_requestmetrics_errors_total{cluster="c",broker="2",request="Produce",error="NONE"}', values: "0+100x20" }
      - { series: 'kafka_network_requestmetrics_errors_total{cluster="c",broker="2",request="Produce",error="MESSAGE_TOO_LARGE"}', values: "0+5x20" }
      - { series: 'kafka_network_requestmetrics_requestqueuetimems{cluster="c",broker="1",request="Produce",quantile="0.99"}', values: "300x3 1x17" }
      - { series: 'kafka_network_requestmetrics_requestqueuetimems{cluster="c",broker="2",request="Produce",quantile="0.99"}', values: "300x20" }
      - { series: 'kafka_server_brokermetadatametrics_metadata_load_error_count{cluster="c",broker="1"}', values: "0x20" }
      - { series: 'kafka_server_brokermetadatametrics_metadata_load_error_count{cluster="c",broker="2"}', values: "1x20" }
    promql_expr_test:
      - expr: count by (alertname, broker) (max_over_time(ALERTS{alertstate="firing"}[20m]))
        eval_time: 20m
        exp_samples:
          - { labels: '{alertname="RequestErrors",broker="2"}', value: 1 }
          - { labels: '{alertname="RequestsQueueing",broker="2"}', value: 1 }
          - { labels: '{alertname="MetadataErrors",broker="2"}', value: 1 }

  - name: transactions with old timestamps, and one that hangs
    interval: 1m
    input_series:
      - { series: 'kafka_server_replicamanager_partitionswithlatetransactionscount{cluster="c",broker="1"}', values: "0x15 1x15" }
      - { series: 'kafka_topic_partition_current_offset{cluster="c",broker="1",topic="t",partition="0"}', values: "100+10x30" }
      - { series: 'kafka_cluster_partition_laststableoffsetlag{cluster="c",broker="1",topic="t",partition="0"}', values: "5x30" }
      - { series: 'kafka_server_replicamanager_partitionswithlatetransactionscount{cluster="c",broker="2"}', values: "1x30" }
      - { series: 'kafka_topic_partition_current_offset{cluster="c",broker="2",topic="t",partition="0"}', values: "100+10x30" }
      - { series: 'kafka_cluster_partition_laststableoffsetlag{cluster="c",broker="2",topic="t",partition="0"}', values: "5+10x30" }
    promql_expr_test:
      - expr: count by (alertname, broker) (max_over_time(ALERTS{alertstate="firing"}[30m]))
        eval_time: 30m
        exp_samples:
          - { labels: '{alertname="HangingTransaction",broker="2"}', value: 1 }

  - name: a late transaction without partition series
    interval: 1m
    input_series:
      - { series: 'kafka_server_replicamanager_partitionswithlatetransactionscount{cluster="c",broker="1"}', values: "1x2 0x8" }
      - { series: 'kafka_server_replicamanager_partitionswithlatetransactionscount{cluster="c",broker="2"}', values: "1x10" }
    promql_expr_test:
      - expr: count by (alertname, broker) (max_over_time(ALERTS{alertstate="firing"}[10m]))
        eval_time: 10m
        exp_samples:
          - { labels: '{alertname="HangingTransaction",broker="2"}', value: 1 }

  - name: a follower that never reaches its leader
    interval: 1m
    input_series:
      - { series: 'odradek_followers_without_fetch{cluster="c",broker="1"}', values: "4x1 0x19" }
      - { series: 'odradek_followers_without_fetch{cluster="c",broker="2"}', values: "1x20" }
    promql_expr_test:
      - expr: count by (alertname, broker) (max_over_time(ALERTS{alertstate="firing"}[20m]))
        eval_time: 20m
        exp_samples:
          - { labels: '{alertname="FollowerCannotFetch",broker="2"}', value: 1 }

  - name: a controller election, and a node that is cut off from the quorum
    interval: 1m
    input_series:
      - { series: 'odradek_metadata_stale{cluster="c",broker="1"}', values: "0 1 0x8" }
      - { series: 'odradek_metadata_stale{cluster="c",broker="2"}', values: "0 1x9" }
    promql_expr_test:
      - expr: count by (alertname, broker) (max_over_time(ALERTS{alertstate="firing"}[10m]))
        eval_time: 10m
        exp_samples:
          - { labels: '{alertname="NodeWithoutQuorum",broker="2"}', value: 1 }

  - name: a restart that counts the same losses again
    interval: 1m
    input_series:
      - { series: 'process_start_time_seconds{cluster="c",broker="1"}', values: "0x40" }
      - { series: 'odradek_replicas_started_incomplete_total{cluster="c",broker="1"}', values: "3x40" }
      - { series: 'odradek_committed_truncations_total{cluster="c",broker="1"}', values: "3x40" }
      - { series: 'kafka_controller_controllerstats_uncleanleaderelections_total{cluster="c",broker="1"}', values: "1x40" }
      - { series: 'process_start_time_seconds{cluster="c",broker="2"}', values: "0x30 1830x9" }
      - { series: 'odradek_replicas_started_incomplete_total{cluster="c",broker="2"}', values: "3x40" }
      - { series: 'odradek_committed_truncations_total{cluster="c",broker="2"}', values: "3x40" }
      - { series: 'kafka_controller_controllerstats_uncleanleaderelections_total{cluster="c",broker="2"}', values: "1x40" }
    promql_expr_test:
      - expr: count by (alertname, broker) (ALERTS{alertstate="firing"})
        eval_time: 32m
        exp_samples:
          - { labels: '{alertname="ReplicaStartedIncomplete",broker="2"}', value: 1 }
          - { labels: '{alertname="CommittedRecordsTruncated",broker="2"}', value: 1 }
          - { labels: '{alertname="UncleanLeaderElection",broker="2"}', value: 1 }

  - name: a fenced broker that is still scraped
    interval: 1m
    input_series:
      - { series: 'kafka_server_replicamanager_partitioncount{cluster="c",broker="1"}', values: "1x5" }
      - { series: 'kafka_server_replicamanager_partitioncount{cluster="c",broker="2"}', values: "1x5" }
      - { series: 'kafka_server_replicamanager_partitioncount{cluster="c",broker="3"}', values: "1x5" }
      - { series: 'kafka_controller_kafkacontroller_activebrokercount{cluster="c",broker="1"}', values: "3 2x4" }
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 5m
        exp_samples:
          - { labels: '{alertname="BrokerCount"}', value: 1 }

  - name: all nodes disappear
    interval: 1m
    input_series:
      - { series: 'kafka_server_replicamanager_partitioncount{cluster="c",broker="1"}', values: "1x2 stale" }
      - { series: 'kafka_controller_kafkacontroller_activecontrollercount{cluster="c",broker="1"}', values: "1x2 stale" }
      - { series: 'kafka_server_replicamanager_partitioncount{cluster="c",broker="2"}', values: "1x2 stale" }
      - { series: 'kafka_controller_kafkacontroller_activecontrollercount{cluster="c",broker="2"}', values: "0x2 stale" }
      - { series: 'kafka_server_replicamanager_partitioncount{cluster="c",broker="3"}', values: "1x2 stale" }
      - { series: 'kafka_controller_kafkacontroller_activecontrollercount{cluster="c",broker="3"}', values: "0x2 stale" }
    promql_expr_test:
      - expr: count by (alertname, broker) (max_over_time(ALERTS{alertstate="firing"}[10m]))
        eval_time: 10m
        exp_samples:
          - { labels: '{alertname="BrokerCount"}', value: 1 }
          - { labels: '{alertname="AbnormalControllerState"}', value: 1 }
