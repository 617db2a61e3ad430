// A queue whose jobs cannot be counted, in the metrics and in `odradek queues`.
// Runs in test:full.

import { connect, unwrap } from "@odradek/client";
import { type MeasuredQueues, queueFamilies } from "@odradek/node/metrics/families/share/queues";
import { readQueue } from "@odradek/operations/queues/status";
import { startBroker, type TestBroker } from "@odradek/testing";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { removeFolder, temporaryFolder } from "../../harness/folders.ts";
import { prepareFolder, runBlocks } from "../../harness/page_session.ts";

const test = suite("an unreadable queue");

const GROUP = "mailers";

async function startWithQueue(): Promise<TestBroker> {
  const broker = await startBroker({ topics: ["mails"] });
  await using kafka = connect(broker.address);
  await kafka.producer().send({ topic: "mails", value: "job" });
  const start = { topic: "mails", partition: 0, offset: 0 };
  unwrap((await kafka.admin.alterShareGroupOffsets(GROUP, [start])).get(start));
  return broker;
}

function gaugeOf(measured: MeasuredQueues) {
  return queueFamilies(measured).find(({ name }) => name === "odradek_queue_unreadable")?.samples;
}

test("the gauge is 1 if a leader returns no offsets, or if there is no measurement", async () => {
  await using broker = await startWithQueue();
  await using kafka = connect(broker.address);
  const sample = (value: number) => [{ labels: { queue: GROUP }, value }];
  assert.equal(gaugeOf(new Map([[GROUP, await readQueue(kafka, GROUP)]])), sample(0));
  broker.refuse("ListOffsets", "LEADER_NOT_AVAILABLE", 1000);
  const status = await readQueue(kafka, GROUP);
  assert.equal([status.waiting, status.finished, status.dead], [null, null, 0]);
  assert.match(status.problems.join(), /waiting jobs of queue mailers: .*mails-0/);
  assert.equal(gaugeOf(new Map([[GROUP, status]])), sample(1));
  assert.equal(gaugeOf(new Map([[GROUP, undefined]])), sample(1));
});

test("the command gives up on an unavailable coordinator, and prints other counts", async () => {
  await using broker = await startWithQueue();
  const folder = await temporaryFolder("unreadable-queue");
  try {
    await prepareFolder(folder);
    broker.refuse("DescribeShareGroupOffsets", "COORDINATOR_NOT_AVAILABLE", 1000);
    const environment = { ODRADEK_BOOTSTRAP_SERVER: broker.address };
    const blocks = [{ language: "sh", text: "odradek queues\n" }];
    const { code, output } = await runBlocks(blocks, { folder, replaced: new Map(), environment });
    assert.is(code, 1, output);
    assert.match(output, /mailers +0 +- +- +0 +0 +-\n/);
    assert.match(output, /Cannot read the waiting jobs of queue mailers: .*unavailable for 10 s/);
  } finally {
    await removeFolder(folder);
  }
});

test.run();
