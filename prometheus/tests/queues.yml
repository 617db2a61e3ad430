# The alerts of job queues.
rule_files: [../rules/alerts.yml, ../rules/recording.yml]
evaluation_interval: 10s
tests:
  - name: new dead letters fire, old ones do not, even after the coordinator has moved
    interval: 10s
    input_series:
      - { series: 'odradek_queue_dead_letter_offsets{cluster="c",broker="1",queue="failing"}', values: "0x100 1x50" }
      - { series: 'odradek_queue_dead_letter_offsets{cluster="c",broker="1",queue="old"}', values: "7x100 stale" }
      - { series: 'odradek_queue_dead_letter_offsets{cluster="c",broker="2",queue="old"}', values: "_x101 7x49" }
    promql_expr_test:
      - expr: count by (alertname, queue) (ALERTS{alertstate="firing"})
        eval_time: 20m
        exp_samples:
          - { labels: '{alertname="QueueDeadLetters",queue="failing"}', value: 1 }

  - name: resent letters that are rejected again fire, although their count stays the same
    interval: 10s
    input_series:
      - { series: 'odradek_queue_jobs{cluster="c",broker="1",queue="again",state="dead"}', values: "5x150" }
      - { series: 'odradek_queue_dead_letter_offsets{cluster="c",broker="1",queue="again"}', values: "5x100 10x49" }
      - { series: 'odradek_queue_jobs{cluster="c",broker="1",queue="fixed",state="dead"}', values: "5x100 0x49" }
      - { series: 'odradek_queue_dead_letter_offsets{cluster="c",broker="1",queue="fixed"}', values: "5x150" }
    promql_expr_test:
      - expr: count by (alertname, queue) (ALERTS{alertstate="firing"})
        eval_time: 20m
        exp_samples:
          - { labels: '{alertname="QueueDeadLetters",queue="again"}', value: 1 }

  - name: dead letters that precede a new queue's first sample fire, for 15 minutes
    interval: 10s
    input_series:
      - { series: 'odradek_queue_jobs{cluster="c",broker="1",queue="new",state="dead"}', values: "_x110 900x120" }
      - { series: 'odradek_queue_dead_letter_offsets{cluster="c",broker="1",queue="new"}', values: "_x110 900x120" }
      - { series: 'odradek_queue_jobs{cluster="c",broker="1",queue="clean",state="dead"}', values: "_x110 0x120" }
      - { series: 'odradek_queue_dead_letter_offsets{cluster="c",broker="1",queue="clean"}', values: "_x110 0x120" }
    promql_expr_test:
      - expr: count by (alertname, queue) (ALERTS{alertstate="firing"})
        eval_time: 20m
        exp_samples:
          - { labels: '{alertname="QueueDeadLetters",queue="new"}', value: 1 }
      - expr: count(ALERTS)
        eval_time: 35m
        exp_samples: []

  - name: a queue that cannot be read fires or keeps firing, unless that is brief
    interval: 10s
    input_series:
      - { series: 'odradek_queue_oldest_waiting_seconds{cluster="c",broker="1",queue="stopped"}', values: "0+10x110 stale" }
      - { series: 'odradek_queue_finished_offsets{cluster="c",broker="1",queue="stopped"}', values: "5x110 stale" }
      - { series: 'odradek_queue_unreadable{cluster="c",broker="1",queue="stopped"}', values: "0x110 1x39" }
      - { series: 'odradek_queue_unreadable{cluster="c",broker="1",queue="offline"}', values: "1x150" }
      - { series: 'odradek_queue_unreadable{cluster="c",broker="1",queue="electing"}', values: "0x115 1x9 0x24" }
    promql_expr_test:
      - expr: count by (alertname, queue) (ALERTS{alertstate="firing"})
        eval_time: 20m
        exp_samples:
          - { labels: '{alertname="QueueNotMoving",queue="stopped"}', value: 1 }
          - { labels: '{alertname="QueueNotMoving",queue="offline"}', value: 1 }

  - name: waiting jobs of unknown age fire unless the queue moves
    interval: 10s
    input_series:
      - { series: 'odradek_queue_jobs{cluster="c",broker="1",queue="stopped",state="waiting"}', values: "9x150" }
      - { series: 'odradek_queue_finished_offsets{cluster="c",broker="1",queue="stopped"}', values: "5x150" }
      - { series: 'odradek_queue_jobs{cluster="c",broker="1",queue="tiered",state="waiting"}', values: "9x150" }
      - { series: 'odradek_queue_finished_offsets{cluster="c",broker="1",queue="tiered"}', values: "0+1x150" }
    promql_expr_test:
      - expr: count by (alertname, queue) (ALERTS{alertstate="firing"})
        eval_time: 20m
        exp_samples:
          - { labels: '{alertname="QueueNotMoving",queue="stopped"}', value: 1 }

  - name: a stopped queue and a stopped scheduler fire, an old backlog that shrinks does not
    interval: 10s
    input_series:
      - { series: 'odradek_queue_oldest_waiting_seconds{cluster="c",broker="1",queue="stopped"}', values: "0+10x150" }
      - { series: 'odradek_queue_finished_offsets{cluster="c",broker="1",queue="stopped"}', values: "5x150" }
      - { series: 'odradek_queue_oldest_waiting_seconds{cluster="c",broker="1",queue="backlog"}', values: "9000x150" }
      - { series: 'odradek_queue_finished_offsets{cluster="c",broker="1",queue="backlog"}', values: "0+1x150" }
      - { series: 'odradek_queue_oldest_waiting_seconds{cluster="c",broker="1",queue="idle"}', values: "0x150" }
      - { series: 'odradek_queue_finished_offsets{cluster="c",broker="1",queue="idle"}', values: "5x150" }
      - { series: 'odradek_queue_overdue_seconds{cluster="c",broker="1",queue="unscheduled"}', values: "0+10x150" }
    promql_expr_test:
      - expr: count by (alertname, queue) (ALERTS{alertstate="firing"})
        eval_time: 20m
        exp_samples:
          - { labels: '{alertname="QueueNotMoving",queue="stopped"}', value: 1 }
          - { labels: '{alertname="QueueNotMoving",queue="unscheduled"}', value: 1 }

  - name: delayed jobs are no lag, and a queue's own topics may be idle
    interval: 10s
    input_series:
      - { series: 'kafka_consumergroup_lag{cluster="c",consumergroup="queue.a.scheduler",topic="queue.a.delayed",partition="9"}', values: "5000+1x200" }
      - { series: 'kafka_topic_partition_current_offset{cluster="c",broker="1",topic="queue.a.due",partition="0"}', values: "3x200" }
      - { series: 'kafka_topic_partition_current_offset{cluster="c",broker="1",topic="dlq.a",partition="0"}', values: "0x200" }
    promql_expr_test:
      - expr: count(ALERTS)
        eval_time: 25m
        exp_samples: []
