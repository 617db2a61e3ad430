// A failback replaces a compacted topic that has diverged, because any replica may lack keys.
// Runs in test:full.

import { unwrap } from "@odradek/client";
import { planReversal } from "@odradek/operations/mirroring/switch/plan";
import { JoinGroup } from "@odradek/protocol/messages/join_group";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { assertFails, assertIdentical, scenariosOf } from "../scenario.ts";
import { isBetweenSites, PARTITION, type Site } from "../site.ts";
import { commit, committed, link, SAVE, split, THREE } from "./steps.ts";

const test = suite("failback of a compacted topic");
const scenario = scenariosOf(test);

const configs = {
  "cleanup.policy": "compact",
  "segment.ms": "1000",
  "min.cleanable.dirty.ratio": "0",
  "retention.ms": "-1",
};
const DELETE = { "cleanup.policy": "delete" };

async function assign(site: Site, replicas: number[]) {
  (await site.admin.alterReassignments([{ ...PARTITION, replicas }])).forEach(unwrap);
  await site.eventually(() => assert.is(site.replicas().length, replicas.length));
}

/** Compacts the shared key "a" away. Broker 3 copies the result, and never runs its own cleaner. */
async function divergeAndCopy(site: Site) {
  await assign(site, [1, 2]);
  for (const value of "axy") await site.pass(2000).then(() => site.produce(value));
  await site.eventually(async () => assert.is(await site.readCommitted(), "bcaxy"));
  await site.configure({ "segment.ms": "86400000" });
  await assign(site, [3, 1, 2]);
  await site.inSync();
}

/** Deletes the key "a", and waits until compaction has removed its tombstone. */
async function deleteFirstKey(site: Site) {
  await site.pass(2000);
  await using producer = site.client.producer();
  await producer.send({ ...PARTITION, key: "a", value: null });
  for (const value of "defg") await site.pass(10_000).then(() => site.produce(value));
  await site.eventually(async () => assert.is(await site.readCommitted(), "bcdefg"));
}

async function configureBrokers({ admin }: Site, set: Record<string, string>) {
  (await admin.alterConfigs([{ type: "broker", name: "", set }])).forEach(unwrap);
}

for (const policy of ["compact", "delete"]) {
  scenario(
    `keys return to a replica that is down; the new primary's policy is ${policy}`,
    { a: THREE, configs: { ...configs, "cleanup.policy": policy } },
    async (a, b) => {
      await link(a, b);
      await split(b, async () => {});
      await a.configure(configs);
      await divergeAndCopy(a);
      await b.produce("d");
      await a.restart(3, async () => {
        const [saved] = (await b.reverse(a, SAVE)).saved;
        assert.is(saved && (await b.readCommitted(saved.savedTopic)), "axy");
        await a.catchUp(b);
      });
      await a.inSync();
      await assertIdentical(b, a);
    },
  );
}

scenario(
  "keys return if neither cluster compacts any more",
  { a: THREE, configs },
  async (a, b) => {
    await link(a, b);
    await split(b, () => divergeAndCopy(a));
    for (const site of [a, b]) await site.configure(DELETE);
    await a.restart(a.leader().nodeId);
    await a.inSync();
    assert.is(a.leader().log.compactedTo, undefined);
    await b.reverse(a, SAVE);
    await assertIdentical(b, a);
  },
);

const POLICY_SETTERS = {
  "a topic config": (site: Site, policy: string) => site.configure({ "cleanup.policy": policy }),
  "the brokers' default": (site: Site, policy: string) =>
    configureBrokers(site, { "log.cleanup.policy": policy }),
  "the brokers' files": async (site: Site, policy: string) => {
    site.settings["log.cleanup.policy"] = policy;
    for (const id of [3, 2, 1]) await site.restart(id).then(() => site.inSync());
  },
};

for (const [means, setPolicy] of Object.entries(POLICY_SETTERS)) {
  const { "cleanup.policy": _, ...inheriting } = configs;
  scenario(
    `keys return if only the old primary compacts for a while, through ${means}`,
    { a: THREE, configs: inheriting },
    async (a, b) => {
      await link(a, b);
      await split(b, async () => {});
      // A broker that restarts and learns of the failover would not compact.
      a.world.network.sever(isBetweenSites);
      await setPolicy(a, "compact");
      await divergeAndCopy(a);
      a.world.network.sever(() => false);
      await setPolicy(a, "delete");
      if (a.leader().nodeId !== 3) await a.restart(a.leader().nodeId);
      await a.inSync();
      assert.is(a.leader().log.compactedTo, undefined);
      await b.produce("d");
      await b.reverse(a, SAVE);
      await a.eventually(async () => assert.is(await a.readCommitted(), "abcd"));
    },
  );
}

for (const policy of ["compact", "delete"]) {
  const initial = { ...configs, "cleanup.policy": policy, "delete.retention.ms": "10000" };
  const when = `the new primary compacts for a while; the policy was ${policy} at the failover`;

  scenario(
    `diverged records are saved if ${when}`,
    { b: THREE, configs: initial },
    async (a, b) => {
      await link(a, b);
      await assign(b, [1, 2]);
      await b.inSync();
      await split(b, () => a.produce("XY"));
      await a.configure(DELETE);
      await b.configure({ ...configs, "delete.retention.ms": "86400000" });
      await using producer = b.client.producer();
      for (const value of "dddef") {
        await b.pass(2000);
        await producer.send({ ...PARTITION, key: value, value });
      }
      await b.eventually(async () => assert.is(await b.readCommitted(), "abcdef"));
      await b.configure(DELETE);
      // Broker 3 copies a log that lacks the first offsets of the new primary's leader epoch.
      await assign(b, [3, 1, 2]);
      await b.inSync();
      await b.restart(b.leader().nodeId);
      await b.inSync();
      assert.is(b.leader().nodeId, 3);
      const [saved] = (await b.reverse(a, SAVE)).saved;
      assert.is(saved && (await b.readCommitted(saved.savedTopic)), "abcXY");
      await a.eventually(async () => assert.is(await a.readCommitted(), "abcdef"));
    },
  );

  scenario(`a deleted key stays deleted if ${when}`, { configs: initial }, async (a, b) => {
    await link(a, b);
    await split(b, async () => {});
    await a.configure(DELETE);
    await b.configure(configs);
    await deleteFirstKey(b);
    await b.configure(DELETE);
    await b.reverse(a, SAVE);
    await a.eventually(async () => assert.is(await a.readCommitted(), "bcdefg"));
  });
}

scenario("a key stays deleted after a purge with short tombstones", { configs }, async (a, b) => {
  await link(a, b);
  await split(b, async () => {});
  await b.configure({ "delete.retention.ms": "10000" });
  await deleteFirstKey(b);
  await b.configure({ "delete.retention.ms": "86400000" });
  await b.configure({ "delete.retention.ms": "172800000" });
  await b.reverse(a, SAVE);
  await a.eventually(async () => assert.is(await a.readCommitted(), "bcdefg"));
});

scenario("a key stays deleted after a purge through the default", { configs }, async (a, b) => {
  await link(a, b);
  await split(b, async () => {});
  const unset = ["delete.retention.ms"];
  (await b.admin.alterConfigs([{ type: "topic", name: PARTITION.topic, unset }])).forEach(unwrap);
  await configureBrokers(b, { "log.cleaner.delete.retention.ms": "10000" });
  await deleteFirstKey(b);
  await configureBrokers(b, { "log.cleaner.delete.retention.ms": "86400000" });
  await b.reverse(a, SAVE);
  await a.eventually(async () => assert.is(await a.readCommitted(), "bcdefg"));
});

scenario("the replacement waits for a group's members to leave", { configs }, async (a, b) => {
  await link(a, b);
  await commit(a, "app", 2);
  await b.eventually(async () => assert.is(await committed(b, "app"), 2));
  await split(b, () => a.produce("XY").then(() => commit(a, "app", 5)));
  const member = { groupId: "app", memberId: "", groupInstanceId: "i", protocolType: "consumer" };
  const timeouts = { sessionTimeoutMs: 120_000, rebalanceTimeoutMs: 120_000 };
  const protocols = [{ name: "range", metadata: new Uint8Array(10) }];
  await a.client.ask({ node: 1 }, JoinGroup, { ...member, ...timeouts, protocols });
  await assertFails(b.reverse(a, SAVE), /\(app\).*stop their consumers/);
  assert.is(await a.readCommitted(), "abcXY");
  await b.reverse(a, SAVE);
  await assertIdentical(b, a);
  await a.eventually(async () => assert.is(await committed(a, "app"), 2));
});

for (const [policy, rule] of Object.entries({ compact: "deletion", delete: "record.deletion" })) {
  scenario(
    `the plan warns of the rule ${rule}, and an exemption completes the failback`,
    { configs: { "cleanup.policy": policy } },
    async (a, b) => {
      await link(a, b);
      await configureBrokers(a, { "odradek.topic.policies": `orders:${rule}=deny` });
      await split(b, () => a.produce("x"));
      const { warnings } = await planReversal(b.context, b.reversalOf(a));
      assert.match(warnings.join(), /old primary.*protects.*orders.*odradek.guards.exempt/);
      await assertFails(b.reverse(a, SAVE), /protected from deletion/);
      await configureBrokers(a, { "odradek.guards.exempt": "orders" });
      await b.reverse(a, SAVE);
      await assertIdentical(b, a);
    },
  );
}

test.run();
