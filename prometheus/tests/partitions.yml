# Alerts of partitions: each fires where something is wrong, and only there.
rule_files: [../rules/alerts.yml, ../rules/recording.yml]
evaluation_interval: 10s
tests:
  - name: a partition without a leader, of which every controller tells, is one alert
    interval: 10s
    input_series:
      - { series: 'kafka_controller_kafkacontroller_offlinepartitionscount{cluster="c",broker="1"}', values: "0x5 2x20" }
      - { series: 'kafka_controller_kafkacontroller_offlinepartitionscount{cluster="c",broker="2"}', values: "0x5 2x20" }
      - { series: 'kafka_controller_kafkacontroller_offlinepartitionscount{cluster="d",broker="1"}', values: "0x25" }
    alert_rule_test:
      - { eval_time: 50s, alertname: OfflinePartitions }
      - eval_time: 2m
        alertname: OfflinePartitions
        exp_alerts:
          - exp_labels: { severity: critical, cluster: c }
            exp_annotations:
              summary: 2 partitions of c have no leader
              description: Start the brokers that host them. `odradek topics describe --unavailable-partitions` lists the partitions.

  - name: broker 1 is well again within a minute, broker 2 is not
    interval: 10s
    input_series:
      - { series: 'kafka_server_replicamanager_underreplicatedpartitions{cluster="c",broker="1"}', values: "0x5 4x4 0x50" }
      - { series: 'kafka_server_replicamanager_underreplicatedpartitions{cluster="c",broker="2"}', values: "0x5 4x55" }
      - { series: 'kafka_server_replicamanager_underminisrpartitioncount{cluster="c",broker="1"}', values: "0x60" }
      - { series: 'kafka_server_replicamanager_underminisrpartitioncount{cluster="c",broker="2"}', values: "0x5 1x55" }
    promql_expr_test:
      - expr: count by (alertname, broker) (ALERTS{alertstate="firing",alertname!="BrokerCount"})
        eval_time: 8m
        exp_samples:
          - { labels: '{alertname="UnderReplicatedPartitions",broker="2"}', value: 1 }
          - { labels: '{alertname="UnderMinIsrPartitionCount",broker="2"}', value: 1 }

  - name: lost records raise alerts at once, also at the first scrape, and withheld replicas after five minutes
    interval: 10s
    input_series:
      - { series: 'odradek_committed_truncations_total{cluster="c",broker="1"}', values: "0x5 1x200" }
      - { series: 'odradek_replicas_started_incomplete_total{cluster="c",broker="2"}', values: "3x200" }
      - { series: 'odradek_withheld_replicas{cluster="c",broker="2"}', values: "3x200" }
    promql_expr_test:
      - expr: count by (alertname, broker) (ALERTS{alertstate="firing"})
        eval_time: 2m
        exp_samples:
          - { labels: '{alertname="CommittedRecordsTruncated",broker="1"}', value: 1 }
          - { labels: '{alertname="ReplicaStartedIncomplete",broker="2"}', value: 1 }
      - expr: count by (alertname, broker) (ALERTS{alertstate="firing"})
        eval_time: 20m
        exp_samples:
          - { labels: '{alertname="ReplicaWithheld",broker="2"}', value: 1 }

  - name: an unclean election is told at once and for five minutes, a follower that flaps after five
    interval: 10s
    input_series:
      - { series: 'kafka_controller_controllerstats_uncleanleaderelections_total{cluster="c",broker="1"}', values: "0x5 1x100" }
      - { series: 'kafka_server_replicamanager_isrshrinks_total{cluster="c",broker="1"}', values: "0+1x100" }
      - { series: 'kafka_server_replicamanager_isrshrinks_total{cluster="c",broker="2"}', values: "0x5 1x100" }
    promql_expr_test:
      - expr: count by (alertname, broker) (ALERTS{alertstate="firing"})
        eval_time: 2m
        exp_samples:
          - { labels: '{alertname="UncleanLeaderElection",broker="1"}', value: 1 }
      - expr: count by (alertname, broker) (ALERTS{alertstate="firing"})
        eval_time: 10m
        exp_samples:
          - { labels: '{alertname="IsrFlapping",broker="1"}', value: 1 }

  - name: damage that the scrubber repairs at once raises no alert
    interval: 1m
    input_series:
      - { series: 'odradek_scrub_unrepaired_segments{cluster="c",broker="1"}', values: "0x2 1x1 0x20" }
      - { series: 'odradek_scrub_unrepaired_segments{cluster="c",broker="2"}', values: "0x2 1x22" }
    promql_expr_test:
      - expr: count by (alertname, broker) (ALERTS{alertstate="firing"})
        eval_time: 20m
        exp_samples:
          - { labels: '{alertname="DamagedSegments",broker="2"}', value: 1 }
