// Decides which delivery starts next, so that a record that crashes its worker does not use up the
// deliveries of the records that were fetched with it.
//
// A record in one of its last three deliveries is a suspect. Suspects run one at a time, each after
// the acknowledgement of the previous one, and their order is reversed with every delivery. So the
// records before the culprit complete in one delivery, and those behind it in the next.

import type { Clock, Timer } from "@odradek/base";
import type { QueueTask } from "./queue_task.ts";

/** How long a suspect delays the next one at most, by the number of deliveries it has left. */
const ISOLATION_MS = [Number.POSITIVE_INFINITY, 10_000, 1000];
/** With at most this many deliveries left, no other record is fetched or started beside it. */
const EXCLUSIVE_LEFT_MAX = 1;

interface Suspect {
  readonly task: QueueTask;
  readonly left: number;
}

export class StartOrder {
  readonly #clock: Clock;
  readonly #changed: () => void;
  readonly #ordinary = new Set<QueueTask>();
  readonly #suspects = new Map<QueueTask, Suspect>();
  #isolated: Suspect | undefined;
  #timer: Timer | undefined;
  #isSettling = false;

  /** `changed` is called when `next` or `allowsFetch` may have another result. */
  constructor(clock: Clock, changed: () => void) {
    this.#clock = clock;
    this.#changed = changed;
  }

  get allowsFetch(): boolean {
    return this.#suspects.size === 0 && !this.#isExclusive;
  }

  get waiting(): QueueTask[] {
    return [...this.#ordinary, ...this.#suspects.keys()];
  }

  /** `left` is the number of deliveries that can follow this one. */
  add(task: QueueTask, left: number): void {
    if (left >= ISOLATION_MS.length) return void this.#ordinary.add(task);
    this.#suspects.set(task, { task, left });
    this.#settle();
  }

  next(): QueueTask | undefined {
    if (this.#isSettling || this.#isExclusive) return undefined;
    if (this.#isolated === undefined && this.#suspects.size > 0) return this.#isolateNext();
    const task = this.#ordinary.values().next().value;
    if (task !== undefined) this.#ordinary.delete(task);
    return task;
  }

  /** Removes a waiting task, or ends the isolation of one that has started. */
  delete(task: QueueTask): void {
    this.#ordinary.delete(task);
    this.#suspects.delete(task);
    if (this.#isolated?.task !== task) return;
    this.#isolated = undefined;
    this.#timer?.cancel();
    this.#settle();
  }

  get #isExclusive(): boolean {
    return this.#isolated !== undefined && this.#isolated.left <= EXCLUSIVE_LEFT_MAX;
  }

  #isolateNext(): QueueTask {
    this.#isolated = this.#suspects.values().reduce((a, b) => (precedes(b, a) ? b : a));
    const { task, left } = this.#isolated;
    const waitMs = ISOLATION_MS[left] as number;
    this.#suspects.delete(task);
    if (Number.isFinite(waitMs))
      this.#timer = this.#clock.schedule(waitMs, () => this.delete(task));
    return task;
  }

  /** Waits a turn, in which the rest of a response arrives and warnings are printed. */
  #settle(): void {
    if (this.#isSettling) return;
    this.#isSettling = true;
    this.#clock.soon(() => {
      this.#isSettling = false;
      this.#changed();
    });
  }
}

function precedes(a: Suspect, b: Suspect): boolean {
  if (a.left !== b.left) return a.left < b.left;
  const [x, y] = a.left % 2 === 0 ? [a.task.record, b.task.record] : [b.task.record, a.task.record];
  if (x.topic !== y.topic) return x.topic < y.topic;
  return (x.partition - y.partition || x.offset - y.offset) < 0;
}
