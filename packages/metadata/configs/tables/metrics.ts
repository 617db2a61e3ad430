// Kafka's settings for measuring, and the metrics that clients push.

import { int, list, long, string, table } from "../definition.ts";

export const METRICS = table({
  // Odradek measures in its own way: see odradek.metrics.listener.
  "metric.reporters": list(["org.apache.kafka.common.metrics.JmxReporter"],
    { importance: "low", scope: "both", noEffect: true },
    "Java classes of metrics reporters."),
  "metrics.num.samples": int(2, { min: 1, importance: "low", noEffect: true },
    "Number of samples for rate metrics."),
  "metrics.sample.window.ms": long(30_000, { min: 1, importance: "low", noEffect: true },
    "Length, in ms, of a metrics sample."),
  "metrics.recording.level": string("INFO", { importance: "low", noEffect: true },
    "Level of detail of metrics."),
  "kafka.metrics.reporters": list([], { importance: "low", noEffect: true },
    "Java classes of Yammer metrics reporters."),
  "kafka.metrics.polling.interval.secs": int(10, { min: 1, importance: "low", noEffect: true },
    "Polling interval, in seconds, of Yammer metrics reporters."),

  // Metrics that clients push (KIP-714).
  "telemetry.max.bytes": int(1_048_576, { min: 1, importance: "low" },
    "Maximum size, in bytes, of the metrics in one push of a client."),
});

/** The keys of a subscription (KIP-714). */
export const CLIENT_METRICS_KEYS = table({
  "interval.ms": int(300_000, {}, "How often, in ms, clients push their metrics."),
  match: list([], {},
    "Client selectors, each as name=pattern; empty: all clients."),
  metrics: list([], {},
    "Prefixes of the metrics that are pushed; empty: none, *: all."),
});
