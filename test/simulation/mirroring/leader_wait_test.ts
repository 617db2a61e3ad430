// Commands that make a topic writable return only when its leaders accept records.
// Runs in test:full.

import { unwrap } from "@odradek/client";
import { failOver } from "@odradek/operations/mirroring/cutover";
import { waitForLeaders } from "@odradek/operations/mirroring/leader_wait";
import { abortSwitch } from "@odradek/operations/mirroring/switch/abort";
import { planUnfence, unfence } from "@odradek/operations/mirroring/switch/fences";
import { planResync, resync } from "@odradek/operations/mirroring/switch/resync";
import type { OperationContext } from "@odradek/operations/operation";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { assertFails, scenariosOf } from "./scenario.ts";
import { type Site, TOPIC } from "./site.ts";
import { interruptedAt, link, THREE } from "./switch/steps.ts";

const test = suite("mirror leader wait");
const scenario = scenariosOf(test);
const PARTITIONS = 3;

function recording(site: Site, warnings: string[]): OperationContext {
  return { ...site.context, report: (one) => one.type === "warning" && warnings.push(one.message) };
}

/** Every broker gets a leader, so that two of them learn of a change after the controller. */
async function linkAllBrokers(a: Site, b: Site): Promise<void> {
  (await a.admin.createPartitions([{ name: TOPIC, partitions: PARTITIONS }])).forEach(unwrap);
  await link(a, b);
}

function assertWritable(site: Site): void {
  for (let i = 0; i < PARTITIONS; i++) site.leader(TOPIC, i).check("write");
}

scenario("a failover waits for the leaders", { b: THREE }, async (a, b) => {
  const warnings: string[] = [];
  await linkAllBrokers(a, b);
  await failOver(recording(b, warnings), { link: a.name });
  assertWritable(b);
  assert.equal(warnings, []);
});

scenario("a failed resync waits for the leaders", { b: THREE }, async (a, b) => {
  await linkAllBrokers(a, b);
  await b.promote();
  const plan = await planResync(b.context, a.name, { topic: TOPIC });
  await b.produce("x");
  await assertFails(resync(b.context, plan), /Nothing was deleted/);
  assertWritable(b);
});

scenario("a failed resync keeps its error if the wait is interrupted", {}, async (a, b) => {
  const warnings: string[] = [];
  await linkAllBrokers(a, b);
  await b.promote();
  const plan = await planResync(b.context, a.name, { topic: TOPIC });
  await b.produce("x");
  const interruption = new AbortController();
  let liftedMs = NaN;
  const report: OperationContext["report"] = (event) => {
    if (event.type === "warning") warnings.push(event.message);
    if (event.type !== "step" || !event.message.startsWith("Lifted")) return;
    liftedMs = b.world.clock.monotonic();
    b.world.network.sever(() => true);
    void b.pass(1000).then(() => interruption.abort(new Error("Interrupted")));
  };
  const context = { ...b.context, signal: interruption.signal, report };
  await assertFails(resync(context, plan), /Nothing was deleted/);
  assert.ok(b.world.clock.monotonic() - liftedMs < 2000, "The interruption was ignored");
  assert.equal(warnings, ["Writes to 1 topic (orders) may still fail. Interrupted"]);
  assertWritable(b);
});

scenario("a promotion waits for the leaders", { b: THREE }, async (a, b) => {
  await linkAllBrokers(a, b);
  await b.promote([TOPIC]);
  assertWritable(b);
});

for (const command of ["unfence", "abort"]) {
  scenario(`an ${command} waits for the leaders`, { a: THREE }, async (a, b) => {
    await linkAllBrokers(a, b);
    for (const lagging of ["a-1", "a-2", "a-3"]) {
      await assertFails(b.reverse(a, {}, interruptedAt(b, /Fenced/)), /Interrupted/);
      const plan = await planUnfence(a.context);
      // Elections outdate the leader epochs of the plan.
      for (const id of [1, 2, 3]) await a.restart(id).then(() => a.inSync());
      a.world.network.sever((from, to) => from.startsWith("a-") && to.startsWith(lagging));
      const healed = a.pass(1000).then(() => a.world.network.sever(() => false));
      if (command === "unfence") await unfence(a.context, plan);
      else await abortSwitch(b.context, b.reversalOf(a), plan.topics);
      assertWritable(a);
      await healed;
      await b.catchUp(a);
    }
  });
}

scenario("the wait ends when a dead leader is replaced", { a: THREE }, async (a) => {
  const warnings: string[] = [];
  await a.produce("a");
  const { leaderId, leaderEpoch } = a.leader();
  a.nodes.machines[leaderId - 1]?.unsupervise();
  a.nodes.machines[leaderId - 1]?.crash("kill");
  await waitForLeaders(recording(a, warnings), [TOPIC]);
  assert.equal(warnings, []);
  assert.ok(a.replicas().some((one) => one.isLeader && one.leaderEpoch > leaderEpoch));
});

scenario("the wait is limited if no broker responds", {}, async (a) => {
  const warnings: string[] = [];
  await a.produce("a");
  const startMs = a.world.clock.monotonic();
  a.world.network.sever(() => true);
  await waitForLeaders(recording(a, warnings), [TOPIC]);
  assert.match(warnings.join(), /orders.* may still fail.*health/);
  assert.ok(a.world.clock.monotonic() - startMs < 20_000);
});

scenario("an interrupted wait causes a warning", {}, async (a) => {
  const warnings: string[] = [];
  const context = {
    ...recording(a, warnings),
    signal: AbortSignal.abort(new Error("Interrupted")),
  };
  await assertFails(waitForLeaders(context, [TOPIC]), /Interrupted/);
  assert.match(warnings.join(), /orders.* may still fail/);
});

scenario("a leaderless topic causes a warning; a deleted one none", { a: THREE }, async (a) => {
  const warnings: string[] = [];
  const single = { name: "single", partitions: PARTITIONS, replicationFactor: 1 };
  (await a.admin.createTopics([single])).forEach(unwrap);
  await a.restart(3, () => waitForLeaders(recording(a, warnings), [TOPIC, "single", "deleted"]));
  assert.is(warnings.length, 1);
  assert.match(warnings.join(), /1 topic \(single\) may still fail.*no leader/);
});

test.run();
