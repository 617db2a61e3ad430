rule_files: [../aliases/confluent.yml]

tests:
  - name: a query of its dashboards finds the rate
    interval: 1m
    input_series:
      - { series: 'kafka_server_brokertopicmetrics_bytesin_total{cluster="c",broker="1",topic="t"}', values: "0+600x10" }
    promql_expr_test:
      - expr: sum by (topic) (irate(kafka_server_brokertopicmetrics_bytesinpersec{topic!=""}[5m]))
        eval_time: 10m
        exp_samples: [{ labels: '{topic="t"}', value: 10 }]
