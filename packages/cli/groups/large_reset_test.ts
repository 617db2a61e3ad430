// Offset resets of many partitions.

import { reason } from "@odradek/base";
import { FakeCluster } from "@odradek/client/testing/fake_cluster";
import { writeGroupOffsets } from "@odradek/operations/groups/kinds";
import { planGroupReset } from "@odradek/operations/groups/reset";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { printJson } from "../json_output.ts";
import { MemoryTerminal } from "../testing/memory_terminal.ts";
import { printTable } from "./table.ts";

const test = suite("large reset");

const GROUP = { groupId: "g", type: "consumer" };
const OFFSETS = Array.from({ length: 150 }, (_, i) => {
  return { topic: `t${i}`, partition: 0, offset: 0 };
});

function clusterWithTopics(): FakeCluster {
  const fake = new FakeCluster();
  for (const { topic } of OFFSETS) fake.addTopic(topic, 1);
  return fake;
}

test("metadata is not requested for each topic, whether they exist or not", async () => {
  for (const fake of [clusterWithTopics(), new FakeCluster()]) {
    const plan = planGroupReset(fake.cluster(), GROUP, { offsets: OFFSETS });
    const result = await fake.clock.runFor(plan.then(({ length }) => `${length}`, reason));
    assert.match(result, fake.topics.size > 0 ? /^150$/ : /^Cannot look up offsets of t0-0/);
    assert.ok(fake.asked.filter((api) => api === "Metadata").length < 30);
  }
});

test("a commit that is too large is split", async () => {
  const fake = clusterWithTopics();
  fake.plan("OffsetCommit", "INVALID_COMMIT_OFFSET_SIZE");
  await fake.clock.runFor(writeGroupOffsets(fake.cluster().admin, GROUP, OFFSETS));
  assert.is(fake.group("g").offsets.size, 150);
  assert.is(fake.asked.filter((api) => api === "OffsetCommit").length, 5);
});

test("a table can have more rows than a call can have arguments", () => {
  let lines = 0;
  const terminal = Object.assign(new MemoryTerminal(), { print: () => void lines++ });
  printTable(terminal, [{ title: "A", width: 1 }], new Array<string[]>(200_000).fill(["a"]));
  assert.is(lines, 200_001);
});

test("a document that is printed in parts equals the whole", async () => {
  const terminal = new MemoryTerminal();
  const document = {
    absent: undefined,
    plan: { all: OFFSETS, none: [], at: new Date(0) },
    n: null,
  };
  await printJson(terminal, document);
  assert.is(terminal.output, `${JSON.stringify(document)}\n`);
});

test.run();
