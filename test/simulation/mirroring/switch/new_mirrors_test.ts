// A failback fences no producer if the old primary would reject a topic that it must create.
// Runs in test:full.

import { unwrap } from "@odradek/client";
import { readFencedNames } from "@odradek/operations/mirroring/switch/fences";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { assertFails, assertIdentical, scenariosOf } from "../scenario.ts";
import { type Site, TOPIC } from "../site.ts";
import { link, SAVE, split, THREE } from "./steps.ts";

const test = suite("new mirrors of a failback");
const scenario = scenariosOf(test);
const configs = { "cleanup.policy": "compact" };

async function configureBroker(site: Site, set: Record<string, string>, name = ""): Promise<void> {
  (await site.admin.alterConfigs([{ type: "broker", name, set }])).forEach(unwrap);
  await site.pass(2000);
}

/** Fails over. The old primary then has to create the topic, in one of two ways. */
async function failOver(a: Site, b: Site, state: "deleted" | "diverged"): Promise<void> {
  await a.createTopic("other");
  await link(a, b);
  await split(b, () => a.produce("x"));
  if (state === "deleted") (await a.admin.deleteTopics([TOPIC])).forEach(unwrap);
}

async function assertBlocked(a: Site, b: Site, cause: RegExp): Promise<void> {
  const failure = await b.reverse(a, SAVE).then(() => "no failure", String);
  assert.match(failure, cause, failure);
  assert.match(failure, /^Error: The old primary cannot create topic orders/, failure);
  assert.equal(await readFencedNames(a.client), []);
}

for (const state of ["deleted", "diverged"] as const) {
  for (const rule of ["partitions=2..", "replicas=2..", "retention.ms=..1000", "flush.ms=..1000"]) {
    scenario(
      `the policy ${rule} is an obstacle for a ${state} topic`,
      { configs },
      async (a, b) => {
        await failOver(a, b, state);
        await configureBroker(a, { "odradek.topic.policies": `orders:${rule}` });
        await assertBlocked(a, b, /would have.*odradek.guards.exempt=orders/);
        await configureBroker(a, { "odradek.guards.exempt": TOPIC });
        await b.reverse(a, SAVE);
        await assertIdentical(b, a);
      },
    );
  }

  scenario(`a ${state} topic that follows the policies is created`, { configs }, async (a, b) => {
    await failOver(a, b, state);
    const policies = "*:name=o*,orders:replicas=1,orders:cleanup.policy=compact";
    await configureBroker(a, { "odradek.topic.policies": policies });
    await b.reverse(a, SAVE);
    await assertIdentical(b, a);
  });

  scenario(`too few brokers block a ${state} topic`, { a: THREE, configs }, async (a, b) => {
    await failOver(a, b, state);
    await configureBroker(a, { "cordoned.log.dirs": "*" }, "3");
    await assertBlocked(a, b, /replication factor of 3 cannot be reached/);
    await configureBroker(a, { "cordoned.log.dirs": "" }, "3");
    await b.reverse(a, SAVE);
    await assertIdentical(b, a);
  });
}

scenario("the default replication factor is checked too", {}, async (a, b) => {
  await link(a, b);
  await split(b, async () => (await a.admin.deleteTopics([TOPIC])).forEach(unwrap));
  await a.restart(1, () => (a.settings["default.replication.factor"] = 3));
  await assertFails(b.reverse(a), /cannot create topic orders.*replication factor of 3/);
});

test.run();
