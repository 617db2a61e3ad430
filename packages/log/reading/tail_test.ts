// Reads from the in-memory tail return what the file has, whatever happens to the log or the ring.

import type { Lease } from "@odradek/base";
import * as fc from "fast-check";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import type { PartitionLog } from "../log.ts";
import type { LogSlice } from "../reads.ts";
import { batchOfBytes, markerBatch, textBatch } from "../testing/batches.ts";
import { SimulatedLog, SMALL_LOG } from "../testing/simulated_log.ts";
import { NO_ENTRY, TAIL_BYTES_MAX, TailRing } from "./tail.ts";

const test = suite("log/reading/tail");

const FETCH = { bytesMax: 1 << 20, minOneBatch: true, isOnlySent: true };

/** A log at whose end a fetch has been. */
async function followedLog() {
  const bench = new SimulatedLog();
  await bench.format();
  const log = await bench.open();
  log.read({ ...FETCH, offset: 0, upTo: 0 });
  const append = (...texts: string[]) =>
    bench.append(log, [textBatch(texts, { baseOffset: log.endOffset })]);
  return { bench, log, append };
}

function contentOf({ lease, sizeBytes, aborted = [] }: LogSlice) {
  const bytes = Buffer.from(lease?.bytes ?? []).toString("hex");
  lease?.release();
  return { bytes, sizeBytes, aborted };
}

test("a fetch at the end of the log does not read the file", async () => {
  const { bench, log, append } = await followedLog();
  for (const text of ["a", "b", "c"]) await append(text, text);
  const expected = await bench.read(log, 1, { upTo: 5 });
  bench.disk.faults.evictPages();
  bench.disk.faults.fail("/data", ["read"]);
  const slice = log.read({ ...FETCH, offset: 1, upTo: 5 }) as LogSlice;
  assert.equal(slice.lease?.bytes, expected);
  assert.is(log.bytesBetween(1, 5), expected.length);
});

test("the ring stores nothing beyond the addresses that are exact", () => {
  const ring = new TailRing(2 ** 39 - 2);
  let stored = 0;
  for (let offset = 0; offset < 1000; offset++) {
    const batch = textBatch(["x".repeat(1000 + offset)], { baseOffset: offset });
    const address = ring.add(NO_ENTRY, batch);
    if (address === NO_ENTRY) continue;
    stored++;
    assert.is(ring.find(address, { offset, upTo: offset + 1 }), batch.bytes.length);
  }
  assert.ok(stored > 100 && stored < 300, `${stored}`);
});

const STEPS = ["append", "append", "append", "begin", "abort", "truncate", "read", "read"] as const;
const step = fc.tuple(fc.constantFrom(...STEPS), fc.nat(), fc.nat());

async function compareRead(bench: SimulatedLog, log: PartitionLog, [a, b]: readonly number[]) {
  const offset = Math.max(log.logStartOffset, log.endOffset - ((a as number) % 8));
  const upTo = Math.max(offset, log.endOffset - ((b as number) % 3));
  const bytesMax = [0, 150, 1000, 1000][(a as number) % 4] as number;
  const request = { offset, upTo, bytesMax, minOneBatch: (b as number) % 2 === 0 };
  const read = async (isOnlySent: boolean) =>
    contentOf(
      await bench.settle(Promise.resolve(log.read({ ...request, isOnlySent, listsAborted: true }))),
    );
  assert.equal(await read(true), await read(false));
}

test("a fetch gets what the file has, across rolls, aborts and truncations", async () => {
  const property = fc.asyncProperty(
    fc.array(step, { minLength: 30, maxLength: 60 }),
    async (steps) => {
      const { bench, log, append } = await followedLog();
      for (const [i, [what, a, b]] of steps.entries()) {
        const producer = { baseOffset: log.endOffset, producerId: 7, producerEpoch: 0 };
        if (what === "append") await append(...Array(1 + (a % 3)).fill(`${i}`.repeat(b % 40)));
        else if (what === "begin") {
          const options = { ...producer, baseSequence: 0, isTransactional: true };
          await bench.append(log, [textBatch(["t"], options)]);
        } else if (what === "abort") {
          await bench.append(log, [markerBatch({ ...producer, isCommit: false })]);
        } else if (what === "truncate") {
          await bench.settle(log.truncateTo(Math.max(0, log.endOffset - (a % 4))));
        } else await compareRead(bench, log, [a, b]);
      }
      assert.ok(log.segments.every(({ sizeBytes }) => sizeBytes <= SMALL_LOG.segmentBytes));
    },
  );
  await fc.assert(property, { seed: 1, numRuns: 40 });
});

const LARGE = batchOfBytes(TAIL_BYTES_MAX - 100);
const FIRST = { offset: 0, upTo: 1 };
/** More such batches than the ring holds. */
const OVERFLOW = 100;

test("TailRing forgets old entries, but never overwrites leased bytes", () => {
  const ring = new TailRing();
  const batch = textBatch(["leased"]);
  const leased = ring.add(NO_ENTRY, batch);
  assert.is(ring.find(leased, FIRST), batch.bytes.length);
  const lease = ring.leaseFound() as Lease;
  for (let i = 0; i < OVERFLOW; i++) ring.add(NO_ENTRY, LARGE);
  assert.equal(lease.bytes, batch.bytes);
  lease.release();
  for (let i = 0; i < OVERFLOW; i++) ring.add(NO_ENTRY, LARGE);
  assert.is(ring.find(leased, FIRST), 0);
});

test("TailRing does not grow while stalled clients lease all of it, and recovers", () => {
  const ring = new TailRing();
  const leases: Lease[] = [];
  for (let i = 0; i < OVERFLOW; i++) {
    if (ring.find(ring.add(NO_ENTRY, LARGE), FIRST) > 0) leases.push(ring.leaseFound() as Lease);
  }
  assert.ok(leases.length < OVERFLOW);
  for (let i = 0; i < 2; i++) leases[0]?.release();
  assert.is(ring.add(NO_ENTRY, LARGE), NO_ENTRY, "a second release frees nothing");
  for (const lease of leases) lease.release();
  assert.is.not(ring.add(NO_ENTRY, LARGE), NO_ENTRY);
});

test("TailRing leaves large batches and large ranges to the file", () => {
  const ring = new TailRing();
  assert.is(ring.add(NO_ENTRY, batchOfBytes(TAIL_BYTES_MAX + 1)), NO_ENTRY);
  const last = ring.add(ring.add(NO_ENTRY, LARGE), batchOfBytes(200, { baseOffset: 1 }));
  assert.is(ring.find(last, { offset: 1, upTo: 2 }), 200);
  assert.is(ring.find(last, { offset: 0, upTo: 2 }), 0);
});

test.run();
