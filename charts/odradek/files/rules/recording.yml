# Recording rules that Odradek's dashboards and alerts depend on.
groups:
  - name: odradek-recording
    rules:
      - record: cluster_broker_request:odradek_request_duration_seconds:p99
        expr: histogram_quantile(0.99, sum by (cluster, broker, request, le) (rate(odradek_request_duration_seconds_bucket[5m])))
      - record: cluster_broker_dir:odradek_fsync_duration_seconds:p99
        expr: histogram_quantile(0.99, sum by (cluster, broker, dir, le) (rate(odradek_fsync_duration_seconds_bucket[5m])))
      # -1 is "no offset committed" and would hide the lag of another partition.
      - record: cluster_consumergroup_topic:kafka_consumergroup_lag:sum
        expr: sum by (cluster, consumergroup, topic) (clamp_min(kafka_consumergroup_lag, 0))
      # Prometheus 3 stores the quantile "0.50" of a summary as "0.5". Dashboards made for Kafka's exporters query "0.50".
      - record: kafka_network_requestmetrics_totaltimems
        expr: kafka_network_requestmetrics_totaltimems{quantile="0.5"}
        labels: { quantile: "0.50" }
      - record: kafka_network_requestmetrics_requestqueuetimems
        expr: kafka_network_requestmetrics_requestqueuetimems{quantile="0.5"}
        labels: { quantile: "0.50" }
      - record: kafka_network_requestmetrics_localtimems
        expr: kafka_network_requestmetrics_localtimems{quantile="0.5"}
        labels: { quantile: "0.50" }
      - record: kafka_network_requestmetrics_remotetimems
        expr: kafka_network_requestmetrics_remotetimems{quantile="0.5"}
        labels: { quantile: "0.50" }
      - record: kafka_network_requestmetrics_requestbytes
        expr: kafka_network_requestmetrics_requestbytes{quantile="0.5"}
        labels: { quantile: "0.50" }
      - record: kafka_log_logflushstats_logflushrateandtimems
        expr: kafka_log_logflushstats_logflushrateandtimems{quantile="0.5"}
        labels: { quantile: "0.50" }
