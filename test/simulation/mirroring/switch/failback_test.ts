// Reversals after a failover, where the old primary has records that the new one lacks.
// Runs in test:full.

import { unwrap } from "@odradek/client";
import { createBackup } from "@odradek/operations/backup/backups";
import { planReversal } from "@odradek/operations/mirroring/switch/plan";
import { planReplay, replay } from "@odradek/operations/mirroring/switch/replay";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { backUp, restore } from "../../cluster/outages/backups.ts";
import { assertFails, assertIdentical, scenariosOf } from "../scenario.ts";
import { batchesOf, type Site, TOPIC, WITH_STORE } from "../site.ts";
import {
  beginTransaction,
  commit,
  committed,
  interruptedAt,
  link,
  SAVE,
  split,
  THREE,
} from "./steps.ts";

const test = suite("failback");
const scenario = scenariosOf(test);

/** Returns the saved values, and whether the topic has kept its id. */
async function failBack(a: Site, b: Site): Promise<[saved: string, isInPlace: boolean]> {
  const { topicId } = a.leader();
  const [saved] = (await b.reverse(a, SAVE)).saved;
  await a.catchUp(b);
  return [saved ? await b.readCommitted(saved.savedTopic) : "", a.leader().topicId === topicId];
}

scenario(
  "diverged records are saved once, truncated, and replayed once",
  { a: THREE },
  async (a, b) => {
    await link(a, b);
    await split(b, () => a.produce("xyz").then(() => commit(a, "local", 6)));
    await b.produce("de");
    await assertFails(b.reverse(a), /up to 3 records of topic orders. Add --save-diverged/);
    for (const step of [/Fenced/, /Saved/, /Truncated/]) {
      await assertFails(b.reverse(a, SAVE, interruptedAt(b, step)), /Interrupted/);
      await a.restart(a.replicas()[0]?.leaderId);
      await a.inSync();
    }
    assert.equal(await failBack(a, b), ["", true]);
    await assertIdentical(b, a);
    assert.is(await committed(a, "local"), 3);
    const saved =
      (await b.admin.listTopics()).find(({ name }) => name.includes(".diverged-"))?.name ?? "";
    assert.is(await b.readCommitted(saved), "xyz");
    const plan = await planReplay(b.context, saved);
    assert.equal(
      [await replay(b.context, plan), await replay(b.context, plan)],
      [{ records: 3 }, { records: 0 }],
    );
    await assertFails(planReplay(b.context, TOPIC), /no saved records/);
    await a.reverse(b);
    assert.is(await a.readCommitted(), "abcdexyz");
  },
);

for (const later of ["", "defghi"]) {
  scenario(
    `a replica that was down truncates after ${later.length} new records`,
    { a: THREE },
    async (a, b) => {
      await link(a, b);
      await split(b, async () => {
        await a.produce("x");
        await a.restart(a.leader().nodeId);
        await a.inSync();
        await a.produce("yz");
      });
      await b.produce(later);
      await a.restart(a.leader().nodeId, async () => {
        assert.equal(await failBack(a, b), ["xyz", true]);
        if (later !== "") await a.reverse(b);
      });
      await a.inSync();
      for (const replica of a.replicas())
        assert.equal(await batchesOf(replica), await batchesOf(b.leader()));
    },
  );
}

scenario(
  "a log whose diverged records are deleted restarts before them",
  { a: THREE },
  async (a, b) => {
    await link(a, b);
    await split(b, () => a.produce("xy"));
    (await a.admin.deleteRecords([{ topic: TOPIC, partition: 0, offset: 5 }])).forEach(unwrap);
    await b.produce("defg");
    assert.equal(await failBack(a, b), ["", true]);
    assert.is(await a.readCommitted(), "defg");
  },
);

scenario("an old primary that has lost mirrored records gets them back", {}, async (a, b) => {
  await link(a, b);
  await a.leader().log.flush();
  const [{ directory }, disk] = [a.leader().log, a.nodes.machines[0]?.disk];
  assert.ok(disk);
  // With its generation file, a replay would bring the lost records back.
  const files = backUp(disk, directory).filter(({ path }) => !path.endsWith(".deleted"));
  await a.produce("de");
  await b.catchUp(a);
  await split(b, async () => {
    a.nodes.machines[0]?.crash("kill");
    await a.restart(1, () => restore(disk, directory, files));
    assert.is(await a.produce("x"), 3);
  });
  await b.produce("f");
  assert.equal(await failBack(a, b), ["x", true]);
  await assertIdentical(b, a);
});

const COMPACTED = {
  "cleanup.policy": "compact",
  "segment.ms": "1000",
  "min.cleanable.dirty.ratio": "0",
};

for (const [policy, step, endOffset] of [
  ["delete", /Truncated/, 5],
  ["compact", /Saved/, 8],
] as const) {
  scenario(
    `a split transaction is saved whole, with the policy ${policy}`,
    { configs: { "cleanup.policy": policy } },
    async (a, b) => {
      const [end] = [await beginTransaction(a, "x"), await beginTransaction(a, "!")];
      await link(a, b);
      await split(b, () => end("y"));
      await assertFails(b.reverse(a, SAVE, interruptedAt(b, step)), /Interrupted/);
      await a.pass(70_000);
      assert.is(a.leader().log.endOffset, endOffset);
      await b.reverse(a, { saveDiverged: policy === "compact" });
      await assertIdentical(b, a);
      const saved = (await b.admin.listTopics()).find(({ name }) => name.includes(".diverged-"));
      assert.equal([await a.readCommitted(), await b.readCommitted(saved?.name)], ["abc", "xy"]);
    },
  );
}

scenario(
  "keys that diverged records have compacted away return",
  { a: THREE, configs: COMPACTED },
  async (a, b) => {
    await link(a, b);
    await split(b, async () => {
      for (const value of "axy") await a.pass(2000).then(() => a.produce(value));
      await a.eventually(() =>
        assert.ok(a.replicas().every(({ log }) => (log.compactedTo ?? 0) > 3)),
      );
    });
    await b.produce("d");
    await a.restart(3, async () => assert.equal(await failBack(a, b), ["axy", false]));
    await a.inSync();
    await assertIdentical(b, a);
  },
);

const BRIEF = { configs: { ...COMPACTED, "delete.retention.ms": "60000" } };
scenario("a compacted topic that may miss tombstones is copied again", BRIEF, async (a, b) => {
  await link(a, b);
  await split(b, async () => {});
  await b.produce("d");
  await b.pass(60_000);
  assert.equal(await failBack(a, b), ["", false]);
});

const TIERED = {
  "remote.storage.enable": "true",
  "segment.ms": "5000",
  "local.retention.ms": "1000",
};
for (const isUploaded of [false, true]) {
  const options = { a: { settings: WITH_STORE }, configs: TIERED };
  scenario(
    `tiering and backups continue; diverged uploads: ${isUploaded}`,
    options,
    async (a, b) => {
      const uploaded = (offset: number) =>
        a.eventually(() => assert.is(a.leader().log.localStartOffset, offset));
      await link(a, b);
      await uploaded(3);
      if (!isUploaded)
        await a.configure({ "local.retention.ms": "3600000", "segment.ms": "3600000" });
      await split(b, () => a.produce("xy"));
      await uploaded(isUploaded ? 5 : 3);
      await createBackup(a.client);
      await b.produce("def");
      assert.equal(await failBack(a, b), ["xy", !isUploaded]);
      await a.configure({ "local.retention.ms": "1000" });
      await uploaded(6);
      assert.is(await a.readCommitted(), "abcdef");
      assert.is((await createBackup(a.client)).exceptionCount, 0);
    },
  );
}

const RECOPIED: Record<string, [saved: string, change: (a: Site, b: Site) => Promise<unknown>]> = {
  "recreated at the new primary": [
    "abcx",
    async (_, b) => {
      await b.admin.deleteTopics([TOPIC]);
      await b.createTopic();
      await b.produce("defgh");
    },
  ],
  "trimmed at the new primary": [
    "abcx",
    async (_, b) => {
      await b.produce("defgh");
      await b.admin.deleteRecords([{ topic: TOPIC, partition: 0, offset: 6 }]);
    },
  ],
  "enlarged at the old primary": [
    "xy",
    async (a) => {
      await a.admin.createPartitions([{ name: TOPIC, partitions: 2 }]);
      await a.eventually(() =>
        a.client.producer().send({ topic: TOPIC, partition: 1, value: "y" }),
      );
    },
  ],
};
for (const [name, [expected, change]] of Object.entries(RECOPIED)) {
  scenario(`a topic that was ${name} is saved and copied again`, {}, async (a, b) => {
    await link(a, b);
    await split(b, () => a.produce("x"));
    await change(a, b);
    const [saved, isInPlace] = await failBack(a, b);
    assert.equal([[...saved].sort().join(""), isInPlace], [expected, false]);
    a.client = a.connect();
    assert.is(await a.readCommitted(), await b.readCommitted());
  });
}

scenario("a topic of only the old primary stays, and a deleted one returns", {}, async (a, b) => {
  await link(a, b);
  await split(b, () => a.createTopic("own"));
  (await a.admin.deleteTopics([TOPIC])).forEach(unwrap);
  assert.match(
    (await planReversal(b.context, b.reversalOf(a))).warnings.join(),
    /not copied 1 topic \(own\)/,
  );
  await b.reverse(a);
  await assertIdentical(b, a);
  assert.is.not(a.leader().topicId, b.leader().topicId);
  assert.is(await a.produce("o", "own"), 0);
});

scenario("the older of two primaries cannot truncate the newer", {}, async (a, b) => {
  await link(a, b);
  await b.reverse(a);
  await a.catchUp(b);
  await split(a, () => b.produce("x"));
  await a.produce("d");
  await assertFails(b.reverse(a, SAVE), /exchange the two clusters/);
  assert.equal(await failBack(b, a), ["x", true]);
});

scenario("a shorter retention at the new primary needs a flag", {}, async (a, b) => {
  await link(a, b);
  await split(b, () => a.pass(20_000));
  await b.produce("d");
  await b.configure({ "retention.ms": "15000" });
  await b.pass(500);
  await assertFails(b.reverse(a), / expire .*\. Use --allow-data-loss/);
});

test.run();
