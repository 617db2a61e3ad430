// For generated logs with markers, aborted records and gaps, the console's preview of a reset or a
// skip equals what a consumer then gets. Also the groups that have no offset in some partitions.
// Runs in test:full.

import { type Random, seededRandom } from "@odradek/base/random";
import { unwrap } from "@odradek/client";
import { ROUTES } from "@odradek/console/server/routes/mod";
import type { InputOf } from "@odradek/console/web/lib/api";
import { readPositions, writeGroupOffsets } from "@odradek/operations/groups/kinds";
import { GroupLagMeter } from "@odradek/operations/groups/lag_meter";
import { ShareAcknowledge } from "@odradek/protocol/messages/share_acknowledge";
import { ShareFetch } from "@odradek/protocol/messages/share_fetch";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { until } from "../../harness/wait.ts";
import { ToolsBench } from "./bench.ts";
import { consoleOf, executePlan } from "./console_context.ts";
import { ConsumerMember } from "./members.ts";

const test = suite("previews of offset resets");

type Reset = InputOf<"groups.planReset">;

type ShareBatches = { firstOffset: bigint; lastOffset: bigint; acknowledgeTypes: number[] }[];

interface Written {
  readonly partition: number;
  readonly offset: number;
  readonly timestamp: number;
  readonly value: string;
  readonly isAborted: boolean;
}

const PARTITIONS = [0, 1, 2];
const BASE_MS = Date.now() - 3_600_000;
let b: ToolsBench;

test.before(async () => {
  b = await ToolsBench.start({ "log.cleaner.backoff.ms": 20 });
});
test.after(() => b[Symbol.asyncDispose]());

/** Leaves offsets 1, 3 and 5 of partition 0 as gaps. Returns the records that remain. */
async function compactedPrefix(topic: string): Promise<Written[]> {
  const configs = { "cleanup.policy": "compact", "segment.ms": "1000" };
  const request = { name: topic, partitions: PARTITIONS.length, configs };
  unwrap((await b.admin.createTopics([request])).get(request));
  await using producer = b.cluster.producer();
  const written: Written[] = [];
  for (const [offset, key] of [..."axbxcxxd"].entries()) {
    const record = { partition: 0, timestamp: BASE_MS - (key === "d" ? 1 : 5000), value: key };
    await producer.send({ topic, key, ...record });
    if (key !== "x" || offset === 6) written.push({ ...record, offset, isAborted: false });
  }
  const browse = () => ROUTES["records.browse"].run({ topic, order: "oldest" }, consoleOf(b));
  await until("it is compacted", async () => (await browse()).records.length === written.length);
  const change = { type: "topic", name: topic, set: { "cleanup.policy": "delete" } } as const;
  unwrap((await b.admin.alterConfigs([change])).get(change));
  return written;
}

async function generateLog(topic: string, random: Random): Promise<Written[]> {
  const written = await compactedPrefix(topic);
  await using plain = b.cluster.producer();
  await using transactional = b.cluster.producer({ transactionalId: topic });
  for (let i = 0; i < 24; i++) {
    const kind = random.below(5);
    const records = Array.from({ length: 1 + random.below(2) }, (_, n) => {
      const timestamp = BASE_MS + 10 * i + random.below(40);
      return { topic, key: "k", partition: random.below(3), timestamp, value: `v${i}.${n}` };
    });
    const write = async (sender: Pick<typeof plain, "send">): Promise<void> => {
      for (const record of records) {
        const { offset } = await sender.send(record);
        written.push({ ...record, offset, isAborted: kind > 2 });
      }
      if (kind > 2) throw new Error("planned abort");
    };
    const writing = kind === 0 ? write(plain) : transactional.transaction(write);
    await writing.catch((error: unknown) => assert.match(String(error), "planned abort"));
  }
  await until("all markers are written", async () => {
    const { state } = unwrap((await b.admin.describeTransactions([topic])).get(topic));
    return state.startsWith("Complete");
  });
  return written;
}

async function firstDelivered(
  topic: string,
  from: Pick<Written, "partition" | "offset">,
  readsAborted: boolean,
) {
  const level = readsAborted ? "read_uncommitted" : "read_committed";
  const position = `--partition ${from.partition} --offset ${from.offset}`;
  const text = await b.run(
    `consume --topic ${topic} ${position} --isolation-level ${level} --max-messages 1`,
  );
  return text.split("\n")[0];
}

function randomReset(random: Random): Pick<Reset, "to" | "value" | "partition"> {
  const skip = { to: "skip", partition: random.below(3) } as const;
  const resets = [
    ...[skip, skip, skip, { to: "earliest" }, { to: "latest" }],
    { to: "time", value: BASE_MS + random.below(300) },
    { to: "offset", value: random.below(30) },
    { to: "shift", value: random.below(13) - 6 },
  ] as const;
  return resets[random.below(resets.length)] ?? skip;
}

/** Previews and executes one reset from random offsets. Returns whether it skipped a record. */
async function checkReset(
  topic: string,
  log: readonly Written[],
  random: Random,
): Promise<boolean> {
  const group = {
    groupId: `${topic}-${random.below(2 ** 30)}`,
    type: random.below(4) ? "classic" : "share",
  };
  const lastOf = (partition: number) =>
    log.findLast((one) => one.partition === partition)?.offset ?? 0;
  const before = PARTITIONS.map((partition) => ({
    topic,
    partition,
    offset: random.below(lastOf(partition) + 2),
  }));
  await writeGroupOffsets(b.admin, group, before);
  const input = {
    groupId: group.groupId,
    topic,
    readsAborted: random.below(2) === 0,
    ...randomReset(random),
  };
  const label = JSON.stringify([input, group, before]);
  const from = (partition: number, start = 0) =>
    log.filter(
      (one) =>
        one.partition === partition &&
        one.offset >= start &&
        (input.readsAborted || !one.isAborted),
    );
  const context = consoleOf(b);
  const planning = ROUTES["groups.planReset"].run(input, context);
  const [failing, next] = from(input.partition ?? 0, before[input.partition ?? 0]?.offset);
  if (input.to === "skip" && failing === undefined) {
    assert.match(await planning.then(String, String), /it has no .*record from offset/, label);
    return false;
  }
  const plan = await planning;
  await executePlan(context, plan);
  const after = await readPositions(b.admin, group);
  for (const { partition, offset, effect } of plan.resets) {
    assert.is(after.find((one) => one.partition === partition)?.offset, offset, label);
    const [old, now] = [from(partition, before[partition]?.offset), from(partition, offset)];
    const [replayed, skipped] = [now.length - old.length, old.length - now.length].map((n) =>
      Math.max(0, n),
    );
    assert.equal(effect, { replayed, skipped, isExact: true }, label);
    if (input.to !== "time") continue;
    const recent = from(partition).filter(({ timestamp }) => timestamp >= (input.value ?? 0));
    assert.ok(
      recent.every((one) => now.includes(one)),
      label,
    );
  }
  if (input.to !== "skip" || failing === undefined) return false;
  const [reset] = plan.resets;
  assert.equal(
    [plan.record?.offset, plan.record?.value?.text, reset?.effect?.skipped],
    [failing.offset, failing.value, 1],
    label,
  );
  if (reset && next)
    assert.is(await firstDelivered(topic, reset, input.readsAborted), next.value, label);
  return true;
}

for (const seed of [1, 2, 3]) {
  test(`resets and skips do what their previews say, seed ${seed}`, async () => {
    const [topic, random] = [`log${seed}`, seededRandom(seed)];
    const log = await generateLog(topic, random);
    let skips = 0;
    for (let i = 0; i < 30; i++) if (await checkReset(topic, log, random)) skips++;
    assert.ok(skips >= 5, `${skips} skips`);
  });
}

test("a skip is rejected at an open transaction, and beyond the end of the log", async () => {
  await using producer = b.cluster.producer({ transactionalId: "open" });
  const input = { groupId: "waiting", topic: "out", partition: 0, to: "skip" } as const;
  const skipFrom = async (offset: number): Promise<string> => {
    await b.admin.alterGroupOffsets("waiting", [{ topic: "out", partition: 0, offset }]);
    return await ROUTES["groups.planReset"].run(input, consoleOf(b)).then(String, String);
  };
  await producer.transaction(async (transaction) => {
    await transaction.send({ topic: "out", value: "x" });
    assert.match(await skipFrom(0), "wait for the open transaction at offset 0");
  });
  assert.match(await skipFrom(9), "offset 9 is outside the log");
});

test("all topics means all their partitions, for the console and the command", async () => {
  const committed = [{ topic: "in", partition: 1, offset: 4 }];
  for (const groupId of ["console", "command"]) await b.admin.alterGroupOffsets(groupId, committed);
  const context = consoleOf(b);
  const plan = (to: Reset["to"]) =>
    ROUTES["groups.planReset"].run({ groupId: "console", to, value: 1 }, context);
  assert.equal((await plan("shift")).warnings, [
    "Cannot shift 1 partition (in-0) without an offset",
  ]);
  await executePlan(context, await plan("time"));
  await b.run("groups --reset-offsets --group command --all-topics --to-earliest --execute");
  for (const groupId of ["console", "command"])
    assert.equal(await b.offsets(groupId), ["in-0=0", "in-1=0"]);
});

test("a consumer without commits has rows, and its first record can be skipped", async () => {
  const groupId = "failing";
  const member = new ConsumerMember(b.cluster, groupId, "m");
  await member.join("in");
  const route = ROUTES["groups.offsets"];
  await until("both partitions are listed", async () => {
    await member.heartbeat();
    return (await route.run(route.input.parse({ groupId }, ""), consoleOf(b))).total === 2;
  });
  assert.equal((await ROUTES["groups.describe"].run({ groupId }, consoleOf(b))).topics, ["in"]);
  await member.leave();
  const context = consoleOf(b);
  const { obstacles } = await ROUTES["groups.planReset"].run({ groupId, to: "latest" }, context);
  assert.equal(obstacles, ["The group has no committed offsets: enter a topic"]);
  const skip = { groupId, topic: "in", partition: 0, to: "skip" } as const;
  await executePlan(context, await ROUTES["groups.planReset"].run(skip, context));
  assert.equal(await b.offsets(groupId), ["in-0=1"]);
});

test("the lag is the command's beyond the end, and predicts nothing without members", async () => {
  const groupId = "beyond";
  const meter = new GroupLagMeter(b.cluster);
  const rowAt = async (offset: number) => {
    await b.admin.alterGroupOffsets(groupId, [{ topic: "in", partition: 0, offset }]);
    return (await meter.read()).find((one) => one.groupId === groupId);
  };
  await rowAt(0);
  const moved = await rowAt(2);
  assert.equal([(moved?.lagRate ?? 0) < 0, moved?.catchUpSeconds], [true, null]);
  assert.is((await rowAt(12))?.offsetsBeyondEnd, 7);
  const route = ROUTES["groups.offsets"];
  const { rows } = await route.run(route.input.parse({ groupId }, ""), consoleOf(b));
  assert.is(rows.find(({ partition }) => partition === 0)?.lag, -7);
  assert.match(await b.run(`groups --describe --group ${groupId}`), /in +0 +12 +5 +-7 /);
});

/** Acquires offsets 1 to 4 of in-0, accepts the last three, and leaves the group. */
async function finishAllButFirst(groupId: string): Promise<void> {
  const member = { groupId, memberId: "AAAAAAAAQACAAAAAAAAAAQ" };
  const { topicId } = await b.cluster.topic("in");
  const link = await b.cluster.link("any");
  const limits = { maxWaitMs: 1000, minBytes: 1, maxBytes: 1 << 20, maxRecords: 9, batchSize: 9 };
  const topics = (acknowledgementBatches: ShareBatches) => [
    { topicId, partitions: [{ partitionIndex: 0, acknowledgementBatches }] },
  ];
  const session = { ...member, ...limits, forgottenTopicsData: [] };
  await link.ask(ShareFetch, { ...session, shareSessionEpoch: 0, topics: topics([]) });
  const accepted = [{ firstOffset: 2n, lastOffset: 4n, acknowledgeTypes: [1] }];
  await link.ask(ShareAcknowledge, { ...member, shareSessionEpoch: -1, topics: topics(accepted) });
}

test("a reset of a share group counts the finished records that it replays", async () => {
  const group = { groupId: "workers", type: "share" };
  const position = { topic: "in", partition: 0 };
  await writeGroupOffsets(b.admin, group, [{ ...position, offset: 1 }]);
  await finishAllButFirst(group.groupId);
  const lag = async () =>
    (await readPositions(b.admin, group)).find((one) => one.partition === 0)?.shareLag;
  await until("one record is left", async () => (await lag()) === 1);
  const context = consoleOf(b);
  const input = { groupId: group.groupId, ...position, to: "shift", value: -1 } as const;
  const plan = await ROUTES["groups.planReset"].run(input, context);
  await executePlan(context, plan);
  assert.equal([plan.resets[0]?.effect?.replayed, await lag()], [4, 5]);
});

test.run();
