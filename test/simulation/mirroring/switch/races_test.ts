// Commands that race with a switch, and switches of many topics.
// Runs in test:full.

import { text, topic, unwrap } from "@odradek/client";
import { writeGroupOffsets } from "@odradek/operations/groups/kinds";
import { writeFinished } from "@odradek/operations/restore/share_state";
import { abortSwitch } from "@odradek/operations/mirroring/switch/abort";
import {
  planUnfence,
  readFencedNames,
  unfenceTopics,
} from "@odradek/operations/mirroring/switch/fences";
import { planAbort } from "@odradek/operations/mirroring/switch/plan";
import type { OperationContext } from "@odradek/operations/operation";
import { planReplay } from "@odradek/operations/mirroring/switch/replay";
import { JoinGroup } from "@odradek/protocol/messages/join_group";
import { AlterMirror } from "@odradek/protocol/messages/odradek/mirrors";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { assertFails, assertIdentical, scenariosOf } from "../scenario.ts";
import { PARTITION, type Site, TOPIC } from "../site.ts";
import { commit, committed, interruptedAt, link, SAVE, split, THREE } from "./steps.ts";

const test = suite("races of a switch");
const scenario = scenariosOf(test);

async function abort(a: Site, b: Site, meanwhile?: () => Promise<void>): Promise<void> {
  const { topics } = await planAbort(b.context, b.reversalOf(a));
  await meanwhile?.();
  await abortSwitch(b.context, b.reversalOf(a), topics);
}

async function unfence({ context }: Site): Promise<void> {
  assert.match((await planUnfence(context)).obstacles.join(), /both then.*--allow-data-loss/);
  const { topics, obstacles } = await planUnfence(context, { allowDataLoss: true });
  assert.equal(obstacles, []);
  await unfenceTopics(context, topics);
}

for (const lift of [abort, unfence]) {
  scenario(`an ${lift.name} stops a switch that still runs`, {}, async (a, b) => {
    await link(a, b);
    const idle = Promise.withResolvers<void>();
    const report: OperationContext["report"] = (event) => {
      if (event.type === "step" && event.message.includes("is idle")) idle.resolve();
    };
    await Promise.all([
      assertFails(b.reverse(a, {}, { ...b.context, report }), /has lifted the fence/),
      idle.promise.then(() => lift(a, b)),
    ]);
    await a.produce("d");
    await assertIdentical(a, b);
  });
}

scenario("an abort that a promotion overtakes leaves one primary", {}, async (a, b) => {
  await link(a, b);
  const stopAt = (step: RegExp) =>
    assertFails(b.reverse(a, {}, interruptedAt(b, step)), /Interrupted/);
  await stopAt(/Fenced/);
  await b.pass(3000);
  await assertFails(
    abort(a, b, () => stopAt(/is writable/)),
    /complete the switch/,
  );
  await assertFails(a.produce("!"), /is fenced/);
  assert.equal(await readFencedNames(a.client), ["orders"]);
});

scenario("a failback waits for a group's members to leave, and resets it", {}, async (a, b) => {
  await link(a, b);
  await split(b, () => a.produce("XY").then(() => commit(a, "late", 5)));
  await b.produce("defg");
  const member = { groupId: "late", memberId: "", groupInstanceId: "i", protocolType: "consumer" };
  const timeouts = { sessionTimeoutMs: 120_000, rebalanceTimeoutMs: 120_000 };
  const protocols = [{ name: "range", metadata: new Uint8Array(10) }];
  await a.client.ask({ node: 1 }, JoinGroup, { ...member, ...timeouts, protocols });
  await assertFails(b.reverse(a, SAVE), /\(late\).*stop their consumers/);
  assert.is(await a.readCommitted(), "abcXY");
  const { savedTopic = "" } = (await b.reverse(a, SAVE)).saved[0] ?? {};
  await assertIdentical(b, a);
  assert.is(await committed(a, "late"), 3);
  await a.catchUp(b, savedTopic);
  assert.match((await planReplay(a.context, savedTopic)).obstacles.join(), /at the primary/);
});

scenario(
  "a failback drops a share group's acknowledgements of truncated records",
  {},
  async (a, b) => {
    await link(a, b);
    await split(b, async () => {
      await a.produce("XY");
      await writeGroupOffsets(a.admin, { groupId: "workers", type: "share" }, [
        { ...PARTITION, offset: 2 },
      ]);
      const { topicId, partition } = a.leader();
      const finished = [{ firstOffset: 3, lastOffset: 4 }];
      await writeFinished(a.client, { groupId: "workers", topicId, partition, finished });
    });
    await b.produce("def");
    await b.reverse(a, SAVE);
    await a.catchUp(b);
    const [consumer, values] = [a.client.queue("workers"), [] as unknown[]];
    const running = consumer.run(
      topic(TOPIC, { value: text }),
      ({ value }) => void values.push(value),
    );
    await a.eventually(() => assert.is(values.sort().join(""), "cdef"));
    await Promise.all([consumer.close(), running]);
  },
);

scenario("producers are not fenced for three round trips per topic", {}, async (a, b) => {
  const topics = Array.from({ length: 60 }, (_, i) => ({ name: `t${i}`, partitions: 1 }));
  (await a.admin.createTopics(topics)).forEach(unwrap);
  await link(a, b);
  await b.catchUp(a, "t59");
  // Each request of the command takes 200 ms longer.
  for (const { client } of [a, b]) {
    const connect = client.link.bind(client);
    client.link = (...target) => a.pass(200).then(() => connect(...target));
  }
  const switching = b.reverse(a);
  await a.eventually(() => assert.is(a.leader().origin, "fenced"));
  const startMs = a.world.clock.monotonic();
  await b.eventually(() => assert.ok(topics.every(({ name }) => !b.leader(name).config.isMirror)));
  const fencedMs = a.world.clock.monotonic() - startMs;
  assert.ok(fencedMs < 20_000, `${fencedMs} ms`);
  await switching;
});

const STRICT = { a: THREE, configs: { "min.insync.replicas": "3" } };
scenario("a partition below min.insync.replicas stops the plan", STRICT, async (a, b) => {
  await link(a, b);
  await a.restart(3, async () => {
    await b.catchUp(a);
    await assertFails(b.reverse(a), /below min.insync.replicas in 1 partition \(orders-0\)/);
    assert.is(a.leader().origin, "local");
  });
});

scenario("a switch reports an unfence during its promotion, and fences again", {}, async (a, b) => {
  await link(a, b);
  b.edit(AlterMirror, async (response) => {
    b.edit(AlterMirror, (one) => one);
    await unfence(a);
    await a.eventually(() => a.produce("x"));
    return response;
  });
  const events: unknown[] = [];
  const context = { ...b.context, report: (event: unknown) => void events.push(event) };
  await assertFails(b.reverse(a, {}, context), /up to 1 record.*--save-diverged/);
  assert.match(JSON.stringify(events), "both clusters have accepted writes");
  await assertFails(a.produce("!"), /is fenced/);
});

scenario("a group is reset if its partition was truncated to nothing", {}, async (a, b) => {
  await link(a, b, "");
  await split(b, () => a.produce("xy"));
  await b.produce("abc");
  await assertFails(b.reverse(a, SAVE, interruptedAt(b, /Truncated/)), /Interrupted/);
  await commit(a, "late", 2);
  await b.reverse(a);
  assert.is(await committed(a, "late"), 0);
});

test.run();
