// Prevents a hand-written loop from skipping the batch of a failed transaction.
//
// A producer learns of a consumer only from `transaction.commit(consumer)`. A transaction can fail
// before that call, for example if it cannot begin. The next one would then commit offsets beyond
// the failed batch. Every consumer without auto-commit therefore has a guard, and a failure is
// reported to all guards of the process:
//
// - If the consumer's loop is processing its only uncommitted batch, the consumer rewinds.
// - Otherwise the consumer may be unrelated, so it continues. If the producer later commits offsets
//   for it after all, that transaction is aborted and the consumer rewinds.

import type { Clock } from "@odradek/base";
import type { GroupReading } from "../groups/group_reading.ts";

/** The guarded consumers of a process. The clock tells simulated processes apart. */
const consumersByClock = new WeakMap<Clock, Set<WeakRef<GroupReading>>>();
const guards = new WeakMap<GroupReading, ConsumerGuard>();

/** Registers a consumer that has no auto-commit. */
export function guardConsumer(clock: Clock, reading: GroupReading): void {
  const open = [...openConsumers(clock), reading];
  consumersByClock.set(clock, new Set(open.map((one) => new WeakRef(one))));
  guards.set(reading, new ConsumerGuard(reading));
}

function openConsumers(clock: Clock): GroupReading[] {
  const all = [...(consumersByClock.get(clock) ?? [])].flatMap((one) => one.deref() ?? []);
  return all.filter(({ isClosed }) => !isClosed);
}

/** The consumers whose offsets one producer commits. */
export class ProducerConsumers {
  /** The producer is closed or fenced, so another one may replace it. */
  hasEnded = false;
  readonly #clock: Clock;
  readonly #known = new Set<GroupReading>();

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** Registers a consumer. Returns false if its offsets would skip the batch of a failure. */
  admit(reading: GroupReading): boolean {
    for (const one of this.#known) if (one.isClosed) this.#known.delete(one);
    this.#known.add(reading);
    return guards.get(reading)?.hasSkipped(this) !== true;
  }

  committed(reading: GroupReading): void {
    guards.get(reading)?.settle();
  }

  /** Rewinds the consumers that a failed transaction may have been for. */
  failed(): void {
    const known = [...this.#known].filter(({ isClosed }) => !isClosed);
    const isExplained = known.some((one) => guards.get(one)?.isSettled !== true);
    for (const reading of known) rewind(reading);
    for (const reading of openConsumers(this.#clock)) {
      const guard = guards.get(reading);
      if (guard === undefined || guard.isSettled) continue;
      if (!isExplained && guard.isProcessingOnlyBatch) rewind(reading);
      else guard.suspect(this);
    }
  }
}

function rewind(reading: GroupReading): void {
  reading.goBack();
  guards.get(reading)?.settle();
}

/** Counts in `GroupReading.deliveries`: the batches or records that the loop has received. */
class ConsumerGuard {
  readonly #reading: GroupReading;
  /** All deliveries up to this one are committed, or will be repeated. */
  #settled = 0;
  /** The last delivery at the time of each producer's first failure. */
  readonly #failures = new Map<ProducerConsumers, number>();
  /** No offsets may be committed until the rewind, which precedes the next delivery. */
  #rejected: number | undefined;

  constructor(reading: GroupReading) {
    this.#reading = reading;
  }

  get isSettled(): boolean {
    return this.#reading.deliveries === this.#settled;
  }

  get isProcessingOnlyBatch(): boolean {
    return this.#reading.isProcessing && this.#reading.deliveries === this.#settled + 1;
  }

  settle(): void {
    this.#settled = this.#reading.deliveries;
    this.#failures.clear();
  }

  suspect(producer: ProducerConsumers): void {
    if (!this.#failures.has(producer)) this.#failures.set(producer, this.#reading.deliveries);
    // The earliest failure of an ended producer implies the later ones. This limits the memory.
    const ended = [...this.#failures.keys()].filter(({ hasEnded }) => hasEnded);
    for (const later of ended.slice(1)) this.#failures.delete(later);
  }

  /** Whether the loop has advanced since a failure of this producer or of a predecessor. */
  hasSkipped(producer: ProducerConsumers): boolean {
    const { deliveries } = this.#reading;
    for (const [failed, delivery] of this.#failures) {
      const isRelated = failed === producer || failed.hasEnded;
      if (isRelated && delivery !== deliveries) this.#rejected = deliveries;
    }
    return this.#rejected === deliveries;
  }
}
