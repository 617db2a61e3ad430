// Counts and reports retries, dead letters, skipped records and offset resets.

import { reason, type TopicPartition } from "@odradek/base";
import type { Connections } from "../../cluster/connections.ts";
import type { RecordError, RecordPlace } from "../../record_error.ts";
import type { Warning, WarningCode } from "../../warning.ts";

/** Each code has at most this many warnings per window. */
const WINDOW_WARNINGS_MAX = 10;
const WINDOW_MS = 10_000;

interface WarningWindow {
  readonly endMs: number;
  count: number;
}

const windows = new WeakMap<Connections, Map<WarningCode, WarningWindow>>();

/** Warns within the rate limit of the code. A later warning says how many were omitted. */
export function warnLimited(cluster: Connections, { code, message }: Warning): void {
  const byCode = windows.getOrInsertComputed(cluster, () => new Map());
  const nowMs = cluster.clock.monotonic();
  const last = byCode.get(code);
  const isOpen = last !== undefined && nowMs < last.endMs;
  const window = isOpen ? last : { endMs: nowMs + WINDOW_MS, count: 0 };
  byCode.set(code, window);
  if (++window.count > WINDOW_WARNINGS_MAX) return;
  const omitted = isOpen ? 0 : (last?.count ?? 0) - WINDOW_WARNINGS_MAX;
  let note = omitted > 0 ? ` (${omitted} similar warnings were omitted)` : "";
  if (window.count === WINDOW_WARNINGS_MAX) note = " (omitting similar warnings for up to 10 s)";
  cluster.settings.onWarning({ code, message: message + note });
}

export function placeText({ topic, partition, offset }: RecordPlace): string {
  return `${topic}-${partition} at offset ${offset}`;
}

export class RecordEvents {
  readonly #cluster: Connections;
  readonly #prefix: string;

  constructor(cluster: Connections, groupId?: string) {
    this.#cluster = cluster;
    this.#prefix = groupId === undefined ? "" : `Group "${groupId}": `;
  }

  /** Attempt number `attempt`, counted from 1, has failed, and another will follow. */
  retried(record: RecordPlace, attempt: number, error: unknown): void {
    this.#cluster.meter.consumerEvent("retried", record.topic);
    const what = `Retrying ${placeText(record)} after attempt ${attempt}`;
    this.warn("ODRADEK_RETRY", `${what}: ${reason(error)}`);
  }

  /** A worker that crashes cannot report the record that it loses, so this precedes the handler. */
  lastDelivery(record: RecordPlace, deliveryCount: number): void {
    this.#cluster.meter.consumerEvent("lastDelivery", record.topic);
    const what = `Delivery ${deliveryCount} of ${placeText(record)} is its last`;
    this.#warnAlways("ODRADEK_LAST_DELIVERY", `${what}: after a crash it is a dead letter`);
  }

  discarded(record: RecordPlace, deliveryCount: number, error: unknown): void {
    this.#cluster.meter.consumerEvent("discarded", record.topic);
    const what = `Giving up ${placeText(record)} after ${deliveryCount} deliveries`;
    const note = "the broker archives it at share.delivery.count.limit";
    this.#warnAlways("ODRADEK_DISCARDED", `${what} (${note}): ${reason(error)}`);
  }

  lockLost(record: RecordPlace, error: unknown): void {
    this.#cluster.meter.consumerEvent("lockLost", record.topic);
    const what = `Lost the lock of ${placeText(record)}, so it may be delivered again`;
    this.warn("ODRADEK_LOCK_LOST", `${what}: ${reason(error)}`);
  }

  deadLettered(record: RecordPlace, deadLetterTopic: string, error: unknown): void {
    this.#cluster.meter.consumerEvent("deadLettered", record.topic);
    const what = `Wrote ${placeText(record)} to the dead letter topic "${deadLetterTopic}"`;
    this.warn("ODRADEK_DEAD_LETTER", `${what}: ${reason(error)}`);
  }

  skipped(error: RecordError): void {
    this.#cluster.meter.consumerEvent("skipped", error.topic);
    this.warn("ODRADEK_SKIPPED", `Skipped a record. ${error.message}`);
  }

  /** The log does not contain `offset`, so the consumer resumes at its start or end. */
  reset({ topic, partition }: TopicPartition, offset: unknown, to: "earliest" | "latest"): void {
    this.#cluster.meter.consumerEvent("reset", topic);
    const message =
      `Offset ${offset} of ${topic}-${partition} is out of range: resuming from the ${to} ` +
      "offset. Records may have been deleted before they were consumed";
    this.warn("ODRADEK_OFFSET_RESET", message);
  }

  warn(code: WarningCode, message: string): void {
    warnLimited(this.#cluster, { code, message: this.#prefix + message });
  }

  /** Has no rate limit, because the warning may be the only trace of a record. */
  #warnAlways(code: WarningCode, message: string): void {
    this.#cluster.settings.onWarning({ code, message: this.#prefix + message });
  }
}
