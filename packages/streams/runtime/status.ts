// What an application can see of its instance.

import type { ConsumerHealth } from "@odradek/client";

/**
 * Like a consumer's. "restoring": a task is loading its state, while the others run. "waiting": a
 * task has made no progress for a minute, and its `heldBy` says why.
 */
export type StreamsHealth = Exclude<ConsumerHealth, "late"> | "restoring" | "waiting";

export interface StreamTaskStatus {
  /** The alphabetically first input topic, and the partition: `orders-3`. */
  readonly id: string;
  readonly state: "restoring" | "running" | "standby";
  /** Unread offsets of the inputs while it runs, otherwise of the changelogs, if known. */
  readonly lag: number | undefined;
  /** Epoch ms, if it runs and has windows, joins, timers or TTLs. */
  readonly streamTime?: number;
  /** What keeps it from reading or from closing windows, such as the partition `orders-3`. */
  readonly heldBy?: string;
}

export type QueryResult<T> =
  /** This instance has the key. The value is committed. */
  | { readonly status: "local"; readonly value: T }
  /** Another instance has the key. `endpoint` is the option that it was started with. */
  | { readonly status: "remote"; readonly endpoint: string | undefined }
  /** The key's task is moving or restoring, or this instance is not in its group. Retry later. */
  | { readonly status: "unavailable" };

export function totalLag(lags: readonly (number | undefined)[]): number | undefined {
  return lags.includes(undefined) ? undefined : lags.reduce((sum = 0, lag = 0) => sum + lag, 0);
}
