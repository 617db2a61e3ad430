// How members of the consumer protocol gain, give up and lose partitions.

import { type BrokerRefused, unwrap } from "@odradek/client";
import { ConsumerGroupDescribe } from "@odradek/protocol/messages/consumer_group_describe";
import { ConsumerGroupHeartbeat } from "@odradek/protocol/messages/consumer_group_heartbeat";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { GROUP } from "../plan.ts";
import { failureOf, LETTERS, Scenario, SESSION_TIMEOUT_MS } from "./scenario.ts";

const test = suite("simulation/client/consumer_protocol/membership");

test("a partition moves after its handler has returned and its offset is committed", () =>
  Scenario.run(async (s) => {
    const a = s.client("a");
    const consumer = a.kafka.consumer(GROUP, { ...a.options, autoCommitMs: 600_000 });
    const release = Promise.withResolvers<void>();
    let started = 0;
    await Promise.all([s.write("x", 0), s.write("y", 1)]);
    void consumer.run(LETTERS, () => (started++, release.promise), { concurrency: 2 });
    await s.until(() => started === 2);
    const b = s.member("b");
    await s.sleep(2 * SESSION_TIMEOUT_MS);
    assert.equal([a.events, b.events], [["assigned 0,1"], []]);
    release.resolve();
    await s.until(() => b.events.length > 0);
    const [moved] = b.consumer.assigned;
    assert.equal(a.events, ["assigned 0,1", `revoked ${moved?.partition}`]);
    assert.equal([moved?.offset, consumer.health, b.consumer.health], [1, "reading", "reading"]);
  }));

test("lost heartbeat responses neither fence a member nor hide its new assignment", () =>
  Scenario.run(async (s) => {
    const a = s.member("a");
    await s.until(() => a.events.length === 1);
    const b = s.member("b");
    const restore = a.intercept(ConsumerGroupHeartbeat, "response lost");
    await s.sleep(3000);
    assert.is(a.consumer.health, "unreachable");
    restore();
    assert.ok((await s.until(() => b.events.length === 1)) < 3000);
    assert.match(a.events.join(), /^assigned 0,1,revoked \d$/);
  }));

test("a removed member reports its partitions as lost, and rejoins with the same id", () =>
  Scenario.run(async (s) => {
    const a = s.member("a", { instanceId: "one" });
    await s.until(() => a.events.length === 1);
    const { members } = await s.group();
    const removed = await s.operator.admin.removeGroupMembers(GROUP, members);
    for (const outcome of removed.values()) unwrap(outcome);
    await s.until(() => a.events.length === 3);
    assert.equal(a.events, ["assigned 0,1", "lost 0,1", "assigned 0,1"]);
    assert.is((await s.group()).members[0]?.memberId, members[0]?.memberId);
    assert.match(a.warnings.at(-1)?.message ?? "", "responded with UNKNOWN_MEMBER_ID");
  }));

test("an isolated member stops within the session timeout of its group config", () =>
  Scenario.run(async (s) => {
    const set = { "consumer.session.timeout.ms": "20000" };
    await s.operator.admin.alterConfigs([{ type: "group", name: GROUP, set }]);
    const a = s.member("a");
    await s.until(() => a.events.length === 1);
    s.isolate("a");
    const b = s.member("b");
    const tookMs = await s.until(() => a.warnings.some(({ code }) => code.endsWith("LOST")));
    assert.ok(tookMs > 18_000 && tookMs <= 20_100, `${tookMs} ms`);
    await s.until(() => b.consumer.assigned.length === 2);
    assert.is(a.consumer.health, "unreachable");
    s.isolate();
    await s.until(() => a.events.length === 3);
    assert.match(a.events.join(), /^assigned 0,1,lost 0,1,assigned \d$/);
  }));

test("without permission to describe the group config, the session timeout is 45 s", () =>
  Scenario.run(
    async (s) => {
      const group = { resourceType: "group", resourceName: GROUP } as const;
      await s.operator.admin.createAcls([
        { ...group, principal: "User:*", operation: "read", permission: "allow" },
      ]);
      const a = s.member("a");
      await s.until(() => a.events.length === 1);
      s.isolate("a");
      await s.until(() => a.events.length === 2);
      assert.match(a.warnings.map(({ message }) => message).join(), "session timeout (45000 ms)");
    },
    {
      "authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
      "allow.everyone.if.no.acl.found": true,
    },
  ));

test("a static member that closes hands its partitions to its successor only", () =>
  Scenario.run(async (s) => {
    const [a, b] = [s.member("a", { instanceId: "one" }), s.member("b")];
    await s.until(() => a.consumer.assigned.length === 1 && b.consumer.assigned.length === 1);
    const [{ groupEpoch }, events] = [await s.group(), [...b.events]];
    await a.consumer.close();
    await s.sleep(SESSION_TIMEOUT_MS / 2);
    const next = s.member("next", { instanceId: "one" });
    assert.ok((await s.until(() => next.events.length === 1)) < 1000);
    assert.equal([(await s.group()).groupEpoch, b.events, next.warnings], [groupEpoch, events, []]);
  }));

test("a static member waits for the session of a killed one, but not for a live one", () =>
  Scenario.run(async (s) => {
    const a = s.member("a", { instanceId: "one" });
    await s.until(() => a.events.length === 1);
    s.isolate("a");
    const next = s.member("next", { instanceId: "one" });
    await s.sleep(2000);
    assert.is(next.consumer.health, "joining");
    await s.until(() => next.events.length === 1);
    assert.equal(
      next.warnings.map(({ code }) => code),
      ["ODRADEK_REFUSED"],
    );
    const twin = s.member("twin", { instanceId: "one" });
    const error = (await failureOf(twin.running)) as BrokerRefused;
    assert.equal([error.error, twin.consumer.health], ["UNRELEASED_INSTANCE_ID", "ended"]);
    await twin.consumer.close();
    await s.sleep(2000);
    assert.equal(next.events, ["assigned 0,1"]);
  }));

test("a late loop leaves the group, and rejoins when it continues", () =>
  Scenario.run(async (s) => {
    const a = s.client("a");
    const consumer = a.kafka.consumer(GROUP, { ...a.options, rebalanceTimeoutMs: 3000 });
    await s.write("x");
    const batches = consumer.batches(LETTERS);
    await batches.next();
    await s.sleep(3500);
    assert.equal([consumer.health, (await s.group()).state], ["late", "Empty"]);
    await s.write("y");
    await batches.next();
    assert.equal(a.events, ["assigned 0,1", "lost 0,1", "assigned 0,1"]);
  }));

test("close leaves during the first join, and keeps its deadline without a coordinator", () =>
  Scenario.run(async (s) => {
    const a = s.member("a");
    await s.until(() => a.events.length === 1);
    const b = s.member("b");
    const restore = b.intercept(ConsumerGroupHeartbeat, 800);
    await s.sleep(400);
    restore();
    await b.consumer.close();
    await s.sleep(1000);
    assert.is((await s.group()).members.length, 1);
    s.isolate("a");
    const startMs = s.nowMs;
    await a.consumer.close();
    assert.ok(s.nowMs - startMs <= 15_000);
  }));

test("the coordinator gets the rack and the assignor, and rejects an unknown one", () =>
  Scenario.run(async (s) => {
    const a = s.member("a", { rack: "east", serverAssignor: "range" });
    await s.until(() => a.events.length === 1);
    const request = { groupIds: [GROUP], includeAuthorizedOperations: false };
    const { groups } = await s.operator.ask("any", ConsumerGroupDescribe, request);
    assert.equal([groups[0]?.assignorName, groups[0]?.members[0]?.rackId], ["range", "east"]);
    const error = await failureOf(s.member("b", { serverAssignor: "sticky" }).running);
    assert.match(error?.message ?? "", /^Cannot join group "group" .*"sticky" is not in/);
  }));

test("a cluster with the protocol disabled is reported with the remedy", () =>
  Scenario.run(
    async (s) => {
      const error = (await failureOf(s.member("a").running)) as BrokerRefused;
      assert.is(error.error, "UNSUPPORTED_VERSION");
      assert.match(error.message, /group\.version=1.*classic protocol/);
    },
    { "group.coordinator.rebalance.protocols": "classic" },
  ));

test.run();
