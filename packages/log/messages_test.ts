// Logs from before Kafka 0.11: messages of formats 0 and 1, alone or with record batches behind
// them, are opened, found, cut and compacted as Kafka does it.

import { readBatches } from "@odradek/protocol/records/batch";
import { readRecords } from "@odradek/protocol/records/record";
import { buildMessages, type MessageOptions } from "@odradek/protocol/testing/messages";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import type { LogConfig, PartitionLog } from "./log.ts";
import { textBatch, textsIn } from "./testing/batches.ts";
import { SimulatedLog, SMALL_COMPACTION, SMALL_LOG } from "./testing/simulated_log.ts";
import { findByTimestamp, findLargestTimestamp } from "./timestamps.ts";

const test = suite("messages of older formats");

const LOG = "00000000000000000000.log";
const COUNT = 40;
const WRAPPED = 4;
const text = (value: string): Uint8Array => new TextEncoder().encode(value);
const offsets = Array.from({ length: COUNT }, (_, i) => i);

/** A record a second, of five keys; `WRAPPED` of them in each message that is compressed. */
function messages(options: MessageOptions): Uint8Array {
  const step = options.codec === undefined ? COUNT : WRAPPED;
  const sets: Uint8Array[] = [];
  for (let baseOffset = 0; baseOffset < COUNT; baseOffset += step) {
    const drafts = offsets.slice(baseOffset, baseOffset + step).map((offset) => ({
      key: text(`k${offset % 5}`),
      value: offset === COUNT - 1 ? null : text(`${offset}`),
      timestamp: offset * 1000,
    }));
    sets.push(buildMessages(drafts, { ...options, baseOffset }));
  }
  return Buffer.concat(sets);
}

interface Found {
  readonly world: SimulatedLog;
  readonly notes: string[];
  open(config?: Partial<LogConfig>): Promise<PartitionLog>;
}

/** As a broker from then has left it, or one that was killed. */
async function found(bytes: Uint8Array, { wasClean = true } = {}): Promise<Found> {
  const world = new SimulatedLog();
  await world.format();
  await world.settle(world.files.makeDirectory(world.directory));
  await world.put(LOG, bytes);
  const notes: string[] = [];
  return {
    world,
    notes,
    open: (config = {}) => {
      const request = { wasClean, config: { ...SMALL_LOG, ...config } };
      return world.open(request, (line) => void notes.push(line));
    },
  };
}

const FORMATS: readonly MessageOptions[] = [
  { magic: 0 },
  { magic: 0, codec: 1 },
  { magic: 1 },
  { magic: 1, codec: 2 },
  { magic: 1, codec: 3, logAppendTime: 7_000_000 },
];

for (const options of FORMATS) {
  const name = `format ${options.magic}, codec ${options.codec ?? 0}`;

  test(`a log is opened with all that it has, and left as it is (${name})`, async () => {
    for (const wasClean of [true, false]) {
      const bytes = messages(options);
      const { world, open, notes } = await found(bytes, { wasClean });
      const log = await open();
      assert.equal([log.logStartOffset, log.endOffset], [0, COUNT]);
      assert.ok(notes.every((line) => !line.includes("cut off")), notes.join());
      for (const offset of offsets) {
        const slice = await world.read(log, offset);
        const [first] = [...readBatches(slice)];
        assert.ok((first?.baseOffset ?? COUNT) <= offset && (first?.lastOffset ?? 0) >= offset);
        assert.equal(slice, new Uint8Array(bytes.subarray(bytes.length - slice.length)));
      }
      assert.equal((await world.contents()).get(LOG), new Uint8Array(bytes));
      const again = await reopened(world, log);
      assert.equal(textsIn(await world.read(again, 0)).map(([offset]) => offset), offsets);
    }
  });

  test(`an end that is torn goes, whole messages stay (${name})`, async () => {
    const { open } = await found(messages(options).subarray(0, -3), { wasClean: false });
    const log = await open();
    assert.is(log.endOffset, COUNT - (options.codec === undefined ? 1 : WRAPPED));
  });
}

async function reopened(world: SimulatedLog, log: PartitionLog): Promise<PartitionLog> {
  await world.settle(log.close());
  return await world.open({ wasClean: true });
}

test("a look-up by time finds the record in what wraps it", async () => {
  for (const codec of [0, 1]) {
    const { world, open } = await found(messages({ magic: 1, ...codec > 0 && { codec } }));
    const log = await open();
    for (const offset of offsets) {
      const result = await world.settle(findByTimestamp(log, offset * 1000 - 1));
      assert.equal(result, { timestamp: offset * 1000, offset, leaderEpoch: -1 });
    }
    const largest = await world.settle(findLargestTimestamp(log));
    assert.equal(largest, { timestamp: (COUNT - 1) * 1000, offset: COUNT - 1, leaderEpoch: -1 });
  }
});

test("a look-up by time finds nothing in format 0, and the broker's time for all", async () => {
  const old = await found(messages({ magic: 0, codec: 1 }));
  const log = await old.open();
  assert.is(await old.world.settle(findByTimestamp(log, 0)), undefined);
  assert.is(await old.world.settle(findLargestTimestamp(log)), undefined);
  const stamped = await found(messages({ magic: 1, codec: 1, logAppendTime: 50 }));
  const result = await stamped.world.settle(findByTimestamp(await stamped.open(), 1));
  assert.equal(result, { timestamp: 50, offset: 0, leaderEpoch: -1 });
});

test("a log goes on with record batches behind messages", async () => {
  const { world, open } = await found(messages({ magic: 1, codec: 1 }));
  const log = await open({ segmentBytes: 100_000 });
  await world.append(log, [textBatch(["new", "newer"], { baseOffset: COUNT, timestamp: 99_000 })]);
  for (const wasClean of [true, false]) {
    if (wasClean) await world.settle(log.close());
    else world.crash();
    const again = await world.open({ wasClean });
    assert.equal(textsIn(await world.read(again, 0)).at(-1), [COUNT + 1, "newer"]);
    const result = await world.settle(findByTimestamp(again, 60_000));
    assert.equal(result, { timestamp: 99_000, offset: COUNT, leaderEpoch: 0 });
  }
});

test("PartitionLog.truncateTo cuts before the message that wraps the new end", async () => {
  const { world, open } = await found(messages({ magic: 1, codec: 1 }));
  const log = await open();
  await world.settle(log.truncateTo(2 * WRAPPED + 1));
  assert.is(log.endOffset, 2 * WRAPPED);
  assert.equal(textsIn(await world.read(log, 0)).length, 2 * WRAPPED);
});

test("compaction writes what it keeps as record batches", async () => {
  for (const options of FORMATS) {
    const { world, open } = await found(messages(options));
    const log = await open({ compaction: SMALL_COMPACTION });
    await world.settle(log.roll());
    assert.ok(await world.settle(log.compact(COUNT, world.taskContext)));
    const batches = [...readBatches(await world.read(log, 0))];
    assert.ok(batches.every((batch) => batch.magic === 2 && batch.isCrcValid()));
    assert.ok(batches.every(({ codec }) => codec === (options.codec ?? 0)));
    const kept = batches.flatMap((batch) => [...readRecords(batch)]);
    assert.equal(kept.map(({ offset }) => offset), offsets.slice(-5));
    const { logAppendTime, magic } = options;
    const timeOf = (offset: number) => magic === 0 ? -1 : logAppendTime ?? offset * 1000;
    assert.ok(kept.every(({ offset, timestamp }) => timestamp === timeOf(offset)));
    // The last record has no value: from now on it is known when it may go.
    const horizon = world.clock.now() + SMALL_COMPACTION.deleteRetentionMs;
    assert.ok(Math.abs((batches.at(-1)?.deleteHorizonMs ?? 0) - horizon) < 1000);
  }
});

test.run();
