// What is written down of a log that is closed: the same that a survey finds, as long as nobody has
// changed what the survey would look at.

import { randomUuid, seededRandom } from "@odradek/base";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { readClosedLogs, writeClosedLogs } from "../directories/closed_logs.ts";
import type { PartitionLog } from "../log.ts";
import { inlineJobs } from "@odradek/base/inline_jobs";
import { markerBatch, textBatch } from "../testing/batches.ts";
import { SimulatedLog, SMALL_LOG } from "../testing/simulated_log.ts";
import { closedLog, closedLogLine, untouchedLog } from "./closed_log.ts";
import { surveyDirectory } from "./open.ts";
import type { Survey } from "./survey.ts";

const test = suite("closedLog");

const TOPIC_ID = randomUuid(seededRandom(1));
const TEXT = "a text of some length ".repeat(6);

async function append(world: SimulatedLog, log: PartitionLog, count: number): Promise<void> {
  for (let i = 0; i < count; i++) {
    const baseOffset = log.endOffset;
    const own = { baseOffset, leaderEpoch: Math.floor(baseOffset / 10), timestamp: 1000 + i };
    const producer = { producerId: 7, producerEpoch: 0, baseSequence: baseOffset };
    await world.append(log, [textBatch([TEXT], i % 3 === 0 ? own : { ...own, ...producer })]);
  }
}

/** An aborted transaction in a segment that is not the last. */
async function abort(world: SimulatedLog, log: PartitionLog): Promise<void> {
  const producer = { producerId: 1, producerEpoch: 0 };
  const data = { ...producer, baseSequence: 0, isTransactional: true };
  await world.append(log, [textBatch([TEXT], { baseOffset: log.endOffset, ...data })]);
  const marker = { baseOffset: log.endOffset, ...producer, isCommit: false };
  await world.append(log, [markerBatch(marker)]);
  await append(world, log, 20);
}

const LOGS: [what: string, fill: (world: SimulatedLog, log: PartitionLog) => Promise<void>][] = [
  ["nothing", () => Promise.resolve()],
  ["one batch", (world, log) => append(world, log, 1)],
  ["several segments", (world, log) => append(world, log, 70)],
  ["an aborted transaction", abort],
  ["an end that was cut off", async (world, log) => {
    await append(world, log, 9);
    await world.settle(log.truncateTo(4));
  }],
  ["an epoch in which nothing was written", async (world, log) => {
    await append(world, log, 3);
    log.assignEpoch(9, 3);
  }],
  ["a segment that has just begun", async (world, log) => {
    await append(world, log, 3);
    await world.settle(log.roll());
  }],
];

/** As it matters: what only the segment that is written to must know is not asked of the others. */
function essence({ segments, producers, ...rest }: Omit<Survey, "topicId">): unknown {
  const others = segments.slice(0, -1).map(({ firstTimestamp: _, bytesSinceEntry: __, ...own }) =>
    own
  );
  const ids = producers.map(({ batches, ...own }) => ({ ...own, last: batches.at(-1) }));
  return JSON.parse(JSON.stringify({ ...rest, others, last: segments.at(-1), ids }));
}

async function surveyed(world: SimulatedLog): Promise<Survey> {
  const { directory, files, clock } = world;
  const request = { wasClean: true, recoveryPoint: 0, logStartOffset: 0, config: SMALL_LOG };
  const context = { files, clock, jobs: inlineJobs(files) };
  const survey = await world.settle(surveyDirectory({ directory, ...request }, context));
  assert.is.not(survey, undefined);
  return survey as Survey;
}

for (const [what, fill] of LOGS) {
  test(`close of a log with ${what} tells what a survey finds, also a second time`, async () => {
    const world = new SimulatedLog();
    await world.format();
    for (const isAgain of [false, true]) {
      const log = await world.open({ wasClean: isAgain, isAsClosed: isAgain });
      if (!isAgain) await fill(world, log);
      const told = await world.settle(log.close());
      assert.is.not(told, undefined);
      const { topicId: _, ...found } = await surveyed(world);
      assert.equal(essence(told as Survey), essence(found));
    }
  });
}

test("closedLog of a log that has no file of leader epochs is good", async () => {
  const world = new SimulatedLog();
  await world.format();
  const log = await world.open();
  const survey = { ...await world.settle(log.close()) as Survey, topicId: TOPIC_ID };
  await world.remove("leader-epoch-checkpoint");
  const line = closedLogLine(world.files, world.directory, survey);
  const logs = new Map([["t-0", line.slice("t-0 ".length)]]);
  assert.is.not(closedLog(world.files, world.directory, logs), undefined);
});

test("close of a log that nobody has written to since the last writes nothing", async () => {
  const world = new SimulatedLog();
  await world.format();
  const first = await world.open();
  await append(world, first, 4);
  await world.settle(first.close());
  for (const count of [0, 1]) {
    const namesMs = world.files.modifiedMs(world.directory);
    await world.clock.runUntil(world.clock.monotonic() + 1000);
    const log = await world.open({ wasClean: true, isAsClosed: true });
    log.assignEpoch(5, log.endOffset);
    await append(world, log, count);
    await world.settle(log.close());
    assert.is(world.files.modifiedMs(world.directory) === namesMs, count === 0);
    const { endOffset, producers } = await surveyed(world);
    assert.equal([endOffset, producers.length], [4 + count, 1]);
  }
});

test("close of a log whose removed segments are there still tells nothing", async () => {
  const world = new SimulatedLog();
  await world.format();
  const log = await world.open();
  await append(world, log, 70);
  log.removeFirst(log.segments.slice(0, 1));
  assert.is(await world.settle(log.close()), undefined);
});

const LOG = "00000000000000000000.log";
const CHANGES: [what: string, change: (world: SimulatedLog) => Promise<void>, isGood: boolean][] = [
  ["nothing", () => Promise.resolve(), true],
  ["the last segment", (world) => world.put(LOG, new Uint8Array(10)), false],
  ["an index", (world) => world.put(LOG.replace("log", "index"), new Uint8Array(8)), false],
  ["the leader epochs", (world) => world.put("leader-epoch-checkpoint", new Uint8Array(3)), false],
  ["another file", (world) => world.put("00000000000000000099.log", new Uint8Array(9)), false],
  ["a file that is gone", (world) => world.remove(LOG), false],
];

for (const [what, change, isGood] of CHANGES) {
  test(`closedLog after a change of ${what} ${isGood ? "is" : "is not"} good`, async () => {
    const world = new SimulatedLog();
    await world.format();
    const log = await world.open();
    await append(world, log, 4);
    const told = await world.settle(log.close());
    const survey = { ...told as Survey, topicId: TOPIC_ID };
    const line = closedLogLine(world.files, world.directory, survey);
    await world.clock.runUntil(world.clock.monotonic() + 1000);
    await change(world);
    const logs = new Map([["t-0", line.slice("t-0 ".length)]]);
    const found = closedLog(world.files, world.directory, logs);
    assert.equal(found, isGood ? JSON.parse(JSON.stringify(survey)) : undefined);
  });
}

test("closedLogLine of a log with very many segments is empty", async () => {
  const world = new SimulatedLog();
  await world.format();
  const log = await world.open();
  await append(world, log, 500);
  const told = await world.settle(log.close()) as Survey;
  assert.is(closedLogLine(world.files, world.directory, { ...told, topicId: TOPIC_ID }), "");
});

test("closedLogLine keeps the number of aborted transactions", async () => {
  const world = new SimulatedLog();
  await world.format();
  const log = await world.open();
  await abort(world, log);
  const survey = { ...await world.settle(log.close()) as Survey, topicId: TOPIC_ID };
  const { files, directory } = world;
  const lines = closedLogLine(files, directory, survey);
  await world.settle(writeClosedLogs(files, "/data", { brokerEpoch: 1, lines }));
  const last = { brokerEpoch: 1, wasClean: true };
  const logs = await world.settle(readClosedLogs(files, "/data", last));
  assert.is(closedLog(files, directory, logs)?.segments[0]?.abortedCount, 1);
});

const SEGMENT = "00000000000000000000.log";

for (const name of [undefined, SEGMENT, SEGMENT.replace("0.", "3."), ".odradek_emptying_9"]) {
  test(`untouchedLog detects ${name ?? "no change"} with unchanged file times`, async () => {
    const world = new SimulatedLog();
    await world.format();
    const log = await world.open();
    await append(world, log, 3);
    const survey = { ...await world.settle(log.close()) as Survey, topicId: TOPIC_ID };
    const { files, directory } = world;
    files.modifiedMs = () => 1;
    const lines = closedLogLine(files, directory, survey);
    await world.settle(writeClosedLogs(files, "/data", { brokerEpoch: 1, lines }));
    const crashed = { brokerEpoch: -1, wasClean: false };
    const logs = await world.settle(readClosedLogs(files, "/data", crashed));
    if (name) await world.settle(files.writeWhole(`${directory}/${name}`, new Uint8Array(9)));
    assert.ok(closedLog(files, directory, logs));
    const found = await world.settle(untouchedLog(files, directory, logs));
    assert.is(found?.endOffset, name ? undefined : 3);
  });
}

test.run();
