# Each mirroring alert fires for its own cause, and none for a healthy link.
rule_files: [../rules/alerts.yml, ../rules/recording.yml]
evaluation_interval: 1m
tests:
  - name: links that lag, have halted, have a problem, have a partition without a leader, or work
    interval: 1m
    input_series:
      - { series: 'odradek_mirror_lag_seconds{cluster="c",broker="1",link="slow",topic="t"}', values: "0+60x20" }
      - { series: 'odradek_mirror_partitions{cluster="c",broker="1",link="halted",state="halted"}', values: "1x20" }
      - { series: 'odradek_mirror_problems{cluster="c",broker="1",link="denied"}', values: "1x20" }
      - { series: 'odradek_mirror_link_partitions{cluster="c",broker="1",link="partial"}', values: "2x20" }
      - { series: 'odradek_mirror_partitions{cluster="c",broker="1",link="partial",state="mirroring"}', values: "1x20" }
      - { series: 'odradek_mirror_lag_seconds{cluster="c",broker="1",link="well",topic="t"}', values: "1x20" }
      - { series: 'odradek_mirror_problems{cluster="c",broker="1",link="well"}', values: "0x20" }
      - { series: 'odradek_mirror_link_partitions{cluster="c",broker="1",link="well"}', values: "2x20" }
      - { series: 'odradek_mirror_partitions{cluster="c",broker="1",link="well",state="halted"}', values: "0x20" }
      - { series: 'odradek_mirror_partitions{cluster="c",broker="1",link="well",state="mirroring"}', values: "1x20" }
      - { series: 'odradek_mirror_partitions{cluster="c",broker="2",link="well",state="mirroring"}', values: "1x20" }
    promql_expr_test:
      - expr: count by (alertname, link) (ALERTS{alertstate="firing",alertname=~"Mirror.*"})
        eval_time: 20m
        exp_samples:
          - { labels: '{alertname="MirrorLagging",link="slow"}', value: 1 }
          - { labels: '{alertname="MirrorHalted",link="halted"}', value: 1 }
          - { labels: '{alertname="MirrorIncomplete",link="denied"}', value: 1 }
          - { labels: '{alertname="MirrorIncomplete",link="partial"}', value: 1 }
