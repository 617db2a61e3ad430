// Metrics that dashboards and rules may query although docs/reference/metrics.md does not list
// them, and the reasons why some queries return no data on a healthy cluster.

/** Planned metrics. Remove an entry once docs/reference/metrics.md lists it. */
export const COMING: readonly string[] = [];

const NO_QUOTA = "only clients with a quota have these series";
const NO_BACKUP = "only clusters with backups have these series";
const NO_MIRROR = "only clusters with a mirroring link have these series";
const PROMETHEUS_2 = "only Prometheus 3 rewrites the quantile 0.50";
const NO_TIERING = "only clusters with tiered topics have these series";

/** Panels that may have no data although their metrics exist, and metrics without series. */
export const MAY_BE_EMPTY: Readonly<Record<string, string>> = {
  "odradek_certificate_expiry_timestamp_seconds": "only listeners with TLS have certificates",
  "odradek_tls_reload_failed": "only listeners with TLS have certificates",
  "kafka_server_produce_throttle_time": NO_QUOTA,
  "kafka_server_fetch_throttle_time": NO_QUOTA,
  "kafka_server_request_throttle_time": NO_QUOTA,
  "kafka_server_controllermutation_throttle_time": NO_QUOTA,
  "kafka_server_brokertopicmetrics_remotelogsizebytes": NO_TIERING,
  "kafka_server_brokertopicmetrics_remotelogmetadatacount": NO_TIERING,
  "kafka_server_brokertopicmetrics_remotecopybytes_total": NO_TIERING,
  "kafka_server_brokertopicmetrics_remotecopylagbytes": NO_TIERING,
  "kafka_server_brokertopicmetrics_remotefetchbytes_total": NO_TIERING,
  "odradek_tiered_upload_lag_seconds": NO_TIERING,
  "odradek_tiered_halted_partitions": NO_TIERING,
  "odradek_tiered_read_only": NO_TIERING,
  "odradek_tiered_cache_bytes": NO_TIERING,
  "odradek_tiered_store_requests_total": NO_TIERING,
  "odradek_tiered_store_errors_total": NO_TIERING,
  "odradek_tiered_corrupt_objects_total": NO_TIERING,
  "odradek_tiered_thread_failures_total": NO_TIERING,
  "kafka_server_brokertopicmetrics_remotefetcherrors_total": NO_TIERING,
  "odradek_mirror_lag_seconds": NO_MIRROR,
  "odradek_mirror_partitions": NO_MIRROR,
  "odradek_mirror_link_partitions": NO_MIRROR,
  "odradek_mirror_problems": NO_MIRROR,
  "odradek_backup_age_seconds": NO_BACKUP,
  "odradek_backup_interval_seconds": NO_BACKUP,
  "odradek_backup_uploaded_bytes_total": NO_BACKUP,
  "odradek_backup_errors_total": NO_BACKUP,
  "odradek_backup_damaged": NO_BACKUP,
  "odradek_backup_incomplete_partitions": NO_BACKUP,
  "record kafka_network_requestmetrics_totaltimems": PROMETHEUS_2,
  "record kafka_network_requestmetrics_requestqueuetimems": PROMETHEUS_2,
  "record kafka_network_requestmetrics_localtimems": PROMETHEUS_2,
  "record kafka_network_requestmetrics_remotetimems": PROMETHEUS_2,
  "record kafka_network_requestmetrics_requestbytes": PROMETHEUS_2,
  "record kafka_log_logflushstats_logflushrateandtimems": PROMETHEUS_2,
  "kafka_server_raftmetrics_commit_latency_avg": "no metadata has changed in the last minute",
  "kafka_server_raftmetrics_commit_latency_max": "no metadata has changed in the last minute",
  "kafka_log_logflushstats_logflushrateandtimems": "nothing was synced in the last minute",
  "Odradek / Kafka: Errors by Code": "no request has failed",
  "Odradek / Latency: JoinGroup": "no consumer has joined a group in the last minute",
  "Odradek / Latency: OffsetCommit": "no consumer has committed in the last minute",
  "Odradek / Latency: FetchFollower Breakdown": "a single node has no followers",
  "Odradek / Latency: Fsync": "nothing was synced in the last minute",
  "Odradek / Latency: Fsync p99 by Directory": "nothing was synced in the last five minutes",
};
