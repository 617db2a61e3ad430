// The deliveries of one share partition. It adds them to the history, with what only a simulation
// knows: which leader made them, and which responses were never sent. It checks that a delivery
// count rises by one per delivery, and that a released record waits for its backoff.

import type { AcquireEvent } from "../../../history/queues/events.ts";
import type { Model } from "../../queues/model.ts";
import { type GroupPlan, TOPIC } from "../../queues/plan.ts";

export interface Delivery {
  readonly member: string;
  /** When the request arrived. */
  readonly sinceMs: number;
  /** Names the leader's process and epoch; undefined if it may have been deposed. */
  readonly leadership: string | undefined;
  readonly records: AcquireEvent["records"];
}

interface Release {
  readonly leadership: string;
  /** When the request arrived. */
  readonly sinceMs: number;
}

interface Delivered {
  /** The highest delivery count in a response. */
  readonly count: number;
  /** When that response's request arrived. */
  readonly sinceMs: number;
}

/** A fetch whose connection ended first. It may have used up one delivery of any record. */
interface LostFetch {
  readonly fromMs: number;
  readonly untilMs: number;
}

/** A broker may acquire records for a fetch this long after its connection has ended. */
const LATE_MS = 500;

export class Deliveries {
  readonly #model: Model;
  readonly #group: GroupPlan;
  readonly #partition: number;
  readonly #delivered = new Map<number, Delivered>();
  readonly #releases = new Map<number, Release>();
  readonly #accepted = new Set<number>();
  readonly #lost: LostFetch[] = [];
  /** The stored start offset over time. */
  readonly #starts: { readonly offset: number; readonly atMs: number }[] = [];
  #latest = { leadership: "", atMs: 0 };

  constructor(model: Model, group: GroupPlan, partition: number) {
    this.#model = model;
    this.#group = group;
    this.#partition = partition;
  }

  delivered(delivery: Delivery): void {
    const { history, coverage, now } = this.#model;
    const { member, sinceMs, leadership, records } = delivery;
    for (const [offset, , count] of records) this.#check(offset, count, delivery);
    const event = { ...this.#event(member), op: "acquire", records } as const;
    // As in Kafka, a deposed leader delivers from its stale state until it learns of its successor.
    if (leadership === undefined) {
      coverage.count("deposed responses");
      return history.add({ ...event, since: 0 });
    }
    if (leadership !== this.#latest.leadership) {
      history.add({ ...this.#event(member), op: "unlock", time: this.#latest.atMs });
    }
    this.#latest = { leadership, atMs: now };
    history.add({ ...event, since: sinceMs, lockMs: this.#group.lockMs });
  }

  released(offsets: readonly number[], release: Release): void {
    for (const offset of offsets) this.#releases.set(offset, release);
  }

  accepting(offsets: readonly number[]): void {
    for (const offset of offsets) this.#accepted.add(offset);
  }

  lost(fromMs: number): void {
    this.#lost.push({ fromMs, untilMs: this.#model.now + LATE_MS });
  }

  startsAt(offset: number): void {
    this.#starts.push({ offset, atMs: this.#model.now });
  }

  /** Without dead letters, nothing shows a last delivery whose response was never sent. */
  finish(endOffset: number): void {
    const { deadLetters, deliveryLimit: deliveryCount } = this.#group;
    if (deadLetters !== "none") return;
    for (let offset = 0; offset < endOffset; offset++) {
      if (this.#highestCount(offset) < deliveryCount) continue;
      if (this.#accepted.has(offset) && !this.#group.isKeyOrdered) continue;
      if (this.#delivered.get(offset)?.count === deliveryCount) continue;
      this.#model.history.add({ ...this.#event("checker"), op: "archive", offset, deliveryCount });
    }
  }

  #check(offset: number, count: number, { member, sinceMs, leadership }: Delivery): void {
    const { world, coverage, now } = this.#model;
    const { id, backoffMs, deliveryLimit } = this.#group;
    const what = (): string => `${member} of ${id} got ${TOPIC}-${this.#partition} ${offset}`;
    coverage.count("deliveries");
    if (count > 1) coverage.count("redeliveries");
    if (count === deliveryLimit) coverage.count("last deliveries");
    const release = this.#releases.get(offset);
    if (release !== undefined && release.leadership === leadership && release.sinceMs < sinceMs) {
      const ms = now - release.sinceMs;
      world.expect(ms >= backoffMs, "deliveries", () => `${what()} ${ms} ms after its release`);
    }
    if (count > (this.#delivered.get(offset)?.count ?? 0)) {
      this.#delivered.set(offset, { count, sinceMs });
    }
  }

  /** The highest delivery count that a record can have reached. */
  #highestCount(offset: number): number {
    const { count = 0, sinceMs = 0 } = this.#delivered.get(offset) ?? {};
    const doneMs = this.#starts.find((start) => start.offset > offset)?.atMs ?? Infinity;
    const lost = this.#lost.filter(({ fromMs, untilMs }) => untilMs >= sinceMs && fromMs <= doneMs);
    return count + lost.length;
  }

  #event(process: string) {
    const { now: time } = this.#model;
    const place = { group: this.#group.id, topic: TOPIC, partition: this.#partition };
    return { type: "ok", process, time, ...place } as const;
  }
}
