// The console, the group commands, `top` and `report` agree on resets and lag of all group types.
// Runs in test:full.

import { type Clock, systemClock } from "@odradek/base";
import { ROUTES } from "@odradek/console/server/routes/mod";
import { groupSteps } from "@odradek/operations/diagnosis/collect/group_steps";
import { reachCluster } from "@odradek/operations/diagnosis/collect/live_cluster";
import type { Save } from "@odradek/operations/diagnosis/collect/step";
import type { ToldGroup } from "@odradek/operations/diagnosis/facts/facts";
import { stuckGroups } from "@odradek/operations/health/rules/groups";
import { HEALTHY } from "@odradek/operations/diagnosis/testing/healthy";
import { readPositions, writeGroupOffsets } from "@odradek/operations/groups/kinds";
import { GroupLagMeter } from "@odradek/operations/groups/lag_meter";
import { ShareGroupHeartbeat } from "@odradek/protocol/messages/share_group_heartbeat";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { until } from "../../harness/wait.ts";
import { ToolsBench } from "./bench.ts";
import { consoleOf } from "./console_context.ts";
import { ConsumerMember } from "./members.ts";

const test = suite("views of a group");

const groupId = "g";
const { signal } = new AbortController();
const OFFSETS = [2, 4].map((offset, partition) => ({ topic: "in", partition, offset }));
/** A reset mode, its value, and the new offsets of `in`. */
const MODES = [
  ["earliest", undefined, [0, 0]],
  ["latest", undefined, [5, 5]],
  ["time", -1, [0, 0]],
  ["time", Date.UTC(2200, 0), [5, 5]],
  ["offset", 3, [3, 3]],
  ["offset", 99, [5, 5]],
  ["shift", -3, [0, 1]],
] as const;

async function dryRun(b: ToolsBench, command: string): Promise<string[]> {
  const text = await b.run(command.replace(/^odradek (.*) --execute$/, "$1 --dry-run --export"));
  return text.split("\n\n")[0]?.split("\n") ?? [];
}

function rowsOf(offsets: readonly { topic: string; partition: number; offset: number | null }[]) {
  return offsets.map(({ topic, partition, offset }) => `${topic},${partition},${offset}`).sort();
}

function shareHeartbeat({ cluster }: ToolsBench, memberEpoch: number) {
  const request = { groupId, memberId: "m", memberEpoch, subscribedTopicNames: ["in", "out"] };
  return cluster.ask("any", ShareGroupHeartbeat, request);
}

/** The samples of a report, without the wait between them. */
async function reportedGroups({ cluster, admin, broker }: ToolsBench): Promise<ToldGroup[]> {
  const clock: Clock = { ...systemClock, schedule: (_, run) => systemClock.schedule(0, run) };
  const [step] = groupSteps({ ...(await reachCluster(cluster, broker.address)), admin }, clock);
  let text = "";
  const save: Save = async (_, content) => {
    text = Buffer.concat(await Array.fromAsync(content as AsyncIterable<Uint8Array>)).toString();
  };
  await step?.collect(save, signal, () => undefined);
  return text
    .trim()
    .split("\n")
    .map((line) => JSON.parse(line));
}

for (const type of ["classic", "consumer", "share", "streams"]) {
  test(`the console resets a ${type} group like the command that it shows`, async () => {
    await using b = await ToolsBench.start();
    const group = { groupId, type };
    if (type === "streams") await (await b.streamsApplication(groupId)).leave();
    if (type === "consumer") {
      const member = new ConsumerMember(b.cluster, groupId, "m");
      await member.join("in");
      await member.leave();
    }
    const internal =
      type === "streams" ? [{ topic: "g-r-repartition", partition: 0, offset: 7 }] : [];
    await writeGroupOffsets(b.admin, group, [...OFFSETS, ...internal]);
    assert.is((await b.admin.listGroups())[0]?.type, type);
    const context = consoleOf(b);
    let lastId = "";
    for (const [to, value, expected] of MODES) {
      for (const topic of ["in", undefined]) {
        const plan = await ROUTES["groups.planReset"].run({ groupId, topic, to, value }, context);
        const rows = expected.map((offset, partition) => `in,${partition},${offset}`);
        assert.equal([rowsOf(plan.resets), await dryRun(b, plan.command)], [rows, rows]);
        lastId = plan.planId ?? "";
      }
    }
    const task = await context.session.plans.take(lastId);
    await task.run({ cluster: b.cluster, signal, report: () => undefined });
    const written = rowsOf(await readPositions(b.admin, group));
    assert.equal(written, [...rowsOf(internal), "in,0,0", "in,1,1"]);
  });
}

test("neither shifts a partition without an offset", async () => {
  await using b = await ToolsBench.start();
  await b.admin.alterShareGroupOffsets(groupId, OFFSETS.slice(1));
  const input = { groupId, to: "shift", value: 1 } as const;
  const shift = (topic: string) =>
    ROUTES["groups.planReset"].run({ ...input, topic }, consoleOf(b));
  const { resets, command } = await shift("in");
  assert.equal([rowsOf(resets), await dryRun(b, command)], [["in,1,5"], ["in,1,5"]]);
  await until("the group knows the other topic", async () => {
    await shareHeartbeat(b, 0);
    return (await b.admin.listShareGroupOffsets(groupId)).some(({ topic }) => topic === "out");
  });
  await shareHeartbeat(b, -1);
  const error = "Cannot shift offset for partition out-0";
  assert.match(await shift("out").then(String, String), error);
  assert.match(
    await b.run("share-groups --reset-offsets --group g --topic out --shift-by 1"),
    error,
  );
});

test("a trailing marker is lag only in Kafka's output, and a stuck queue is found", async () => {
  await using b = await ToolsBench.start();
  await using producer = b.cluster.producer({ transactionalId: "t" });
  await producer.transaction((transaction) => transaction.send({ topic: "out", value: "x" }));
  const member = new ConsumerMember(b.cluster, "done", "m");
  await member.join("out");
  await member.commit([{ topic: "out", partition: 0, offset: 1 }]);
  await until("the command counts the marker", async () =>
    /out +0 +1 +2 +1 /.test(await b.run("groups --describe --group done")),
  );
  await b.admin.alterShareGroupOffsets(groupId, OFFSETS);
  await shareHeartbeat(b, 0);
  const top = await new GroupLagMeter(b.cluster).read();
  const route = ROUTES["groups.offsets"];
  for (const [id, lag] of Object.entries({ done: 0, g: 4 })) {
    const { rows } = await route.run(route.input.parse({ groupId: id }, "input"), consoleOf(b));
    const shown = rows.reduce((sum, row) => sum + (row.lag ?? 0), 0);
    assert.is.not(rows.find((row) => row.offset !== null)?.lag ?? null, null);
    assert.equal([shown, top.find((row) => row.groupId === id)?.lag], [lag, lag]);
  }
  const groups = await reportedGroups(b);
  const [finding, ...others] = stuckGroups({ ...HEALTHY, groups });
  assert.equal([finding?.subject, others], ["group g", []]);
  assert.match(finding?.message ?? "", /has not finished a record .* a lag of 4 records in 2 /);
  // A working queue can finish records while its start offset stays.
  Object.assign(groups.findLast((one) => one.groupId === groupId)?.offsets?.[0] ?? {}, {
    nextOffset: 5,
  });
  assert.equal(stuckGroups({ ...HEALTHY, groups }), []);
});

test("records that arrive during a sample are no progress of a share group", async () => {
  await using b = await ToolsBench.start();
  await using producer = b.cluster.producer();
  await b.admin.alterShareGroupOffsets(groupId, OFFSETS);
  await shareHeartbeat(b, 0);
  const list = b.admin.listShareGroupOffsets.bind(b.admin);
  let count = 0;
  b.admin.listShareGroupOffsets = async (id) => {
    const offsets = await list(id);
    count++;
    for (let i = 0; i < count; i++) await producer.send({ topic: "in", partition: 0, value: "x" });
    return offsets;
  };
  const groups = await reportedGroups(b);
  assert.match(stuckGroups({ ...HEALTHY, groups })[0]?.message ?? "", "has not finished a record");
  const second = groups[1]?.offsets?.find((one) => one.topic === "in" && one.partition === 0);
  assert.is(second?.nextOffset, 2);
});

test.run();
