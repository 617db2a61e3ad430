// The metrics that clients have pushed to one broker (KIP-714). They are the JSON file
// `client_metrics.json` of the NodeReport section "client-metrics".

export const CLIENT_METRICS_FILE = "client_metrics.json";

/** One series. The client chooses its name and labels. */
export interface PushedMetric {
  /** As pushed, such as `org.apache.kafka.producer.record.send.rate`. */
  readonly name: string;
  readonly type: "gauge" | "counter";
  readonly labels: Readonly<Record<string, string>>;
  /** Always finite. */
  readonly value: number;
}

/** A client instance, as of its last push. */
export interface PushingClient {
  readonly instanceId: string;
  readonly clientId: string;
  /** Such as `User:alice`. */
  readonly principal: string;
  readonly host: string;
  /** The library's name and version; empty if the client has not sent them. */
  readonly software: string;
  /** Time since the push. */
  readonly ageMs: number;
  readonly intervalMs: number;
  readonly seriesCount: number;
  /** Series of the push that were invalid or exceeded a limit. */
  readonly droppedCount: number;
  /** Empty unless the request names this instance. */
  readonly metrics: readonly PushedMetric[];
}
