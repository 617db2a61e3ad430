// The bounds of a node as one of its threads has them: what all threads share, and what this one
// says and does about it.

import type { Clock } from "@odradek/base";
import { SpareBuffers } from "../incoming/spare_buffers.ts";
import type { Logger } from "../logging.ts";
import type { RequestPool } from "../memory/request_pool.ts";
import { ReservationQueue } from "../memory/reservation_queue.ts";
import { type Bound, NodeBounds } from "./node_bounds.ts";
import { PER_RESOURCE, RareLines } from "./rare_lines.ts";
import { TimeSlices } from "./time_slices.ts";

/** What clients meet that are not to blame for it, or are merely fast, is no warning. */
const LEVELS: Partial<Record<Bound, "debug" | "info">> = {
  "malformed": "info",
  "connections.max.idle.ms": "info",
  "odradek.connection.queued.max.request.bytes": "debug",
  "odradek.connection.queued.max.response.bytes": "debug",
};

/** These limits can reject every new producer, with an error that clients do not retry. */
const PRODUCER_LIMITS = ["odradek.producer.states.max", "odradek.transactional.ids.max"] as const;
const REJECTING_MS = 60_000;
/** With less of the pool "records" free, fetches are likely to be shortened. */
const FREE_RECORDS_SHARE_MIN = 1 / 4;

export class ThreadBounds {
  readonly node: NodeBounds;
  readonly queues: Readonly<Record<RequestPool, ReservationQueue>>;
  readonly turns: TimeSlices;
  readonly #lines: RareLines;
  readonly #oldClientLines: RareLines;
  readonly #clock: Clock;
  #spares: SpareBuffers | undefined;

  constructor(clock: Clock, logger: Logger, node: NodeBounds = NodeBounds.of()) {
    this.node = node;
    this.#clock = clock;
    const queue = (name: RequestPool) => new ReservationQueue(node.pools[name], clock);
    this.queues = {
      produce: queue("produce"),
      general: queue("general"),
      oversized: queue("oversized"),
      cluster: queue("cluster"),
    };
    this.turns = new TimeSlices(clock);
    this.#lines = new RareLines(clock, logger);
    this.#oldClientLines = new RareLines(clock, logger, PER_RESOURCE);
  }

  /** The request buffers that all listeners of this thread share. The first call sets the size. */
  spares(bytesMax: number): SpareBuffers {
    this.#spares ??= new SpareBuffers(this.#clock, bytesMax);
    return this.#spares;
  }

  /** Counts a reached limit and logs it, rate-limited. `text` ends with the remedy, if any. */
  met(bound: Bound, text: string, fields: object = {}): void {
    this.node.met(bound, this.#clock.now());
    const level = LEVELS[bound] ?? "warn";
    this.#lines.write(bound, { level, fields: { bound, ...fields }, text });
  }

  /** Each distinct text has its own rate limit, so that one client does not hide the others. */
  metOldClient(text: string, fields: object): void {
    this.node.met("malformed", this.#clock.now());
    this.#oldClientLines.write(text, { level: "warn", fields, text });
  }

  /** The limits at which any thread of the node has rejected a producer in the last minute. */
  rejectingLimits(): Bound[] {
    const nowMs = this.#clock.now();
    return PRODUCER_LIMITS.filter(
      (limit) => Math.abs(nowMs - (this.node.lastMetMs(limit) ?? Infinity)) < REJECTING_MS,
    );
  }

  get areRecordsShort(): boolean {
    const { records } = this.node.pools;
    return records.freeBytes < records.bytesMax * FREE_RECORDS_SHARE_MIN;
  }

  /** Whether unread responses exceed their pool. */
  get hasResponseBacklog(): boolean {
    return this.node.pools.unread.freeBytes < 0;
  }

  /** Whether any client of the node waits for memory, or gets shorter responses. */
  get isMemoryShort(): boolean {
    const isWaiting = Object.values(this.queues).some(({ pool }) => pool.hasClaims);
    return isWaiting || this.areRecordsShort || this.hasResponseBacklog;
  }
}
