// Verification and repair of closed segments, on the simulated disk.

import { seededRandom } from "@odradek/base";
import { inlineJobs } from "@odradek/base/inline_jobs";
import { readBatches } from "@odradek/protocol/records/batch";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { CompactionShare } from "../compaction/share.ts";
import { type SegmentSuffix, segmentFileName } from "../segments/parts.ts";
import { markerBatch, textBatch } from "../testing/batches.ts";
import type { FileNode } from "../testing/simulated_file.ts";
import { SimulatedLog, SMALL_COMPACTION, SMALL_LOG } from "../testing/simulated_log.ts";
import type { ClosedSegment } from "./closed_segment.ts";
import type { DamagedRange, IndexSuffix, SegmentDamage } from "./verify_job.ts";

const test = suite("closed segment");

function rateOf(bytesPerSecond: number): SharedArrayBuffer {
  const share = new CompactionShare();
  share.bytesPerSecondMax = bytesPerSecond;
  return share.memory;
}

const LIMITS = { rate: rateOf(1e9), batchBytesMax: 1 << 20 };

/** A log of several segments with two leader epochs, and transactions that span segments. */
async function filled(config = SMALL_LOG) {
  const house = new SimulatedLog();
  await house.format();
  const log = await house.open({ config });
  let baseSequence = 0;
  for (let i = 0; i < 90; i++) {
    const header = {
      baseOffset: log.endOffset,
      leaderEpoch: i < 33 ? 3 : 4,
      timestamp: 1000 + i,
      producerEpoch: 0,
    };
    const batch =
      i % 5 === 4
        ? markerBatch({ ...header, producerId: 7, isCommit: i % 10 === 9 })
        : textBatch([`a${i}`, `b${i}`], {
            ...header,
            producerId: 7,
            baseSequence,
            isTransactional: true,
          });
    if (!batch.isControl) baseSequence += 2;
    await house.append(log, [batch]);
  }
  await house.settle(log.flush());
  // The last roll removes its mark in the background.
  await house.clock.runUntil(house.clock.monotonic() + 100);
  const context = {
    jobs: inlineJobs(house.files, house.clock),
    signal: new AbortController().signal,
  };
  const baseOffset = log.segments[1]?.baseOffset ?? -1;
  const segment = () => log.closedSegment(baseOffset) as ClosedSegment;
  const fileOf = (suffix: SegmentSuffix) =>
    house.disk.tree.find(`${house.directory}/${segmentFileName(baseOffset, suffix)}`) as FileNode;
  return {
    house,
    log,
    context,
    segment,
    bytesOf: (suffix: SegmentSuffix) => fileOf(suffix).content.subarray(0, fileOf(suffix).size),
    verify: (limits = LIMITS) => house.settle(segment().verify(limits, context)),
  };
}

function flip(bytes: Uint8Array, position: number, mask = 1): void {
  bytes[position] = (bytes[position] ?? 0) ^ mask;
}

function rangesOf(damage: SegmentDamage | undefined): readonly DamagedRange[] {
  assert.ok(damage?.kind === "records", `found ${damage?.kind}`);
  return damage.ranges;
}

function patchesFrom(original: Uint8Array, ranges: readonly DamagedRange[]) {
  return ranges.map((range) => ({
    range,
    batches: [...readBatches(original)].filter(
      (batch) => batch.baseOffset >= range.offset && batch.baseOffset < range.endOffset,
    ),
  }));
}

test("intact segments pass, and the active one is not offered", async () => {
  const { house, log, context } = await filled();
  assert.ok(log.segments.length > 3);
  for (const { baseOffset } of log.segments.slice(0, -1)) {
    const segment = log.closedSegment(baseOffset) as ClosedSegment;
    assert.is(await house.settle(segment.verify(LIMITS, context)), undefined);
  }
  assert.is(log.closedSegment(log.segments.at(-1)?.baseOffset ?? 0), undefined);
  assert.is(log.closedSegment(1), undefined);
});

test("a flipped bit in any byte is found, and a patch restores the file", async () => {
  const { house, segment, bytesOf, verify } = await filled();
  const original = bytesOf("log").slice();
  const random = seededRandom(1);
  for (let position = 0; position < original.length; position++) {
    flip(bytesOf("log"), position, 1 << random.below(8));
    const damage = await verify();
    assert.is(damage?.kind, "records", `byte ${position}`);
    assert.ok(
      await house.settle(segment().patch(patchesFrom(original, rangesOf(damage)))),
      `byte ${position}`,
    );
    assert.ok(Buffer.from(original).equals(bytesOf("log")), `byte ${position}`);
  }
});

test("reads return the patched bytes, not a cached copy of the damaged ones", async () => {
  const { house, log, segment, bytesOf, verify } = await filled();
  const original = bytesOf("log").slice();
  const read = () => house.read(log, segment().baseOffset, { bytesMax: 200 });
  flip(bytesOf("log"), 70);
  assert.not.equal(await read(), original.slice(0, 200));
  await house.settle(segment().patch(patchesFrom(original, rangesOf(await verify()))));
  assert.equal(await read(), original.slice(0, 200));
});

test("separate damage gives separate ranges, also behind a zeroed header", async () => {
  const { bytesOf, verify } = await filled();
  bytesOf("log").fill(0, 0, 150);
  flip(bytesOf("log"), 1500);
  const ranges = rangesOf(await verify());
  assert.is(ranges.length, 2);
  const [first, second] = ranges as [DamagedRange, DamagedRange];
  assert.ok(first.position === 0 && first.endPosition < 600);
  assert.ok(second.position <= 1500 && second.endPosition - second.position < 100);
});

test("a patch of the wrong size changes nothing", async () => {
  const { house, segment, bytesOf, verify } = await filled();
  flip(bytesOf("log"), 70);
  const damaged = bytesOf("log").slice();
  const [range] = rangesOf(await verify()) as [DamagedRange];
  const batches = [textBatch(["much longer than before"], { baseOffset: range.offset })];
  assert.not.ok(await house.settle(segment().patch([{ range, batches }])));
  assert.equal(bytesOf("log"), damaged);
});

test("a compacted log accepts only the very batch that was damaged", async () => {
  const { house, segment, bytesOf, verify } = await filled({
    ...SMALL_LOG,
    compaction: SMALL_COMPACTION,
  });
  const original = bytesOf("log").slice();
  flip(bytesOf("log"), 70);
  const ranges = rangesOf(await verify());
  const others = patchesFrom(original.slice(), ranges);
  for (const batch of others.flatMap(({ batches }) => batches)) {
    flip(batch.bytes, 68);
    batch.updateCrc();
  }
  assert.not.ok(await house.settle(segment().patch(others)));
  assert.ok(await house.settle(segment().patch(patchesFrom(original, ranges))));
});

const INDEX_DAMAGE: [IndexSuffix, string, (bytes: Uint8Array) => void][] = [
  ["index", "a position", (bytes) => flip(bytes, 15, 2)],
  ["index", "an offset", (bytes) => bytes.fill(0, 8, 12)],
  ["timeindex", "a timestamp", (bytes) => flip(bytes, 19, 1)],
  ["timeindex", "zeros at its end", (bytes) => bytes.fill(0, bytes.length - 12)],
  ["txnindex", "a producer id", (bytes) => flip(bytes, 9, 1)],
  ["txnindex", "a first offset that covers committed records", (bytes) => bytes.fill(0, 44, 52)],
  ["txnindex", "a version", (bytes) => flip(bytes, 0, 1)],
];

for (const [suffix, what, damageIt] of INDEX_DAMAGE) {
  test(`.${suffix} with ${what} is rebuilt while the log is open`, async () => {
    const { house, log, context, segment, bytesOf, verify } = await filled();
    const before = await house.contents();
    damageIt(bytesOf(suffix));
    assert.equal(await verify(), { kind: "indexes", suffixes: [suffix] });
    assert.ok(await house.settle(segment().rebuildIndexes([suffix], context)));
    assert.is(await verify(), undefined);
    const after = [...(await house.contents())].filter(([name]) => !name.endsWith(".deleted"));
    assert.equal(new Map(after), before);
    assert.ok((await house.read(log, segment().baseOffset + 9)).length > 0);
  });
}

test("a rebuild on a full disk leaves the log as it was", async () => {
  const { house, log, context, segment } = await filled();
  const before = await house.contents();
  house.disk.isFull = true;
  const error = await house.settle(
    segment()
      .rebuildIndexes(["index"], context)
      .catch((thrown) => thrown),
  );
  assert.is(error.kind, "disk full");
  assert.is(log.failure, undefined);
  assert.equal(await house.contents(), before);
});

test("a read error is damage of the segment, not a failure of the log", async () => {
  const { house, log, segment, verify } = await filled();
  house.disk.faults.fail(segment().path, ["read"]);
  assert.is((await verify())?.kind, "unreadable");
  assert.is(log.failure, undefined);
});

test("an unreadable index is rebuilt from the replica's own batches", async () => {
  const { house, context, segment, verify } = await filled();
  const heal = house.disk.faults.fail(segment().path.replace(/log$/, "index"), ["read"]);
  assert.equal(await verify(), { kind: "indexes", suffixes: ["index"] });
  assert.ok(await house.settle(segment().rebuildIndexes(["index"], context)));
  heal();
  assert.is(await verify(), undefined);
});

test("batches that agree on their epoch are not blamed for a wrong checkpoint", async () => {
  const { log, verify } = await filled();
  log.epochs.truncateFromEnd(0);
  log.epochs.assign(7, 0);
  assert.is(await verify(), undefined);
});

test("index entries that recovery omits below the log start offset are no damage", async () => {
  const { log, segment, bytesOf, verify } = await filled();
  log.advanceStart(segment().endOffset - 1);
  bytesOf("txnindex").fill(0);
  assert.is(await verify(), undefined);
});

test("a segment that is removed during its verification is not reported", async () => {
  const { house, log, context, segment } = await filled();
  const verifying = segment().verify({ ...LIMITS, rate: rateOf(100) }, context);
  await house.clock.runUntil(house.clock.monotonic() + 0.5);
  log.removeFirst(log.segments.slice(0, 2));
  assert.is(await house.settle(verifying), undefined);
});

test("verification keeps to its rate", async () => {
  const { house, segment, verify } = await filled();
  const startMs = house.clock.monotonic();
  await verify({ ...LIMITS, rate: rateOf(100) });
  assert.ok(house.clock.monotonic() - startMs >= segment().sizeBytes * 10);
});

test.run();
