// What readers of committed transactions get, against a plain model: after starts, crashes and
// truncations, whatever part of the log they read.

import { type Random, seededRandom } from "@odradek/base";
import { readBatches } from "@odradek/protocol/records/batch";
import { readRecords } from "@odradek/protocol/records/record";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import type { PartitionLog } from "./log.ts";
import { readMarker } from "./producers/markers.ts";
import { markerBatch, textBatch } from "./testing/batches.ts";
import { SimulatedLog } from "./testing/simulated_log.ts";

const test = suite("read committed");

const PRODUCERS = 5;
const STEPS = 120;

/** One record. Its offset is its place in the model. */
interface Entry {
  /** -1: it is in no transaction. */
  readonly producerId: number;
  readonly kind: "data" | "commit" | "abort";
}

class Model {
  entries: Entry[] = [];

  /** The first record of the oldest open transaction, or the end. */
  get stableOffset(): number {
    const open = this.entries.findIndex(
      ({ producerId, kind }, i) =>
        kind === "data" && producerId >= 0 && this.#endOf(producerId, i) === undefined,
    );
    return open < 0 ? this.entries.length : open;
  }

  committed(from: number, to: number): number[] {
    return this.entries.flatMap(({ producerId, kind }, offset) => {
      if (kind !== "data" || offset < from || offset >= to) return [];
      return producerId < 0 || this.#endOf(producerId, offset) === "commit" ? [offset] : [];
    });
  }

  isOpen(producerId: number): boolean {
    const last = this.entries.findLast((entry) => entry.producerId === producerId);
    return last?.kind === "data";
  }

  #endOf(producerId: number, from: number): Entry["kind"] | undefined {
    return this.entries.find(
      (entry, i) => i > from && entry.producerId === producerId && entry.kind !== "data",
    )?.kind;
  }
}

/** Reads as clients do: they leave out what the answer says was aborted. */
async function readCommitted(
  world: SimulatedLog,
  log: PartitionLog,
  { from, to, bytesMax }: { readonly from: number; readonly to: number; readonly bytesMax: number },
): Promise<number[]> {
  const offsets: number[] = [];
  for (let offset = from; offset < to;) {
    const read = { offset, upTo: to, bytesMax, minOneBatch: true };
    const slice = await world.settle(Promise.resolve(log.read({ ...read, listsAborted: true })));
    const bytes = slice.lease?.bytes ?? new Uint8Array(0);
    const aborted = [...(slice.aborted ?? [])];
    const leftOut = new Set<number>();
    for (const batch of readBatches(bytes)) {
      while ((aborted[0]?.firstOffset ?? to) <= batch.lastOffset) {
        leftOut.add(aborted.shift()?.producerId ?? -1);
      }
      if (readMarker(batch)?.isCommit === false) leftOut.delete(batch.producerId);
      const isLeftOut = batch.isTransactional && leftOut.has(batch.producerId);
      if (!batch.isControl && !isLeftOut) {
        for (const record of readRecords(batch)) {
          if (record.offset >= from) offsets.push(record.offset);
        }
      }
      offset = batch.nextOffset;
    }
  }
  return offsets;
}

class Run {
  readonly #world: SimulatedLog;
  readonly #random: Random;
  readonly #model = new Model();
  #log: PartitionLog;
  #epoch = 0;

  constructor(world: SimulatedLog, log: PartitionLog, random: Random) {
    this.#world = world;
    this.#log = log;
    this.#random = random;
  }

  async step(): Promise<void> {
    const random = this.#random;
    const dice = random.below(40);
    if (dice === 0) await this.#restart();
    else if (dice === 1) await this.#crash();
    else if (dice === 2) await this.#truncate();
    else await this.#append(random.below(PRODUCERS + 1) - 1);
  }

  async check(): Promise<void> {
    const { entries, stableOffset } = this.#model;
    assert.is(this.#log.endOffset, entries.length);
    assert.is(
      Math.min(entries.length, this.#log.firstUndecidedOffset(entries.length)),
      stableOffset,
    );
    const from = this.#random.below(stableOffset + 1);
    const bytesMax = 100 + this.#random.below(3000);
    const found = await readCommitted(this.#world, this.#log, { from, to: stableOffset, bytesMax });
    assert.equal(found, this.#model.committed(from, stableOffset));
  }

  async #append(producerId: number): Promise<void> {
    const baseOffset = this.#log.endOffset;
    const isEnd = producerId >= 0 && this.#model.isOpen(producerId) && this.#random.below(3) === 0;
    if (isEnd) {
      const isCommit = this.#random.below(2) === 0;
      const marker = { baseOffset, producerId, producerEpoch: this.#epoch, isCommit };
      await this.#world.append(this.#log, [markerBatch(marker)]);
      this.#model.entries.push({ producerId, kind: isCommit ? "commit" : "abort" });
      return;
    }
    const producer = { producerId, producerEpoch: this.#epoch, isTransactional: true };
    const rest = { baseOffset, baseSequence: baseOffset, ...(producerId >= 0 && producer) };
    await this.#world.append(this.#log, [textBatch(["x".repeat(this.#random.below(200))], rest)]);
    this.#model.entries.push({ producerId, kind: "data" });
  }

  async #restart(): Promise<void> {
    await this.#world.settle(this.#log.close());
    this.#log = await this.#world.open({ wasClean: true });
  }

  async #crash(): Promise<void> {
    const { recoveryPoint } = this.#log;
    this.#world.crash();
    this.#log = await this.#world.open({ recoveryPoint });
  }

  async #truncate(): Promise<void> {
    const { endOffset } = this.#log;
    const end = endOffset - this.#random.below(Math.min(20, endOffset + 1));
    await this.#world.settle(this.#log.truncateTo(end));
    this.#model.entries.length = end;
  }
}

for (let seed = 1; seed <= 25; seed++) {
  test(`readers get what is committed, and nothing of aborted transactions (${seed})`, async () => {
    const world = new SimulatedLog(seed);
    await world.format();
    const run = new Run(world, await world.open(), seededRandom(seed));
    for (let i = 0; i < STEPS; i++) {
      await run.step();
      await run.check();
    }
  });
}

test.run();
