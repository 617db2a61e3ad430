// What clients append within one turn of the event loop is written once, answered together, and
// fails together. Whatever else happens to the log in that turn comes before or after it.

import type { Uuid } from "@odradek/base";
import { isLater } from "@odradek/base/async/pending";
import { SimulatedClock } from "@odradek/base/testing/simulated_clock";
import type { BatchOptions } from "@odradek/protocol/records/builder";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { type OwnedDraft, ownedPartitions, type ServiceBench } from "../../testing/owned.ts";
import { ALPHA, BETA, ref, TOPICS } from "../../testing/partition_calls.ts";
import { batchOf, valuesIn } from "../../testing/world.ts";
import { isRefused } from "../../calls/refused.ts";
import type { AppendAnswer, AppendCall, Outcomes } from "../../partitions/service.ts";
import { appendOwn } from "./append.ts";

const test = suite("partitions/writing/write_turn");

const ALWAYS = { batchesMin: 0, batchesBetween: 0 };
const TERMS = { timeoutMs: 1000 };

async function opened(draft: OwnedDraft = {}): Promise<ServiceBench> {
  const owned = ownedPartitions({ gathering: ALWAYS, ...draft });
  await owned.apply({ topics: TOPICS });
  // An empty segment gets its first batch by itself.
  await appended(owned, [call(ALPHA, "0"), call(BETA, "0")]);
  return owned;
}

function call(topicId: Uuid, value: string, options: BatchOptions = {}): AppendCall {
  return { ...ref(topicId), batch: batchOf([value], options).bytes, acks: -1 };
}

const produced = (value: string, baseSequence: number): AppendCall =>
  call(ALPHA, value, { producerId: 7, producerEpoch: 0, baseSequence });

/** Answers each call as a request of its own, all in one turn. */
async function appended(owned: ServiceBench, calls: readonly AppendCall[]) {
  const answers = calls.map((one) => owned.service.append([one], TERMS));
  return shown((await owned.world.settle(Promise.all(answers))).flat());
}

/** Returns the offset or the error of each outcome. */
function shown(outcomes: Outcomes<AppendAnswer>): (number | string)[] {
  return outcomes.map((one) => (isRefused(one) ? one.refused : one.baseOffset));
}

/** Counts what was written to a log's first file since it was synced last. */
function writesTo(owned: ServiceBench, topic: string): number {
  const node = owned.world.disk.find(`/data/${topic}-0/${"0".repeat(20)}.log`);
  return node?.kind === "file" ? node.unsynced.length : 0;
}

test("WriteTurn writes once to each partition, and then answers", async () => {
  const owned = await opened();
  const calls = [call(ALPHA, "a"), call(BETA, "b"), call(ALPHA, "c"), call(ALPHA, "d")];
  const before = [writesTo(owned, "alpha"), writesTo(owned, "beta")] as const;
  const answers = calls.map((one) => owned.service.append([one], TERMS));
  // The buffer of a request is used again.
  for (const { batch } of calls) batch.fill(0xff);
  const { log } = owned.find(ALPHA);
  assert.is(log.endOffset, 1);
  assert.equal(shown((await owned.world.settle(Promise.all(answers))).flat()), [1, 1, 2, 3]);
  assert.is(writesTo(owned, "alpha"), before[0] + 1);
  assert.is(writesTo(owned, "beta"), before[1] + 1);
  assert.equal(await valuesIn(owned.world, log), ["0", "a", "c", "d"]);
});

test("WriteTurn fails all appends of a write that fails, and only those", async () => {
  const owned = await opened();
  const calls = [produced("a", 0), produced("b", 1), call(ALPHA, "c")];
  const answers = calls.map((one) => owned.service.append([one], TERMS));
  owned.world.disk.isFull = true;
  const failed = shown((await owned.world.settle(Promise.all(answers))).flat());
  assert.equal(failed, ["KAFKA_STORAGE_ERROR", "KAFKA_STORAGE_ERROR", "KAFKA_STORAGE_ERROR"]);
  assert.is(owned.find(ALPHA).highWatermark, 1);
  owned.world.disk.isFull = false;
  assert.equal(await appended(owned, [produced("a", 0), produced("b", 1)]), [1, 2]);
});

test("WriteTurn answers a repeated batch as the one that is only gathered", async () => {
  const owned = await opened();
  const calls = [produced("a", 0), produced("b", 1), produced("a", 0), produced("c", 2)];
  assert.equal(await appended(owned, calls), [1, 2, 1, 3]);
  assert.equal(await appended(owned, [produced("b", 1)]), [2]);
  assert.equal(await valuesIn(owned.world, owned.find(ALPHA).log), ["0", "a", "b", "c"]);
});

test("WriteTurn refuses a sequence that does not follow what is gathered", async () => {
  const owned = await opened();
  const calls = [produced("a", 0), produced("c", 2), produced("b", 1)];
  assert.equal(await appended(owned, calls), [1, "OUT_OF_ORDER_SEQUENCE_NUMBER", 2]);
});

test("WriteTurn begins a new segment in the midst of a turn", async () => {
  const owned = await opened({ config: { "log.segment.bytes": "1048576" } });
  const value = "x".repeat(30_000);
  const calls = Array.from({ length: 80 }, (_, sequence) => produced(value, sequence));
  assert.equal(
    await appended(owned, calls),
    calls.map((_, i) => i + 1),
  );
  const { log } = owned.find(ALPHA);
  assert.is(log.segments.length, 3);
  assert.ok(log.segments.slice(0, -1).every(({ sizeBytes }) => sizeBytes > 1_000_000));
  assert.equal(await valuesIn(owned.world, log), ["0", ...calls.map(() => value)]);
});

test("WriteTurn writes before a coordinator of this broker does", async () => {
  const owned = await opened();
  const partition = owned.find(ALPHA);
  const answer = owned.service.append([call(ALPHA, "a")], TERMS);
  await appendOwn(partition, batchOf(["own"]), { leaderEpoch: partition.leaderEpoch });
  assert.equal(shown(await owned.world.settle(answer)), [1]);
  assert.equal(await valuesIn(owned.world, partition.log), ["0", "a", "own"]);
});

test("WriteTurn writes in the epoch in which it gathered", async () => {
  const owned = await opened();
  const answer = owned.service.append([{ ...call(ALPHA, "a"), acks: 1 }], TERMS);
  const next = { name: "alpha", id: ALPHA, partitions: [{ leaderEpoch: 5 }] };
  await owned.apply({ topics: [next, ...TOPICS.slice(1)] });
  assert.equal(shown(await owned.world.settle(answer)), [1]);
  await appended(owned, [call(ALPHA, "b")]);
  const { log } = owned.find(ALPHA);
  assert.equal(log.endOffsetForEpoch(0), { epoch: 0, endOffset: 2 });
  assert.equal(log.endOffsetForEpoch(5), { epoch: 5, endOffset: 3 });
});

test("WriteTurn writes what is gathered before a log is closed", async () => {
  const owned = await opened();
  const answer = owned.service.append([{ ...call(ALPHA, "a"), acks: 1 }], TERMS);
  const { log } = owned.find(ALPHA);
  await owned.world.settle(owned.partitions.close());
  assert.equal(shown(await owned.world.settle(answer)), [1]);
  assert.is(log.endOffset, 2);
});

test("WriteTurn gathers only while turns bring many batches", async () => {
  const owned = await opened({ gathering: { batchesMin: 3, batchesBetween: 4 } });
  const { world, service } = owned;
  assert.instance(world.clock, SimulatedClock);
  /** Tells which of so many appends in a turn are answered at once. */
  const atOnce = async (count: number): Promise<boolean[]> => {
    const answers = Array.from({ length: count }, () => service.append([call(ALPHA, "a")], TERMS));
    await world.settle(Promise.all(answers));
    await world.clock.runUntil(world.clock.monotonic() + 1);
    return answers.map((answer) => !isLater(answer));
  };
  assert.equal(await atOnce(3), [true, true, true]);
  assert.equal(await atOnce(4), [false, false, false, false]);
  assert.equal(await atOnce(1), [false]);
  assert.equal(await atOnce(1), [true]);
});

test("WriteTurn stops gathering if each batch of a turn is for another partition", async () => {
  const { world, service } = await opened({ gathering: { batchesMin: 2, batchesBetween: 2 } });
  const isAtOnce: boolean[] = [];
  for (let turn = 0; turn < 3; turn++) {
    await world.clock.runUntil(world.clock.monotonic() + 1);
    const answer = service.append([call(ALPHA, "a"), call(BETA, "b")], TERMS);
    isAtOnce.push(!isLater(answer));
    await world.settle(answer);
  }
  assert.equal(isAtOnce, [false, true, false]);
});

test.run();
