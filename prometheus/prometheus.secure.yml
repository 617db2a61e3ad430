# prometheus.yml with the metrics token, for docker-compose.secure.yml.
global:
  scrape_interval: 10s
  evaluation_interval: 10s

rule_files: [rules/*.yml]

scrape_configs:
  - job_name: odradek
    authorization: { credentials_file: /etc/odradek/metrics.token }
    static_configs:
      - targets:
          - controller-1:9404
          - controller-2:9404
          - controller-3:9404
          - broker-1:9404
          - broker-2:9404
          - broker-3:9404
        labels: { cluster: odradek }
    relabel_configs:
      - source_labels: [__address__]
        regex: ([^:]+):\d+
        target_label: broker
