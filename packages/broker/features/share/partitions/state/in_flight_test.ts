// Drives the state machine with random events, and compares it with a model of single offsets.

import { type Random, seededRandom } from "@odradek/base";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { merged, type StoredRanges } from "../../../../testing/share/state_store.ts";
import { ACCEPT, REJECT, RELEASE, RENEW } from "./acknowledgement.ts";
import { type BatchBounds, planAcquisition, withoutSpans } from "./acquisition.ts";
import { type DeadLetters, type EventContext, InFlightRecords } from "./in_flight.ts";
import { isDone, NEVER, NO_STATE, type OffsetSpan, sizeOf } from "./ranges.ts";
import { nextOffsetOf, WINDOW_FULL, windowEnd } from "./window.ts";

const test = suite("partitions/share/state/in_flight");

const LOG_END = 120;
const BATCH = 4;
const LOCK_MS = 100;
const MEMBERS = ["a", "b", "c"];
const BATCHES: BatchBounds = {
  lastOffset: LOG_END - 1,
  endOfBatch: (offset) => offset - (offset % BATCH) + BATCH - 1,
};

function offsetsOf(span: OffsetSpan): number[] {
  return Array.from({ length: Math.max(0, sizeOf(span)) }, (_, i) => span.firstOffset + i);
}

interface Lock {
  readonly memberId: string;
  dueMs: number;
}

interface Acknowledgement extends Lock {
  readonly offset: number;
  readonly type: number;
  /** Whether the member's session is still open. */
  isOpen: boolean;
}

/** A leader, the state that the coordinator has stored, and what the members know. */
class Run {
  readonly #random: Random;
  readonly #config: EventContext["config"];
  readonly #keys: number[];
  #records = new InFlightRecords(0);
  #stored: StoredRanges = { startOffset: 0, deliveryCompleteCount: 0, stateBatches: [] };
  #write: StoredRanges | undefined;
  #nowMs = 0;
  #logStart = 0;
  #deadLetters: DeadLetters[] = [];
  readonly #locks = new Map<number, Lock>();
  /** Acknowledgements that wait for the next write, and for the one in flight. */
  #queued: Acknowledgement[] = [];
  #writing: Acknowledgement[] = [];
  /** The offsets whose accept or reject was confirmed, and those with a confirmed reject. */
  readonly #confirmed = new Set<number>();
  readonly #rejected = new Set<number>();
  readonly #deadLettered = new Set<number>();
  /** The count of each offset's last delivery by the current leader. */
  readonly #counts = new Map<number, number>();
  /** The offsets that may end without a further delivery. */
  readonly #mayEnd = new Set<number>();

  constructor(seed: number) {
    const random = seededRandom(seed);
    this.#random = random;
    this.#keys = Array.from({ length: LOG_END }, () => random.below(12));
    this.#config = {
      lockDurationMs: LOCK_MS,
      deliveryCountLimit: 2 + random.below(5),
      maxRecordLocks: 8 + random.below(30),
      isReadCommitted: false,
      isRenewEnabled: true,
      backoffMs: 20 * random.below(2),
      backoffMaxMs: 50,
      isKeyOrdered: random.below(3) === 0,
    };
  }

  step(): void {
    const random = this.#random;
    const memberId = MEMBERS[random.below(MEMBERS.length)] as string;
    const choice = random.below(100);
    if (choice < 25) this.#fetch(memberId);
    else if (choice < 55) this.#acknowledge(memberId);
    else if (choice < 80) this.#advanceWrite(random.below(5) === 0);
    else if (choice < 88) this.#pass(random.below(LOCK_MS));
    else if (choice < 93) this.#writeDeadLetters();
    else if (choice < 95) this.#closeSession(memberId);
    else if (choice < 97) this.#move();
    else if (choice < 98) this.#deleteRecords();
    else this.#changeLeader();
    this.#checkRanges();
  }

  /** Without further faults, the members accept everything. */
  finish(): void {
    for (let round = 0; this.#records.ranges.startOffset < LOG_END; round++) {
      assert.ok(round < 1000, "The start offset reaches the end of the log");
      this.#pass(LOCK_MS);
      this.#writeDeadLetters();
      for (const offset of this.#fetch("a")) this.#send("a", offset, [ACCEPT]);
      while (this.#write !== undefined || this.#records.hasChanges) this.#advanceWrite(false);
      const { startOffset, deliveryCompleteCount } = this.#stored;
      assert.ok(startOffset + deliveryCompleteCount <= LOG_END, "The lag is never negative");
    }
    const lost = offsetsOf({ firstOffset: this.#logStart, lastOffset: LOG_END - 1 });
    assert.equal(
      lost.filter((offset) => !this.#mayEnd.has(offset)),
      [],
    );
    assert.equal([...this.#rejected.difference(this.#deadLettered)], []);
    assert.equal(this.#records.ranges.all, []);
  }

  get event(): EventContext {
    return { nowMs: this.#nowMs, config: this.#config, hasDeadLetters: true };
  }

  #fetch(memberId: string): number[] {
    const records = this.#records;
    const { ranges } = records;
    const config = this.#config;
    records.orderByKey(config.isKeyOrdered);
    records.followLogStart(this.#logStart);
    const known = { firstOffset: records.keysEndOffset, lastOffset: LOG_END - 1 };
    const offsets = offsetsOf(known);
    records.addKeys({ ...known, offsets, hashes: offsets.map((one) => this.#keys[one] as number) });
    if (nextOffsetOf(ranges, config) === WINDOW_FULL) return [];
    const limits = {
      recordsMax: 1 + this.#random.below(10),
      lastOffset: windowEnd(ranges, config) - 1,
      deliveryCountLimit: config.deliveryCountLimit,
    };
    const grants = planAcquisition(ranges, limits, BATCHES);
    const acquired = grants.flatMap(offsetsOf);
    assert.ok(acquired.length <= limits.recordsMax);
    const dueMs = this.#nowMs + LOCK_MS;
    records.acquire(grants, memberId, dueMs);
    if (this.#random.below(20) === 0) {
      records.giveBack(grants, memberId);
      return [];
    }
    for (const grant of grants) {
      for (const offset of offsetsOf(grant)) {
        this.#checkDelivery(offset, grant.deliveryCount);
        this.#locks.set(offset, { memberId, dueMs });
      }
    }
    return acquired;
  }

  #checkDelivery(offset: number, count: number): void {
    const { deliveryCountLimit, isKeyOrdered } = this.#config;
    assert.not(this.#locks.has(offset), `${offset} is held by two members`);
    assert.not(this.#confirmed.has(offset), `${offset} returns after its acknowledgement`);
    assert.ok(offset >= this.#logStart && offset < LOG_END && count <= deliveryCountLimit);
    if (this.#counts.has(offset)) assert.is(count - 1, this.#counts.get(offset));
    this.#counts.set(offset, count);
    if (count === deliveryCountLimit) this.#mayEnd.add(offset);
    for (let before = this.#logStart; isKeyOrdered && before < offset; before++) {
      if (this.#keys[before] !== this.#keys[offset]) continue;
      assert.ok(this.#mayEnd.has(before) && !this.#locks.has(before), `${offset} overtakes`);
    }
  }

  /** Mostly offsets that the member holds, and sometimes beyond them. */
  #acknowledge(memberId: string): void {
    const random = this.#random;
    const held = [...this.#locks].filter(([, lock]) => lock.memberId === memberId);
    const first = held[random.below(held.length + 1)]?.[0] ?? random.below(LOG_END);
    const choices = [ACCEPT, ACCEPT, RELEASE, RELEASE, REJECT, RENEW];
    const pick = (): number => choices[random.below(choices.length)] as number;
    this.#send(memberId, first, Array.from({ length: 1 + random.below(3) }, pick));
  }

  #send(memberId: string, firstOffset: number, types: number[]): void {
    const batch = { firstOffset, lastOffset: firstOffset + types.length - 1, types };
    const { ranges } = this.#records;
    const offsets = offsetsOf(batch).filter((offset) => offset >= ranges.startOffset);
    const isHeld = offsets.every((offset) => this.#locks.get(offset)?.memberId === memberId);
    const before = structuredClone(ranges.all);
    const result = this.#records.acknowledge({ memberId, batches: [batch] }, this.event);
    assert.is(typeof result === "boolean", isHeld);
    if (!isHeld) return assert.equal(ranges.all, before);
    for (const offset of offsets) {
      const type = types[offset - firstOffset] as number;
      const lock = this.#locks.get(offset) as Lock;
      if (type === RENEW) lock.dueMs = this.#nowMs + LOCK_MS;
      else {
        this.#locks.delete(offset);
        this.#queued.push({ ...lock, offset, type, isOpen: true });
        if (type !== RELEASE) this.#mayEnd.add(offset);
      }
    }
  }

  /** Begins a write, or ends the one in flight. A failed write may have been stored. */
  #advanceWrite(fails: boolean): void {
    const write = this.#write;
    if (write === undefined) {
      if (!this.#records.hasChanges) return;
      this.#write = this.#records.beginWrite(this.event);
      this.#writing = this.#queued.splice(0);
      return;
    }
    this.#write = undefined;
    if (!fails || this.#random.below(2) === 0) this.#stored = merged(this.#stored, write);
    if (fails) this.#records.failWrite(write);
    else this.#deadLetters.push(...this.#records.commitWrite(this.event));
    for (const { offset, type, isOpen, ...lock } of this.#writing.splice(0)) {
      if (fails && isOpen) this.#locks.set(offset, lock);
      if (!fails && type !== RELEASE) this.#confirmed.add(offset);
      if (!fails && type === REJECT) this.#rejected.add(offset);
    }
  }

  #pass(ms: number): void {
    this.#nowMs += ms;
    this.#records.expire(this.event);
    assert.ok(this.#records.nextDueMs > this.#nowMs);
    for (const [offset, { dueMs }] of this.#locks) {
      if (dueMs <= this.#nowMs) this.#locks.delete(offset);
    }
  }

  #writeDeadLetters(): void {
    for (const range of this.#deadLetters.splice(0)) {
      for (const offset of offsetsOf(range)) this.#deadLettered.add(offset);
      this.#records.archive(range);
    }
  }

  #closeSession(memberId: string): void {
    this.#records.releaseMember(memberId, this.event);
    for (const [offset, lock] of this.#locks) {
      if (lock.memberId === memberId) this.#locks.delete(offset);
    }
    for (const one of [...this.#queued, ...this.#writing]) one.isOpen &&= one.memberId !== memberId;
  }

  /** To another reactor, whose monotonic clock has another origin. */
  #move(): void {
    if (this.#write !== undefined || this.#records.hasChanges) return;
    const handover = structuredClone(this.#records.handOver(this.#nowMs));
    this.#nowMs += 1000;
    for (const lock of this.#locks.values()) lock.dueMs += 1000;
    this.#records = InFlightRecords.resume(handover, this.#nowMs);
  }

  #deleteRecords(): void {
    this.#logStart = Math.min(LOG_END, this.#logStart + this.#random.below(12));
  }

  #changeLeader(): void {
    if (this.#write !== undefined && this.#random.below(2) === 0) {
      this.#stored = merged(this.#stored, this.#write);
    }
    this.#records = InFlightRecords.load(this.#stored, this.#config.deliveryCountLimit);
    this.#deadLetters = this.#records.deadLetters;
    this.#write = undefined;
    this.#queued = [];
    this.#writing = [];
    this.#locks.clear();
    this.#counts.clear();
  }

  #checkRanges(): void {
    const { all, startOffset } = this.#records.ranges;
    let next = startOffset;
    for (const range of all) {
      assert.ok(range.firstOffset === next && range.lastOffset >= next, "Ranges are contiguous");
      assert.ok(!isDone(range.state) || (range.dueMs === NEVER && range.nextState === NO_STATE));
      assert.ok(!range.isWriting || this.#write !== undefined);
      assert.ok(range.nextState === NO_STATE || range.isWriting || this.#records.hasChanges);
      next = range.lastOffset + 1;
    }
    assert.not(all[0] !== undefined && isDone(all[0].state), "The start offset is an open record");
  }
}

test("no record is lost, held twice or delivered after its confirmed acknowledgement", () => {
  for (let seed = 1; seed <= 200; seed++) {
    const run = new Run(seed);
    try {
      for (let step = 0; step < 300; step++) run.step();
      run.finish();
    } catch (error) {
      throw new Error(`Seed ${seed}: ${(error as Error).message}`, { cause: error });
    }
  }
});

test("aborted batches are cut out of the grants that they overlap", () => {
  const span = (firstOffset: number, lastOffset: number) => ({ firstOffset, lastOffset });
  const batch = { deliveryCount: 1, batchOffset: 0, batchSize: 20 };
  const grants = [span(0, 5), span(6, 9), span(12, 19)].map((one) => ({ ...one, ...batch }));
  const kept = withoutSpans(grants, [span(0, 1), span(4, 7), span(10, 11), span(19, 25)]);
  assert.equal(kept.flatMap(offsetsOf), [2, 3, 8, 9, 12, 13, 14, 15, 16, 17, 18]);
});

test("a gap of a trillion offsets takes one range, and the stored count fits in an int32", () => {
  const records = new InFlightRecords(0);
  records.skip([{ firstOffset: 1, lastOffset: 1e12 }]);
  assert.is(records.ranges.all.length, 2);
  assert.is(records.beginWrite(new Run(1).event).deliveryCompleteCount, 2 ** 31 - 1);
});

test.run();
