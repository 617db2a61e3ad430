// The segments of a reactor in which the scrubber has found damage, and when each is checked again.
// An entry outlives the `Replica` object, which a repair replaces.

import { type Clock, idKeyOf, type PartitionRef } from "@odradek/base";

/** Names a segment of a replica on this broker. */
export interface SegmentRef extends PartitionRef {
  readonly baseOffset: number;
}

export interface DamagedSegment extends SegmentRef {
  attempts: number;
  /** The latest attempt succeeded. The entry stays until a verification confirms that. */
  isRepaired: boolean;
  /** Monotonic ms. */
  dueMs: number;
}

const BACKOFF_MS = 1000;
const BACKOFF_FACTOR = 4;
const BACKOFF_MS_MAX = 3_600_000;

export class DamagedSegments {
  readonly #clock: Clock;
  readonly #entries = new Map<string, DamagedSegment>();
  /** The number of entries that were ever added. */
  foundCount = 0;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  get unrepairedCount(): number {
    return this.#entries.values().reduce((sum, { isRepaired }) => sum + (isRepaired ? 0 : 1), 0);
  }

  /** The time in ms until the next entry is due; infinite if there is none. */
  get nextDueInMs(): number {
    const earliest = this.#entries
      .values()
      .reduce((ms, { dueMs }) => Math.min(ms, dueMs), Infinity);
    return Math.max(0, earliest - this.#clock.monotonic());
  }

  due(): DamagedSegment[] {
    const nowMs = this.#clock.monotonic();
    return [...this.#entries.values()].filter(({ dueMs }) => dueMs <= nowMs);
  }

  get(ref: SegmentRef): DamagedSegment | undefined {
    return this.#entries.get(keyOf(ref));
  }

  has({ topicId, partition }: PartitionRef): boolean {
    return this.#entries
      .values()
      .some((one) => one.topicId === topicId && one.partition === partition);
  }

  hasUnrepaired({ topicId, partition }: PartitionRef): boolean {
    return this.#entries
      .values()
      .some((one) => one.topicId === topicId && one.partition === partition && !one.isRepaired);
  }

  add(ref: SegmentRef): DamagedSegment {
    const entry = { ...ref, attempts: 0, isRepaired: false, dueMs: 0 };
    this.#entries.set(keyOf(ref), entry);
    this.foundCount++;
    return entry;
  }

  /** Schedules the next check, later after each attempt, but within `intervalMs`. */
  postpone(entry: DamagedSegment, intervalMs: number): void {
    const backoffMs = BACKOFF_MS * BACKOFF_FACTOR ** ++entry.attempts;
    entry.dueMs = this.#clock.monotonic() + Math.min(backoffMs, BACKOFF_MS_MAX, intervalMs);
  }

  remove(ref: SegmentRef): void {
    this.#entries.delete(keyOf(ref));
  }
}

function keyOf(ref: SegmentRef): string {
  return `${idKeyOf(ref)} ${ref.baseOffset}`;
}
