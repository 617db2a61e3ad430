# Alerts of what clients notice: each fires where something is wrong, and only there.
rule_files: [../rules/alerts.yml, ../rules/recording.yml]
evaluation_interval: 10s
tests:
  - name: producers wait for broker 1, not for broker 2
    interval: 10s
    input_series:
      - { series: 'odradek_request_duration_seconds_bucket{cluster="c",broker="1",request="Produce",le="0.5"}', values: "0+5x90" }
      - { series: 'odradek_request_duration_seconds_bucket{cluster="c",broker="1",request="Produce",le="2"}', values: "0+10x90" }
      - { series: 'odradek_request_duration_seconds_bucket{cluster="c",broker="1",request="Produce",le="+Inf"}', values: "0+10x90" }
      - { series: 'odradek_request_duration_seconds_bucket{cluster="c",broker="2",request="Produce",le="0.5"}', values: "0+10x90" }
      - { series: 'odradek_request_duration_seconds_bucket{cluster="c",broker="2",request="Produce",le="+Inf"}', values: "0+10x90" }
    promql_expr_test:
      - expr: count by (alertname, broker) (ALERTS{alertstate="firing"})
        eval_time: 12m
        exp_samples:
          - { labels: '{alertname="ProduceLatency",broker="1"}', value: 1 }

  - name: one group is far behind, one falls behind, one catches up
    interval: 10s
    input_series:
      - { series: 'kafka_consumergroup_lag{cluster="c",consumergroup="far",topic="t",partition="0"}', values: "5000x200" }
      - { series: 'kafka_consumergroup_lag{cluster="c",consumergroup="slow",topic="t",partition="0"}', values: "0+1x200" }
      - { series: 'kafka_consumergroup_lag{cluster="c",consumergroup="quick",topic="t",partition="0"}', values: "900-1x200" }
    promql_expr_test:
      - expr: count by (alertname, consumergroup) (ALERTS{alertstate="firing"})
        eval_time: 25m
        exp_samples:
          - { labels: '{alertname="TooLargeConsumerGroupLag",consumergroup="far"}', value: 1 }
          - { labels: '{alertname="LagKeepsIncreasing",consumergroup="slow"}', value: 1 }

  - name: a topic that nobody writes to any more, beside one whose leader has changed
    interval: 10s
    input_series:
      - { series: 'kafka_topic_partition_current_offset{cluster="c",broker="1",topic="quiet",partition="0"}', values: "0+1x10 10x190" }
      - { series: 'kafka_topic_partition_current_offset{cluster="c",broker="1",topic="moved",partition="0"}', values: "0+1x150 stale" }
      - { series: 'kafka_topic_partition_current_offset{cluster="c",broker="2",topic="moved",partition="0"}', values: "_x151 151+1x49" }
    promql_expr_test:
      - expr: count by (alertname, topic) (ALERTS{alertstate="firing"})
        eval_time: 26m
        exp_samples:
          - { labels: '{alertname="NoMessageForTooLong",topic="quiet"}', value: 1 }

  - name: one listener refuses many logins, the other few
    interval: 10s
    input_series:
      - { series: 'kafka_server_socket_server_metrics_failed_authentication_total{cluster="c",broker="1",listener="CLIENTS",networkProcessor="0"}', values: "0+2x90" }
      - { series: 'kafka_server_socket_server_metrics_failed_authentication_total{cluster="c",broker="1",listener="CLIENTS",networkProcessor="1"}', values: "0+1x90" }
      - { series: 'kafka_server_socket_server_metrics_failed_authentication_total{cluster="c",broker="1",listener="NODES",networkProcessor="0"}', values: "0+1x90" }
    promql_expr_test:
      - expr: count by (alertname, listener) (ALERTS{alertstate="firing"})
        eval_time: 14m
        exp_samples:
          - { labels: '{alertname="FailedLogins",listener="CLIENTS"}', value: 1 }

  - name: a quota slows one client for long, another for a moment
    interval: 10s
    input_series:
      - { series: 'kafka_server_produce_throttle_time{cluster="c",broker="1",user="",client_id="greedy"}', values: "500x90" }
      - { series: 'kafka_server_fetch_throttle_time{cluster="c",broker="1",user="",client_id="brief"}', values: "0x10 80x10 0x70" }
    promql_expr_test:
      - expr: count by (alertname, client_id) (ALERTS{alertstate="firing"})
        eval_time: 12m
        exp_samples:
          - { labels: '{alertname="ThrottledClient",client_id="greedy"}', value: 1 }

  - name: broker 1 keeps failing to write dead letters and share state, and broker 2 fails once
    interval: 10s
    input_series:
      - { series: 'odradek_share_dead_letters_pending{cluster="c",broker="1"}', values: "3x90" }
      - { series: 'kafka_server_sharegroupmetrics_deadletterqueuefailedproducerequests_total{cluster="c",broker="1"}', values: "0+2x90" }
      - { series: 'odradek_share_state_failures_total{cluster="c",broker="1"}', values: "0+1x90" }
      - { series: 'odradek_share_dead_letters_pending{cluster="c",broker="2"}', values: "3x90" }
      - { series: 'kafka_server_sharegroupmetrics_deadletterqueuefailedproducerequests_total{cluster="c",broker="2"}', values: "0x50 2x40" }
      - { series: 'odradek_share_state_failures_total{cluster="c",broker="2"}', values: "0x50 1x40" }
    promql_expr_test:
      - expr: count by (alertname, broker) (ALERTS{alertstate="firing"})
        eval_time: 9m
        exp_samples:
          - { labels: '{alertname="DeadLettersFailing",broker="1"}', value: 1 }
          - { labels: '{alertname="ShareStateUnavailable",broker="1"}', value: 1 }
