// Commits and topics of members that use the consumer protocol.

import { text, topicPattern } from "@odradek/client";
import { ConsumerGroupHeartbeat } from "@odradek/protocol/messages/consumer_group_heartbeat";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { GROUP } from "../plan.ts";
import { LETTERS, Scenario } from "./scenario.ts";

const test = suite("simulation/client/consumer_protocol/offsets");

test("commits with a stale epoch are retried, also in a transaction", () =>
  Scenario.run(async (s) => {
    await Promise.all([s.create("plain"), s.create("transactional")]);
    const a = s.member("a", { autoCommitMs: false });
    await s.until(() => a.events.length === 1);
    const restore = a.intercept(ConsumerGroupHeartbeat, "response lost");
    const other = s.client("other");
    void other.kafka.consumer(GROUP, other.options).run(topicPattern(/^plain$/), () => undefined);
    await s.until(async () => (await s.group()).members.every((one) => one.memberEpoch === 3));
    // An old epoch is valid for partitions that the member owns (KIP-1251), so these are others.
    const commits = Promise.all([
      a.consumer.commit([{ topic: "plain", partition: 0, offset: 5 }]),
      a.kafka.producer({ transactionalId: "t" }).transaction(({ commit }) => {
        commit(a.consumer, [{ topic: "transactional", partition: 0, offset: 7 }]);
      }),
    ]);
    await s.sleep(1500);
    assert.is(await s.committed("plain"), undefined);
    restore();
    await commits;
    await s.until(async () => (await s.committed("transactional")) === 7);
    assert.equal([await s.committed("plain"), a.events], [5, ["assigned 0,1"]]);
  }));

test("a pattern finds new topics and new partitions, also if nothing matches at first", () =>
  Scenario.run(async (s) => {
    const a = s.client("a");
    const values: unknown[] = [];
    const consumer = a.kafka.consumer(GROUP, { ...a.options, reset: "latest" });
    void consumer.run(topicPattern(/^audit/, { value: text }), ({ value }) => values.push(value));
    await s.until(() => consumer.health === "reading");
    await s.create("audit");
    await s.write("x", 0, "audit");
    await s.until(() => values.length === 1);
    await s.operator.admin.createPartitions([{ name: "audit", partitions: 3 }]);
    await s.until(() => a.events.length === 2);
    await s.write("y", 2, "audit");
    await s.until(() => values.length === 2);
    assert.equal(a.events, ["assigned 0,1", "assigned 2"]);
    assert.equal(values, ["x", "y"]);
  }));

for (const kind of ["consumer", "processor"] as const) {
  test(`a ${kind} reads a recreated topic once, from its start`, () =>
    Scenario.run(async (s) => {
      const a = s.client("a");
      const values: unknown[] = [];
      const handle = ({ value }: { value: unknown }): unknown => values.push(value);
      // The offsets of the old topic are still uncommitted when it is revoked.
      const member =
        kind === "consumer"
          ? a.kafka.consumer(GROUP, { ...a.options, autoCommitMs: 600_000 })
          : a.kafka.processor(GROUP, { ...a.options, commitIntervalMs: 600_000 });
      const running = member.run(LETTERS, handle);
      await s.until(() => a.events.length === 1);
      await s.write("ab");
      await s.until(() => values.length === 2);
      // The fetcher learns of the new topic before the member does.
      const restore = a.intercept(ConsumerGroupHeartbeat, "request lost");
      await s.operator.admin.deleteTopics([LETTERS.name]);
      await s.create(LETTERS.name);
      await s.write("wxyz");
      await s.sleep(2500);
      restore();
      await s.until(() => a.events.length === 3 && values.at(-1) === "z");
      await s.sleep(2000);
      await Promise.all([member.close(), running]);
      assert.equal(a.events, ["assigned 0,1", "revoked 0,1", "assigned 0,1"]);
      assert.is(values.join(""), "abwxyz");
      await s.until(async () => (await s.committed()) === 4);
    }));
}

test.run();
