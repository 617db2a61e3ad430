// Rounds of compaction beside changes of their log, on small volumes, and on idle logs.

import { Batch, readBatches } from "@odradek/protocol/records/batch";
import { buildBatch } from "@odradek/protocol/records/builder";
import { readRecords } from "@odradek/protocol/records/record";
import { Reader } from "@odradek/protocol/wire/reader";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import type { PartitionLog } from "../log.ts";
import { TaskCancelled } from "../tasks/log_tasks.ts";
import { SimulatedLog, SMALL_COMPACTION, SMALL_LOG } from "../testing/simulated_log.ts";
import type { CompactContext } from "./compact.ts";
import { CompactionShare } from "./share.ts";

const test = suite("compaction rounds");

const VALUE_BYTES = 10_000;
const CONFIG = { ...SMALL_LOG, compaction: { ...SMALL_COMPACTION, bufferBytes: 4096 } };

/** `layout` has a word per closed segment and a letter per record. Capitals are tombstones. */
async function logOf(layout: string, config = CONFIG) {
  const world = new SimulatedLog();
  await world.format();
  const log = await world.open({ config });
  for (const word of layout.split(" ")) {
    for (const letter of word) {
      const key = Buffer.from(letter.toLowerCase());
      const value = letter === letter.toLowerCase() ? new Uint8Array(VALUE_BYTES) : null;
      const header = { baseOffset: log.endOffset, leaderEpoch: 1 };
      log.append([new Batch(buildBatch([{ key, value }], header))]);
    }
    await world.settle(log.roll());
  }
  const pass = (ms: number) => world.clock.runUntil(world.clock.monotonic() + ms);
  await pass(100);
  const start = (more: Partial<CompactContext> = {}, one = log) =>
    one.compact(one.endOffset, { ...world.taskContext, ...more }).catch((error) => error);
  const letters = async () => {
    const files = [...(await world.contents())].filter(([name]) => /\.log(\.[cs]\w+)?$/.test(name));
    const batches = files.flatMap(([, bytes]) => [...readBatches(bytes)]);
    const records = batches.flatMap((batch) => [...readRecords(batch)]);
    return String.fromCharCode(...records.map((one) => (one.key?.[0] ?? 0) - (one.value ? 0 : 32)));
  };
  return { world, log, pass, start, letters };
}

/** One record per second. */
function throttled() {
  const share = new CompactionShare();
  share.bytesPerSecondMax = VALUE_BYTES;
  return { share };
}

const CHANGES: Record<string, (log: PartitionLog) => Promise<unknown> | undefined> = {
  "a new policy": (log) => log.configure(SMALL_LOG),
  "a minimum lag": (log) =>
    log.configure({ ...CONFIG, compaction: { ...CONFIG.compaction, lagMinMs: 1e9 } }),
  "a deletion": (log) => log.abandon(),
  "a shutdown": (log) => log.close(),
  "a truncation": (log) => log.truncateTo(5),
};

for (const [name, change] of Object.entries(CHANGES)) {
  test(`${name} ends a round, which keeps only its finished groups`, async () => {
    const { world, log, pass, start, letters } = await logOf("ab ac ad");
    const round = start(throttled());
    await pass(11_000);
    await world.settle(Promise.resolve(change(log)));
    assert.ok(log.tasks.isIdle);
    assert.instance(await round, TaskCancelled);
    await pass(60_000);
    assert.is(await letters(), name === "a truncation" ? "baca" : "bacad");
    assert.is(log.compactedTo, 2);
  });
}

test("an unrelated setting does not cancel a round", async () => {
  const { world, log, pass, start } = await logOf("ab ac");
  const round = start(throttled());
  await pass(1000);
  assert.is(log.configure({ ...CONFIG, flushMs: 1 }), undefined);
  assert.is(await world.settle(round), true);
});

test("a crash after a reverted policy does not end the log at a gap", async () => {
  const { world, log, start } = await logOf("ba ca da");
  let compactedTo: number | undefined;
  await world.settle(start({ checkpoint: async () => void (compactedTo = log.compactedTo) }));
  world.crash();
  assert.is((await world.open({ config: SMALL_LOG, compactedTo })).endOffset, 6);
});

test("a round needs space for one group, and releases its claims", async () => {
  const { world, start, letters } = await logOf("ab ac ad ae af ag");
  world.disk.faults.limit("/data", world.disk.faults.usedBytes("/data") + 2.5 * VALUE_BYTES);
  const volume = { reserveBytes: 0, claimedKib: new Int32Array(1) };
  assert.is(await world.settle(start({ volume })), true);
  assert.equal([await letters(), volume.claimedKib[0]], ["bcdefag", 0]);
});

test("a group that does not fit is skipped, and keeps the tombstones of its keys", async () => {
  const { world, pass, start, letters } = await logOf("abcde Axx xx");
  const lift = world.disk.faults.limit(
    "/data",
    world.disk.faults.usedBytes("/data") + 2.5 * VALUE_BYTES,
  );
  for (let round = 0; round < 2; round++) {
    assert.is((await world.settle(start())).kind, "disk full");
    assert.is(await letters(), "abcdeAx");
    await pass(5000);
  }
  lift();
  assert.is(await world.settle(start()), true);
  assert.is(await letters(), "bcdeAx");
});

test("rounds get past a group that does not fit, even if its keys fill the map", async () => {
  const compaction = { ...CONFIG.compaction, mapBytesMax: 96 };
  const { world, log, pass, start, letters } = await logOf("aabcde Bxx xx", {
    ...CONFIG,
    compaction,
  });
  const { faults } = world.disk;
  const lift = faults.limit("/data", faults.usedBytes("/data") + 2.5 * VALUE_BYTES);
  const rounds = async () => {
    for (let round = 0; round < 4; round++) await world.settle(start()).then(() => pass(5000));
  };
  await rounds();
  assert.equal([await letters(), log.compactedTo], ["aabcdeBx", 0]);
  lift();
  await rounds();
  assert.is(await letters(), "acdex");
});

test("an unfinished swap stays unfinished if its cleanup is interrupted", async () => {
  const { world } = await logOf("ab");
  const [index, cleaned] = [`${"0".repeat(20)}.index`, `${"0".repeat(20)}.log.cleaned`];
  const before = (await world.contents()).get(index);
  for (const name of [`${index}.swap`, cleaned]) await world.put(name, new Uint8Array(0));
  world.crash();
  const heal = world.disk.faults.fail(`${world.directory}/${index}.swap`);
  assert.instance(await world.open({ wasClean: true }).catch((error) => error), Error);
  heal();
  assert.ok((await world.contents()).has(cleaned));
  await world.open({ wasClean: true });
  assert.equal((await world.contents()).get(index), before);
});

test("rounds make progress without any memory for keys", async () => {
  const compaction = { ...CONFIG.compaction, mapBytesMax: 0 };
  const { world, start, letters } = await logOf("aa aa", { ...CONFIG, compaction });
  for (let round = 0; round < 4; round++) await world.settle(start());
  assert.is(await letters(), "a");
});

for (const isRestarted of [false, true]) {
  test(`the tombstones of an idle log expire (restarted: ${isRestarted})`, async () => {
    const { world, log: first, pass, start, letters } = await logOf("xy ab Ac");
    await world.settle(start());
    if (isRestarted) world.crash();
    const { compactedTo } = first;
    const log = isRestarted ? await world.open({ config: CONFIG, compactedTo }) : first;
    const [unchanged] = log.segments;
    assert.equal([await world.settle(start({}, log)), await letters()], [false, "xybAc"]);
    await pass(1100);
    assert.equal([await world.settle(start({}, log)), await letters()], [true, "xybc"]);
    assert.ok(log.segments[0] === unchanged);
    await pass(86_400_000);
    assert.is(await world.settle(start({}, log)), false);
  });
}

for (const [before, after] of [
  [0, 1e10],
  [1e10, -1e10],
] as const) {
  test(`tombstones expire by the elapsed time if the clock steps by ${after} ms`, async () => {
    const { world, pass, start, letters } = await logOf("xy ab Ac");
    world.clock.jump(before);
    await world.settle(start());
    world.clock.jump(after);
    await world.settle(start());
    assert.is(await letters(), "xybAc");
    await pass(1100);
    await world.settle(start());
    assert.is(await letters(), "xybc");
  });
}

test("timestamps above 2^53 stay exact, in records and in the time index", async () => {
  const { world, log, start } = await logOf("x");
  const records = ["a", "a", "B", "c"].map((letter, i) => {
    const value = letter === "B" ? null : new Uint8Array(VALUE_BYTES);
    return { key: Buffer.from(letter), value, timestamp: i };
  });
  const batch = new Batch(buildBatch(records, { baseOffset: log.endOffset, leaderEpoch: 1 }));
  const [header, max] = [new DataView(batch.bytes.buffer, batch.bytes.byteOffset), 2n ** 63n - 1n];
  header.setBigInt64(27, max - 3n);
  header.setBigInt64(35, max);
  batch.updateCrc();
  log.append([batch]);
  await world.settle(log.roll());
  assert.is(await world.settle(start()), true);
  const logs = [...(await world.contents())].filter(([name]) => name.endsWith(".log"));
  const batches = logs.flatMap(([, bytes]) => [...readBatches(bytes)]);
  const cleaned = batches.find(({ recordCount }) => recordCount === 3) as Batch;
  const timestamps: bigint[] = [];
  for (const reader = new Reader(cleaned.payload); reader.remaining > 0;) {
    const size = reader.varint();
    const body = new Reader(reader.bytes, reader.position + 1);
    timestamps.push(cleaned.exactBaseTimestamp + body.varlong());
    reader.skip(size);
  }
  assert.equal(timestamps, [max - 2n, max - 1n, max]);
  assert.is(cleaned.maxTimestamp, 2 ** 63);
  const indexes = [...(await world.contents())].filter(([name]) => name.endsWith(".timeindex"));
  assert.ok(indexes.some(([, bytes]) => bytes.toHex().includes("7fffffffffffffff")));
});

test.run();
