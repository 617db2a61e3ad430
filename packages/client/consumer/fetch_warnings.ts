// Warns of fetches that fail and are retried, and of offset resets.

import type { Connections } from "../cluster/connections.ts";
import { withPlace } from "./fetch_fate.ts";
import type { PartitionCursor } from "./fetched.ts";
import { RecordEvents } from "./records/record_events.ts";

const QUIET_MS = 10_000;

export class FetchWarnings {
  readonly #cluster: Connections;
  /** Monotonic ms before which there is no other warning. */
  #quietUntilMs = 0;

  constructor(cluster: Connections) {
    this.#cluster = cluster;
  }

  /** Call it before the position changes. */
  reset(one: PartitionCursor, to: "earliest" | "latest"): void {
    new RecordEvents(this.#cluster).reset(one, one.position, to);
  }

  /** Warns once for all partitions that fail at the same time. */
  tell(one: PartitionCursor, error: Error): void {
    const now = this.#cluster.clock.monotonic();
    if (one.isTold || now < this.#quietUntilMs) return;
    one.isTold = true;
    this.#quietUntilMs = now + QUIET_MS;
    const message = `${withPlace(error, one).message}. Still trying.`;
    this.#cluster.settings.onWarning({ code: "ODRADEK_FETCH_FAILED", message });
  }
}
