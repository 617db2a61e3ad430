// Switches of topics whose records retention and compaction remove meanwhile.
// Runs in test:full.

import { unwrap } from "@odradek/client";
import { planFailover, planPromotion } from "@odradek/operations/mirroring/cutover";
import { planReversal } from "@odradek/operations/mirroring/switch/plan";
import { planReplay, replay } from "@odradek/operations/mirroring/switch/replay";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { assertFails, assertIdentical, scenariosOf } from "../scenario.ts";
import { isBetweenSites, PARTITION, type Site, WITH_STORE } from "../site.ts";
import { imitate, REDPANDA } from "../vendors.ts";
import { commit, committed, interruptedAt, link, SAVE, split, THREE } from "./steps.ts";

const test = suite("switches with retention");
const scenario = scenariosOf(test);
const DAY_MS = 86_400_000;
const SLOW = { a: { settings: { "odradek.log.cleanup.enable": false } } };

async function purge({ admin }: Site, offset: number): Promise<void> {
  (await admin.deleteRecords([{ ...PARTITION, offset }])).forEach(unwrap);
}

/** Only the mirror deletes a record of this age. */
async function expireAtMirror(a: Site, b: Site, days: number): Promise<void> {
  await a.pass(2000);
  const timestamp = a.world.clock.now() - days * DAY_MS;
  await a.client.producer().send({ ...PARTITION, key: "o", value: "o", timestamp });
  await b.mirror(a);
  await b.eventually(() => assert.is(b.leader().log.logStartOffset, 1));
  await a.produce("a");
  await b.eventually(() => assert.is(b.leader().highWatermark, 2));
  assert.is(a.leader().log.logStartOffset, 0);
}

for (const [policy, days] of Object.entries({ delete: 8, "compact,delete": 30 })) {
  const options = { ...SLOW, configs: { "cleanup.policy": policy } };
  scenario(`other segment boundaries need no flag with ${policy}`, options, async (a, b) => {
    await expireAtMirror(a, b, days);
    for (const plan of [planFailover, planPromotion]) {
      assert.equal((await plan(b.context, { link: "a" })).obstacles, []);
    }
    await b.reverse(a);
  });
}

scenario("records that the source keeps need the flag", SLOW, async (a, b) => {
  await expireAtMirror(a, b, 30);
  await assertFails(b.promote(), /still has about 1 record.*--allow-data-loss/);
  await assertFails(b.reverse(a), /still has about 1 record.*--allow-data-loss/);
});

scenario("a purged topic switches twice while a node is down", { a: THREE }, async (a, b) => {
  await link(a, b);
  await purge(a, 3);
  await a.restart(3, async () => {
    await b.catchUp(a);
    await b.reverse(a);
    await b.produce("d");
    await a.catchUp(b);
    await a.reverse(b);
    await a.produce("e");
  });
  await a.inSync();
  await b.catchUp(a);
  assert.equal([await a.readCommitted(), await b.readCommitted()], ["de", "abcde"]);
  assert.ok(a.replicas().every(({ log }) => log.endOffset === 5));
});

scenario("an empty partition follows a new primary that starts later", {}, async (a, b) => {
  await link(a, b, "");
  await split(b, async () => {});
  await purge(b, await b.produce("abc"));
  await b.reverse(a);
  await a.catchUp(b);
  assert.is(await a.readCommitted(), "c");
});

scenario("diverged records that end at the new primary's start are saved", {}, async (a, b) => {
  await link(a, b);
  await split(b, () => a.produce("x"));
  await purge(b, await b.produce("de"));
  const [saved] = (await b.reverse(a, SAVE)).saved;
  assert.is(saved && (await b.readCommitted(saved.savedTopic)), "abcx");
});

scenario("a topic that is copied again needs a flag to lose offsets", {}, async (a, b) => {
  await link(a, b);
  await split(b, () => commit(a, "local", 1).then(() => commit(a, "both", 1)));
  await purge(b, await b.produce("def"));
  await commit(b, "both", 6);
  await assertFails(b.reverse(a, SAVE), /1 offset of 1 group \(local\).*--allow-data-loss/);
  await b.reverse(a, { ...SAVE, allowDataLoss: true });
  await a.eventually(async () => assert.is(await committed(a, "both"), 6));
});

const COMPACTED = {
  configs: { "cleanup.policy": "compact", "segment.ms": "1000", "min.cleanable.dirty.ratio": "0" },
};
scenario("a compacted partition without its proof is saved whole", COMPACTED, async (a, b) => {
  await link(a, b);
  await split(b, () => a.produce("x"));
  for (const value of "cde") await b.pass(2000).then(() => b.produce(value));
  await b.eventually(async () => assert.is(await b.readCommitted(), "abcde"));
  const [saved] = (await b.reverse(a, SAVE)).saved;
  assert.is(saved && (await b.readCommitted(saved.savedTopic)), "abcx");
  await a.catchUp(b);
});

scenario(
  "an unproven compacted partition without a tail is copied again",
  COMPACTED,
  async (a, b) => {
    await link(a, b);
    const { topicId } = a.leader();
    await split(b, async () => {});
    for (const value of "cde") await b.pass(2000).then(() => b.produce(value));
    await b.eventually(async () => assert.is(await b.readCommitted(), "abcde"));
    await assertFails(b.reverse(a), /up to 3 records.*--save-diverged/);
    const [saved] = (await b.reverse(a, SAVE)).saved;
    assert.is(saved && (await b.readCommitted(saved.savedTopic)), "abc");
    await a.catchUp(b);
    assert.is.not(a.leader().topicId, topicId);
  },
);

for (const isRemoved of [false, true]) {
  const limits = {
    "max.compaction.lag.ms": "1000",
    "delete.retention.ms": isRemoved ? "5000" : "900000",
  };
  const options = { configs: { ...COMPACTED.configs, ...limits } };
  scenario(
    `a switch keeps a log that ends in a tombstone; removed: ${isRemoved}`,
    options,
    async (a, b) => {
      await link(a, b);
      const { topicId } = a.leader();
      await a.client.producer().send({ ...PARTITION, key: "a", value: null });
      await a.pass(30_000);
      for (const site of [a, b]) assert.is(site.leader().log.compactedTo, 4);
      // A resumed switch has only the logs as proof.
      if (!isRemoved)
        await assertFails(b.reverse(a, {}, interruptedAt(b, /is writable/)), /Interrupted/);
      await b.reverse(a);
      await a.catchUp(b);
      assert.is(a.leader().topicId, topicId);
    },
  );
}

const BRIEF = { "retention.ms": "60000", "segment.ms": "5000" };
const EXPIRING = {
  local: { configs: BRIEF },
  tiered: { a: { settings: WITH_STORE }, configs: { ...BRIEF, "remote.storage.enable": "true" } },
};
for (const [kind, options] of Object.entries(EXPIRING)) {
  for (const isReachable of [true, false]) {
    const outcome = isReachable ? "saved" : "counted if the new primary is unreachable";
    scenario(`expired ${kind} records are ${outcome}`, options, async (a, b) => {
      await link(a, b);
      await split(b, () => a.produce("xy"));
      await b.configure({ "retention.ms": "-1" });
      await b.produce("def");
      if (!isReachable) a.world.network.sever(isBetweenSites);
      await a.restart(1, () => a.pass(70_000));
      await a.pass(40_000);
      a.world.network.sever(() => false);
      const { warnings } = await planReversal(b.context, b.reversalOf(a));
      assert.is(/deleted at least 2 offsets of topic orders/.test(warnings.join()), !isReachable);
      const { saved, lost } = await b.reverse(a, SAVE);
      const expected = isReachable ? [2, undefined] : [undefined, 2];
      assert.equal([saved[0]?.records, lost[0]?.offsets], expected);
      assert.is(a.leader().cleanupHeldUntilMs, -Infinity);
    });
  }
}

for (const [kind, options] of Object.entries(EXPIRING)) {
  scenario(`an old primary that kept running keeps its ${kind} records`, options, async (a, b) => {
    await link(a, b);
    await split(b, () => a.produce("xy"));
    await b.configure({ "retention.ms": "-1" });
    await b.produce("def");
    await a.pass(110_000);
    const { saved, lost } = await b.reverse(a, SAVE);
    assert.equal([saved[0]?.records, lost], [2, []]);
    assert.is(a.leader().cleanupHeldUntilMs, -Infinity);
  });
}

scenario("a rehearsal suspends a running primary only once", { configs: BRIEF }, async (a, b) => {
  await link(a, b);
  await split(b, async () => undefined);
  await a.pass(40_000);
  assert.is(a.leader().cleanupHeldUntilMs, Infinity);
  for (let round = 0; round < 12; round++) {
    await a.produce("z");
    await a.pass(11_000);
    if (round >= 3) assert.is(a.leader().cleanupHeldUntilMs, -Infinity);
  }
  assert.ok(a.leader().log.logStartOffset > 0);
});

scenario("a primary that has a mirror keeps its retention", { configs: BRIEF }, async (a, b) => {
  await link(a, b);
  await a.restart(1, () => a.pass(70_000));
  await a.pass(15_000);
  assert.is(a.leader().log.logStartOffset, a.leader().log.endOffset);
});

for (const end of ["the copy is deleted", "producers continue"]) {
  scenario(`a rehearsal suspends retention until ${end}`, { configs: BRIEF }, async (a, b) => {
    await link(a, b);
    await split(b, async () => undefined);
    await a.restart(1, () => a.pass(70_000));
    await a.pass(40_000);
    assert.is(a.leader().log.logStartOffset, 0);
    if (end === "the copy is deleted")
      (await b.admin.deleteTopics([PARTITION.topic])).forEach(unwrap);
    for (let round = 0; round < 4; round++) {
      if (end === "producers continue") await a.produce("z");
      await a.pass(11_000);
    }
    assert.ok(a.leader().log.logStartOffset > 0);
  });
}

for (const [policy, days] of Object.entries({ delete: 8, "compact,delete": 30 })) {
  const options = { ...SLOW, configs: { "cleanup.policy": policy } };
  scenario(`a vendor's deleted backfill needs the flag with ${policy}`, options, async (a, b) => {
    await imitate(a, REDPANDA);
    await expireAtMirror(a, b, days);
    await assertFails(b.promote(), /still has about 1 record.*--allow-data-loss/);
  });
}

scenario("so does one that is not deleted yet", { ...SLOW, b: SLOW.a }, async (a, b) => {
  await imitate(a, REDPANDA);
  const timestamp = a.world.clock.now() - 8 * DAY_MS;
  await a.client.producer().send({ ...PARTITION, value: "o", timestamp });
  await link(a, b);
  await assertFails(b.promote(), /will delete about 1 record.*--allow-data-loss/);
  await b.mirror(a, { topicConfigs: [{ name: "retention.ms", value: "-1" }] });
  await b.pass(10_000);
  await b.promote();
});

const NAMED = { a: { settings: { ...SLOW.a.settings, "cluster.id": "east" } } };
scenario("a switch ignores deleted expired records with any cluster id", NAMED, async (a, b) => {
  await expireAtMirror(a, b, 8);
  await b.reverse(a);
  assert.is(await b.produce("b"), 2);
});

scenario("and those that are not deleted yet", { ...NAMED, b: SLOW.a }, async (a, b) => {
  const timestamp = a.world.clock.now() - 8 * DAY_MS;
  await a.client.producer().send({ ...PARTITION, value: "o", timestamp });
  await link(a, b);
  await b.reverse(a);
  await assertIdentical(b, a);
});

const FORGETFUL = { "offsets.retention.minutes": 1, "offsets.retention.check.interval.ms": 5000 };
scenario(
  "a replay outlasts group offsets and a switch",
  { b: { settings: FORGETFUL } },
  async (a, b) => {
    await link(a, b);
    await split(b, () => a.produce("xy"));
    const { savedTopic = "" } = (await b.reverse(a, SAVE)).saved[0] ?? {};
    const plan = await planReplay(b.context, savedTopic);
    await replay(b.context, plan);
    await b.pass(80_000);
    assert.equal(await replay(b.context, plan), { records: 0 });
    await a.reverse(b);
    assert.equal((await planReplay(a.context, savedTopic)).steps, []);
    assert.is(await a.readCommitted(), "abcxy");
  },
);

test.run();
