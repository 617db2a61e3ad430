// Metrics that dashboards and rules may ask for although docs/metrics.md does not name them, and
// why some queries have no answer on a cluster that is well.

/** Nodes are going to tell them; once docs/metrics.md names one, it has no place here. */
export const COMING: readonly string[] = [];

/** Panels that may get no answer though their metrics are there, and metrics without series. */
export const MAY_BE_EMPTY: Readonly<Record<string, string>> = {
  "odradek_certificate_expiry_timestamp_seconds": "only listeners with TLS have certificates",
  "odradek_tls_reload_failed": "only listeners with TLS have certificates",
  "Odradek / Latency: JoinGroup": "nobody has joined a group in the last minute",
  "Odradek / Latency: OffsetCommit": "nobody has committed in the last minute",
  "Odradek / Latency: FetchFollower, Split": "a single node has no followers",
  "Odradek / Latency: Fsync": "nothing was synced in the last minute",
  "Odradek / Latency: Fsync p99 by Directory": "nothing was synced in the last five minutes",
};
