// Planned switches, their interruption, and their abort.
// Runs in test:full.

import { unwrap } from "@odradek/client";
import { describeLink } from "@odradek/operations/mirroring/requests";
import { planUnfence, unfenceTopics } from "@odradek/operations/mirroring/switch/fences";
import { planAbort, planReversal } from "@odradek/operations/mirroring/switch/plan";
import { reverseLink } from "@odradek/operations/mirroring/switch/reverse";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { assertFails, assertIdentical, scenariosOf } from "../scenario.ts";
import { AUTHORIZER, isBetweenSites, PARTITION, TOPIC } from "../site.ts";
import { beginTransaction, commit, committed, interruptedAt, link, THREE } from "./steps.ts";

const test = suite("planned switch");
const scenario = scenariosOf(test);

scenario(
  "switches under load keep every record, offset and log",
  { a: THREE, b: THREE },
  async (a, b) => {
    await link(a, b);
    const logs = () => [...a.replicas(), ...b.replicas()].map(({ log }) => log);
    const before = logs();
    let acknowledged = "abc";
    for (const [old, next] of [
      [a, b],
      [b, a],
      [a, b],
    ] as const) {
      const position = acknowledged.length;
      await commit(old, "readers", position);
      const write = async (): Promise<void> => {
        await using producer = old.client.producer();
        for (; ; acknowledged += old.name) await producer.send({ ...PARTITION, value: old.name });
      };
      const [{ saved }] = await Promise.all([
        old.pass(500).then(() => next.reverse(old)),
        assertFails(write(), /is fenced/),
      ]);
      assert.equal(saved, []);
      assert.ok(acknowledged.length > position);
      assert.is(await next.readCommitted(), acknowledged);
      assert.is(await committed(next, "readers"), position);
      await assertIdentical(next, old);
      await assertFails(old.produce("!"), /read-only mirror: use its source cluster/);
      await next.reports(/is cut over/);
      assert.equal((await planReversal(next.context, next.reversalOf(old))).steps, []);
    }
    assert.ok(logs().every((log, i) => log === before[i]));
  },
);

scenario("a fenced transaction may commit, and an idle one is aborted", {}, async (a, b) => {
  await link(a, b);
  const [end] = [await beginTransaction(a, "d"), await beginTransaction(a, "x")];
  const fenced = a.eventually(() => assert.is(a.leader().origin, "fenced"));
  await Promise.all([b.reverse(a), fenced.then(() => end())]);
  await b.produce("e");
  await assertIdentical(b, a);
  assert.is(await a.readCommitted(), "abcde");
});

scenario("producers that keep aborting do not delay a switch", {}, async (a, b) => {
  await link(a, b);
  await assertFails(b.reverse(a, {}, interruptedAt(b, /Fenced/)), /Interrupted/);
  await a.pass(1000);
  await assertFails(beginTransaction(a, "x"), /fenced/);
  await a.pass(5000);
  assert.is(a.leader().log.endOffset, 3);
  assert.equal(await a.admin.listTransactions({ states: ["Ongoing", "PrepareAbort"] }), []);
});

scenario("a switch resumes after each step, with new topics and partitions", {}, async (a, b) => {
  await a.createTopic("empty");
  await link(a, b);
  await assertFails(b.reverse(a, {}, interruptedAt(b, /Fenced/)), /Interrupted/);
  await a.restart();
  await assertFails(a.produce("!"), /is fenced/);
  await assertFails(a.admin.createPartitions([{ name: TOPIC, partitions: 2 }]), /is fenced/);
  await a.createTopic("late");
  await a.produce("l", "late");
  await b.catchUp(a, "late");
  for (const step of [/is writable/, /mirrors topic/]) {
    await assertFails(b.reverse(a, {}, interruptedAt(b, step)), /Interrupted/);
    assert.match(
      (await planAbort(b.context, b.reversalOf(a))).obstacles.join(),
      /complete the switch/,
    );
  }
  await b.createTopic("new");
  (await b.admin.createPartitions([{ name: TOPIC, partitions: 2 }])).forEach(unwrap);
  await b.reverse(a);
  for (const topic of [TOPIC, "empty", "late", "new"]) {
    await b.produce("z", topic);
    await assertIdentical(b, a, topic);
  }
  assert.is(await a.readCommitted("late"), "lz");
  assert.is(a.replicas().length, 2);
});

scenario("an abort, an unfence and a timeout each lift the fence", {}, async (a, b) => {
  await link(a, b);
  for (const plan of [() => planAbort(b.context, b.reversalOf(a)), () => planUnfence(a.context)]) {
    await assertFails(b.reverse(a, {}, interruptedAt(b, /Fenced/)), /Interrupted/);
    await unfenceTopics(a.context, (await plan()).topics);
    await a.eventually(() => a.produce("d"));
    await assertIdentical(a, b);
  }
  a.world.network.sever(isBetweenSites);
  await assertFails(reverseLink(b.context, { ...b.reversalOf(a), timeoutMs: 5000 }), /was aborted/);
  await a.eventually(() => a.produce("e"));
  assert.is(b.leader().origin, "mirror");
});

scenario("mistakes are found before any producer is fenced", {}, async (a, b) => {
  await link(a, b);
  await assertFails(b.reverse(a, { source: b.client }), /correct --source-bootstrap-server/);
  await assertFails(b.reverse(a, { sourceLink: "typo" }), /Link typo of cluster/);
  await assertFails(a.reverse(b), /does not exist.*exchange the two clusters/);
  await b.alter("pause");
  await b.reports(/paused/);
  await assertFails(b.reverse(a), /paused/);
  assert.is(a.leader().leaderEpoch, 0);
});

const SECURED = { settings: AUTHORIZER };
scenario(
  "a revocation at the new primary reaches the old one",
  { a: SECURED, b: SECURED },
  async (a, b) => {
    const acl = {
      principal: "User:x",
      permission: "allow",
      operation: "read",
      resourceType: "topic",
      resourceName: TOPIC,
    } as const;
    (await a.admin.createAcls([acl])).forEach(unwrap);
    await b.mirror(a, { copiesAcls: true });
    await b.catchUp(a);
    await b.reverse(a);
    await a.catchUp(b);
    assert.is((await a.admin.describeAcls()).length, 1);
    await b.admin.deleteAcls([acl]);
    await a.eventually(async () => assert.equal(await a.admin.describeAcls(), []));
  },
);

scenario("the standby's status shows which topics accept writes", {}, async (a, b) => {
  await link(a, b);
  await assertFails(b.reverse(a, {}, interruptedAt(b, /Fenced/)), /Interrupted/);
  await b.reports(/No cluster accepts writes to topic orders.*--abort/);
  await b.reverse(a);
  const { problems, promotedTopics } = await describeLink(b.context, "a");
  assert.equal([problems, promotedTopics], [[], [TOPIC]]);
  (await b.admin.deleteTopics([TOPIC])).forEach(unwrap);
  await b.eventually(async () =>
    assert.equal((await describeLink(b.context, "a")).promotedTopics, []),
  );
});

scenario("a switch back does not warn of the cluster's own producers", {}, async (a, b) => {
  await link(a, b);
  await b.reverse(a);
  await b.produce("d");
  await a.catchUp(b);
  const { warnings, obstacles } = await planReversal(a.context, a.reversalOf(b));
  assert.equal(obstacles, []);
  assert.not.match(warnings.join(), /producer id/);
});

test.run();
