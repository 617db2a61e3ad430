// Reports as callers get them: in pieces, with failures at their place, and not for ever.

import { sleep } from "@odradek/base";
import { SimulatedClock } from "@odradek/base/testing/simulated_clock";
import { errorName } from "@odradek/protocol/errors";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { type ReportPart, textFile } from "./report_file.ts";
import { Reports } from "./reports.ts";

const test = suite("reports");

const LOG = { section: "log", partition: "", windowMs: 0 };

function bench(open: () => AsyncIterable<ReportPart>) {
  const clock = new SimulatedClock();
  const reports = new Reports({ clock, open });
  const ask = async (reportId = 0, isEnd = false) =>
    await clock.runFor(reports.tell({ ...LOG, reportId, isEnd }), 10_000);
  return { clock, ask };
}

test("a large file comes in pieces, with the small ones around it", async () => {
  const large = "0123456789".repeat(100_000);
  const { ask } = bench(async function* () {
    yield textFile("a", "first");
    yield textFile("empty", "");
    yield textFile("b", large);
  });
  const texts = new Map<string, string>();
  let answers = 0;
  for (let id = 0, isComplete: boolean | undefined = false; !isComplete; answers++) {
    const answer = await ask(id);
    for (const { name, content } of answer.parts) {
      texts.set(name, (texts.get(name) ?? "") + Buffer.from(content).toString());
    }
    assert.ok(answer.parts.reduce((sum, { content }) => sum + content.length, 0) <= 512 << 10);
    ({ reportId: id = 0, isComplete } = answer);
  }
  assert.equal(
    [...texts],
    [
      ["a", "first"],
      ["empty", ""],
      ["b", large],
    ],
  );
  assert.is(answers, 2);
});

test("a failure is told after what came before it", async () => {
  const { ask } = bench(async function* () {
    yield textFile("a", "first");
    throw new Error("the disk is gone");
  });
  const first = await ask();
  assert.equal(
    first.parts.map(({ name }) => name),
    ["a"],
  );
  const { errorMessage } = await ask(first.reportId);
  assert.is(errorMessage, "the disk is gone");
});

test("callers hear that the node is at work, and a report that no client reads ends", async () => {
  let hasEnded = false;
  const { clock, ask } = bench(async function* () {
    try {
      await new Promise((resolve) => clock.schedule(7000, () => resolve(undefined)));
      yield textFile("a", "late");
      yield textFile("b", "x".repeat(1 << 20));
    } finally {
      hasEnded = true;
    }
  });
  const first = await ask();
  assert.equal([first.parts, first.isComplete], [[], false]);
  await clock.runUntil(7000);
  assert.equal((await ask(first.reportId)).parts[0]?.name, "a");
  await clock.runUntil(clock.monotonic() + 31_000);
  assert.ok(hasEnded);
  const { errorCode = 0 } = await ask(first.reportId);
  assert.is(errorName(errorCode), "INVALID_REQUEST");
});

test("there are only so many reports at a time", async () => {
  const { ask } = bench(async function* () {
    yield textFile("a", "x".repeat(1 << 20));
  });
  const first = await ask();
  for (let i = 1; i < 16; i++) await ask();
  const { errorCode = 0, errorMessage } = await ask();
  assert.is(errorName(errorCode), "THROTTLING_QUOTA_EXCEEDED");
  assert.match(errorMessage ?? "", /try again/);
  await ask(first.reportId, true);
  assert.is((await ask()).parts.length, 1, "a caller that wants no more makes room");
});

test("a report cannot be continued or ended under the name of another resource", async () => {
  const clock = new SimulatedClock();
  const open = async function* (): AsyncGenerator<ReportPart> {
    yield textFile("a", "x".repeat(1 << 20));
  };
  const reports = new Reports({ clock, open });
  const request = { ...LOG, section: "partition", partition: "a-0", reportId: 0, isEnd: false };
  const send = (more: object) => clock.runFor(reports.tell({ ...request, ...more }), 10_000);
  const { reportId } = await send({});
  assert.equal((await send({ reportId, partition: "b-0" })).parts, []);
  await send({ reportId, section: "log", isEnd: true });
  assert.is((await send({ reportId })).parts.length, 1);
});

test("a heap report outlasts the pause of the reactor that relays its requests", async () => {
  const clock = new SimulatedClock();
  const open = async function* () {
    await sleep(clock, 60_000);
    yield textFile("reactor-0", "snapshot");
  };
  const reports = new Reports({ clock, open });
  const request = { ...LOG, section: "heap", isEnd: false };
  const { reportId = 0 } = await clock.runFor(reports.tell({ ...request, reportId: 0 }), 10_000);
  await clock.runUntil(clock.monotonic() + 60_000);
  const { parts } = await clock.runFor(reports.tell({ ...request, reportId }), 10_000);
  assert.is(parts[0]?.name, "reactor-0");
});

test.run();
