// What a reactor hands to the main thread, which decodes and stores client metrics (KIP-714).

import type { ErrorName } from "@odradek/protocol/errors";
import type { PushingClient } from "@odradek/protocol/messages/odradek/client_metrics_report";

export type PushSender = Pick<
  PushingClient,
  "instanceId" | "clientId" | "principal" | "host" | "software" | "intervalMs"
>;

export interface MetricsPush {
  readonly sender: PushSender;
  /** The subscribed prefixes of names. */
  readonly prefixes: readonly string[];
  readonly isTerminating: boolean;
  /** OTLP `MetricsData`. The receiver takes ownership. */
  readonly payload: ArrayBuffer;
}

/** Resolves with the error for the response. */
export type ReceiveMetrics = (push: MetricsPush) => Promise<ErrorName>;
