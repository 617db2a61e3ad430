// Writes to a follower's log, and knows what a power loss must keep and must not bring back.

import { sleep } from "@odradek/base";
import { appendAll } from "@odradek/broker/replica/writing/copied_batches";
import { testUuid } from "@odradek/broker/testing/images";
import type { PartitionLog } from "@odradek/log";
import { Batch, readBatches } from "@odradek/protocol/records/batch";
import { buildBatch } from "@odradek/protocol/records/builder";
import { readRecords } from "@odradek/protocol/records/record";
import * as assert from "uvu/assert";
import type { PowerRig, RunningBroker } from "./rig.ts";

export const TOPIC_ID = testUuid(1);
export const SMALL = 300;
export const LARGE = 140_000;
const KEYS = 3;

/** Records are identified by a serial number, which is at the start of their value. */
export class Follower {
  readonly #rig: PowerRig;
  broker!: RunningBroker;
  /** The offset of each record that was ever appended, by its serial number. */
  readonly #offsets: number[] = [];
  readonly #confirmed = new Set<number>();
  readonly #removed = new Set<number>();
  #mayHaveGaps = false;

  constructor(rig: PowerRig) {
    this.#rig = rig;
  }

  get log(): PartitionLog {
    return this.broker.find(TOPIC_ID).log;
  }

  /** Appends a record of each size, without waiting in between, and waits until all are on disk. */
  async append(...sizes: readonly number[]): Promise<void> {
    const { log } = this;
    const { life } = this.#rig;
    const serials: number[] = [];
    for (const size of sizes) {
      const baseOffset = log.endOffset;
      const serial = this.#offsets.push(baseOffset) - 1;
      serials.push(serial);
      const value = Buffer.alloc(size, serial);
      value.writeUInt32BE(serial);
      const records = [{ key: Uint8Array.of(baseOffset % KEYS), value }];
      const header = { baseOffset, leaderEpoch: 0, timestamp: this.#rig.clock.now() };
      await appendAll(log, [new Batch(buildBatch(records, header))], () => true);
    }
    await log.untilConfirmed();
    if (life === this.#rig.life) for (const serial of serials) this.#confirmed.add(serial);
  }

  /** While `action` runs, the selected records may remain. Afterwards they must be gone. */
  async remove(isSelected: (offset: number) => boolean, action: () => Promise<unknown>) {
    const { life } = this.#rig;
    const serials = [...this.#offsets.keys()].filter((i) => isSelected(this.#offsets[i] as number));
    for (const serial of serials) this.#confirmed.delete(serial);
    await action();
    if (life === this.#rig.life) for (const serial of serials) this.#removed.add(serial);
  }

  /** Compacts the closed segments, which leaves the last record of each key in them. */
  async compact(): Promise<void> {
    const { log, broker } = this;
    const end = log.segments.at(-1)?.baseOffset ?? 0;
    const { jobs } = broker.world.context;
    const checkpoint = (): Promise<void> => broker.checkpoints.write();
    const context = { jobs, signal: new AbortController().signal, checkpoint };
    this.#mayHaveGaps = true;
    await this.remove(
      (offset) => offset < end - KEYS,
      async () => assert.ok(await log.compact(log.endOffset, context)),
    );
  }

  async wait(ms: number): Promise<void> {
    await sleep(this.#rig.clock, ms);
  }

  /** Compares the log with what was confirmed and removed. */
  async check(context: string): Promise<void> {
    const found = await this.#read();
    const lost = [...this.#confirmed].filter((serial) => !found.has(serial));
    assert.equal(lost, [], `${context}: confirmed records are lost`);
    const returned = [...this.#removed].filter((serial) => found.has(serial));
    assert.equal(returned, [], `${context}: removed records have returned`);
    for (const [serial, offset] of found) assert.is(offset, this.#offsets[serial], context);
    const { logStartOffset, endOffset } = this.log;
    if (!this.#mayHaveGaps) assert.is(found.size, endOffset - logStartOffset, `${context}: gap`);
    // A replica that has started confirms all that it has.
    for (const serial of found.keys()) this.#confirmed.add(serial);
  }

  /** Returns the offset of each record in the log, by its serial number. */
  async #read(): Promise<Map<number, number>> {
    const { log } = this;
    const found = new Map<number, number>();
    for (let next = log.logStartOffset; next < log.endOffset;) {
      const request = { offset: next, upTo: log.endOffset, bytesMax: 1 << 20, minOneBatch: true };
      const { lease } = await log.read(request);
      if (lease === undefined) break;
      for (const batch of readBatches(lease.bytes)) {
        assert.ok(batch.isCrcValid());
        for (const { offset, value } of readRecords(batch)) {
          found.set(Buffer.from(value as Uint8Array).readUInt32BE(), offset);
        }
        next = batch.nextOffset;
      }
      lease.release();
    }
    return found;
  }
}
