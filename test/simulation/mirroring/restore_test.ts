// Restores of mirrors, and into clusters that have had one.
// Runs in test:full, for about 5 s.

import { loadCopyAppends } from "@odradek/broker/features/restore/load";
import { loadCopyDecisions } from "@odradek/controller/requests/copies";
import { createBackup } from "@odradek/operations/backup/backups";
import { executeRestore } from "@odradek/operations/restore/execute";
import { findRestoreWork, planRestore } from "@odradek/operations/restore/plan";
import { createCopy } from "@odradek/operations/restore/topics";
import { restoreRecords } from "@odradek/operations/restore/records";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { openBackup } from "../../../packages/cli/restore/backup_source.ts";
import { assertFails, scenariosOf } from "./scenario.ts";
import { PARTITION, type Site, TOPIC, WITH_STORE } from "./site.ts";
import { link, SAVE, split } from "./switch/steps.ts";

await Promise.all([loadCopyAppends(), loadCopyDecisions()]);

const test = suite("mirrors and restores");
const scenario = scenariosOf(test);
const STORES = { a: { settings: WITH_STORE }, b: { settings: WITH_STORE } };

async function backUp({ client, bucket }: Site) {
  assert.ok(bucket);
  await createBackup(client);
  const secret = WITH_STORE["odradek.backup.secret"];
  return await openBackup({ objects: bucket.connect(), keyPrefix: "" }, { secret });
}

scenario("a former mirror does not count as restored", STORES, async (a, b) => {
  await b.mirror(a);
  await b.catchUp(a);
  await b.failOver();
  await b.alter("delete");
  await a.produce("abc");
  const source = await backUp(a);
  await assertFails(executeRestore(b.context, { source }), /Topic orders already exists/);
});

scenario("a mirror that appears during a restore does not count", STORES, async (a, b) => {
  await a.createTopic("other");
  const request = { source: await backUp(a) };
  for (const { name, creation } of (await findRestoreWork(b.context, request)).topics) {
    if (name !== TOPIC) await createCopy(b.context, creation);
  }
  await b.mirror(a, { topicPattern: TOPIC });
  await b.catchUp(a);
  await assertFails(executeRestore(b.context, request), /Topic orders already exists/);
  await b.failOver();
  await assertFails(executeRestore(b.context, request), /Topic orders already exists/);
});

scenario("a restore resumes in a cluster that has had a link", STORES, async (a, b) => {
  await b.mirror(a, { topicPattern: "none" });
  await b.alter("delete");
  await a.createTopic("other");
  await Promise.all([a.produce("abc"), a.produce("xyz", "other")]);
  const request = { source: await backUp(a) };
  const { topics } = await findRestoreWork(b.context, request);
  const created = await Promise.all(
    topics.map(async (one) => ({ ...one, topicId: await createCopy(b.context, one.creation) })),
  );
  await restoreRecords(b.context, request, created.slice(1));
  assert.match((await planRestore(b.context, request)).warnings.join(), /completed 1 topic/);
  await executeRestore(b.context, request);
  assert.equal([await b.readCommitted(), await b.readCommitted("other")], ["abc", "xyz"]);
});

scenario("a halted mirror is named, and restored as a writable topic", STORES, async (a, b) => {
  await a.produce("ab");
  await b.mirror(a);
  await b.catchUp(a);
  await b.restart(1, async () => {
    await a.admin.deleteRecords([{ ...PARTITION, offset: await a.produce("cde") }]);
  });
  await b.reports(/halted/);
  await b.pass(6000);
  const request = { source: await backUp(b), topic: TOPIC, as: "copy" };
  const { warnings } = await planRestore(b.context, request);
  assert.match(warnings.join(), /has 1 mirror \(orders\).*had halted for 1 topic/);
  await executeRestore(b.context, request);
  await b.produce("x", "copy");
  assert.is(await b.readCommitted("copy"), "abx");
});

scenario("a restored mirror inherits what its source did", STORES, async (a, b) => {
  await a.configure({ "retention.bytes": "-1" });
  await link(a, b);
  const request = { source: await backUp(b), topic: TOPIC, as: "copy" };
  const [topic] = (await findRestoreWork(b.context, request)).topics;
  const keys = topic?.creation.configs.map(({ name }) => name).sort();
  assert.equal(keys, ["cleanup.policy", "delete.retention.ms", "retention.bytes"]);
});

scenario(
  "a point of the old primary has the new history after a failback",
  STORES,
  async (a, b) => {
    await link(a, b);
    await split(b, () => a.produce("xy"));
    const before = await backUp(a);
    await b.produce("def");
    await b.reverse(a, SAVE);
    await a.catchUp(b);
    for (const [as, source] of Object.entries({ before, after: await backUp(a) })) {
      await executeRestore(a.context, { source, topic: TOPIC, as });
    }
    assert.is(await a.readCommitted("before"), "abcxy");
    assert.is(await a.readCommitted("after"), "abcdef");
  },
);

test.run();
