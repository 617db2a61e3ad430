// What a resync may delete without --discard-writes.
// Runs in test:full.

import { alterLink } from "@odradek/operations/mirroring/requests";
import { fenceTopics } from "@odradek/operations/mirroring/switch/fences";
import { readSwitchTopics } from "@odradek/operations/mirroring/switch/requests";
import { planResync, resync } from "@odradek/operations/mirroring/switch/resync";
import type { OperationContext } from "@odradek/operations/operation";
import { Fetch } from "@odradek/protocol/messages/fetch";
import { AlterMirror, FORCED_RESYNC } from "@odradek/protocol/messages/odradek/mirrors";
import { SCHEMAS_TOPIC } from "@odradek/protocol/messages/odradek/schema_log";
import { CompareMirror } from "@odradek/protocol/messages/odradek/switches";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { assertFails, assertIdentical, scenariosOf } from "../scenario.ts";
import { PARTITION, TOPIC } from "../site.ts";
import { commit, committed, interruptedAt, link, split } from "./steps.ts";

const test = suite("resync");
const scenario = scenariosOf(test);

function recording(context: OperationContext, warnings: string[]): OperationContext {
  const report: OperationContext["report"] = (event) => {
    if (event.type === "warning") warnings.push(event.message);
    context.report(event);
  };
  return { ...context, report };
}

scenario("a primary is never replaced with its own mirror", {}, async (a, b) => {
  await link(a, b);
  await a.mirror(b);
  await a.reports(/already had it/);
  for (const discards of [false, true])
    await assertFails(a.resync(TOPIC, discards), /mirror of this one/);
  assert.is(await a.produce("d"), 3);
});

scenario("it counts the records at both ends that only this cluster has", {}, async (a, b) => {
  await link(a, b, "abcde");
  await split(b, () => a.produce("fghi"));
  await b.produce("xyz");
  await a.admin.deleteRecords([{ ...PARTITION, offset: 2 }]);
  await assertFails(
    b.resync(),
    /up to 5 records.*offsets 0 to 1.*offsets 5 to 7.*--discard-writes/,
  );
  await b.resync(TOPIC, true);
  await b.eventually(async () => assert.is(await b.readCommitted(), "cdefghi"));
});

scenario("a write after the plan stops it, and no fence remains", {}, async (a, b) => {
  await link(a, b);
  await b.promote();
  const plan = await planResync(b.context, "a", { topic: TOPIC });
  assert.equal(plan.obstacles, []);
  await assertFails(resync(interruptedAt(b, /Fenced/), plan), /Interrupted/);
  await b.eventually(() => b.produce("x"));
  await assertFails(resync(b.context, plan), /Nothing was deleted.*up to 1 record/);
  await b.eventually(() => b.produce("y"));
  assert.is(await b.readCommitted(), "abcxy");
});

scenario("an interruption after the replacement reports no fence", {}, async (a, b) => {
  const warnings: string[] = [];
  await link(a, b);
  await b.promote([TOPIC]);
  const plan = await planResync(b.context, "a", { topic: TOPIC });
  const interruption = new AbortController();
  b.edit(AlterMirror, (response) => {
    interruption.abort(new Error("Interrupted"));
    return response;
  });
  const context = recording({ ...b.context, signal: interruption.signal }, warnings);
  await assertFails(resync(context, plan), /Interrupted/);
  await assertIdentical(a, b);
  assert.equal(warnings, []);
});

scenario("it warns if it cannot lift its fence", {}, async (a, b) => {
  const warnings: string[] = [];
  await link(a, b);
  await b.promote();
  const plan = await planResync(b.context, "a", { topic: TOPIC });
  const context = interruptedAt(b, /Fenced/);
  context.signal.addEventListener("abort", () => b.world.network.sever(() => true));
  await assertFails(resync(recording(context, warnings), plan), /Interrupted/);
  assert.match(warnings.join(), /orders may still be fenced.*mirror unfence/);
});

for (const phase of ["plan", "execution"]) {
  scenario(`a failed ${phase} reports the fence of a killed resync`, {}, async (a, b) => {
    const warnings: string[] = [];
    await link(a, b);
    await b.promote([TOPIC]);
    const plan = await planResync(b.context, "a", { topic: TOPIC });
    await b.produce("x");
    const topics = [...(await readSwitchTopics(b.context, "a")).values()];
    const orders = topics.filter(({ name }) => name === TOPIC);
    await fenceTopics(b.context, orders);
    if (phase === "plan") {
      const blocked = await planResync(b.context, "a", { topic: TOPIC });
      assert.match(blocked.obstacles.join(), /up to 1 record/);
      warnings.push(...blocked.warnings);
    } else await assertFails(resync(recording(b.context, warnings), plan), /Nothing was deleted/);
    assert.match(warnings.join(), /orders is still fenced.*mirror unfence orders/);
    await assertFails(b.produce("y"), /fenced/);
    await b.resync(TOPIC, true);
    await assertIdentical(a, b);
  });
}

scenario("it needs the flag only while it cannot compare the logs", {}, async (a, b) => {
  await link(a, b);
  a.edit(Fetch, (response) => ({
    ...response,
    responses: response.responses.map((topic) => ({
      ...topic,
      partitions: topic.partitions.map((one) => ({ ...one, records: null })),
    })),
  }));
  await assertFails(b.resync(), /Cannot tell.*--discard-writes/);
  a.edit(Fetch, (response) => response);
  await b.resync();
  await assertIdentical(a, b);
});

scenario("the registry's topic keeps its durability", {}, async (a, b) => {
  await a.createTopic(SCHEMAS_TOPIC, { "cleanup.policy": "compact" });
  await b.createTopic(SCHEMAS_TOPIC, {
    "cleanup.policy": "compact",
    "flush.messages": "1",
    "min.insync.replicas": "2",
  });
  await b.mirror(a);
  await b.reports(/already had it/);
  await b.resync(SCHEMAS_TOPIC);
  await b.catchUp(a, SCHEMAS_TOPIC);
  const { isMirror, flushMessages, inSyncReplicasMin } = b.leader(SCHEMAS_TOPIC).config;
  assert.equal([isMirror, flushMessages, inSyncReplicasMin], [true, 1, 2]);
});

scenario("only offsets that the link does not copy again need the flag", {}, async (a, b) => {
  await link(a, b);
  await commit(a, "copied", 2);
  await b.eventually(async () => assert.is(await committed(b, "copied"), 2));
  await b.resync();
  await b.catchUp(a);
  await commit(a, "moved", 1);
  await b.promote();
  const plan = await planResync(b.context, "a", { topic: TOPIC });
  assert.equal(plan.obstacles, []);
  await commit(b, "local", 1);
  await commit(b, "moved", 3);
  const loss = /2 offsets of 2 groups \(local, moved\).*--discard-writes/;
  await assertFails(b.resync(), loss);
  await assertFails(resync(b.context, plan), loss);
  await b.resync(TOPIC, true);
  await b.eventually(async () => assert.is(await committed(b, "moved"), 1));
  await b.eventually(async () => assert.is(await committed(b, "copied"), 2));
});

for (const discardWrites of [false, true]) {
  scenario(`one at each site leaves a copy; with the flag: ${discardWrites}`, {}, async (a, b) => {
    await link(a, b);
    await b.promote();
    await a.mirror(b);
    const request = { topic: TOPIC, discardWrites };
    const atA = await planResync(a.context, "b", request);
    const atB = await planResync(b.context, "a", request);
    assert.equal([...atA.obstacles, ...atB.obstacles], []);
    // Neither deletes before both have compared.
    for (const site of [a, b]) site.edit(CompareMirror, (one) => site.pass(2000).then(() => one));
    await assertFails(Promise.all([resync(a.context, atA), resync(b.context, atB)]), /is fenced/);
    await a.pass(20_000);
    assert.equal([await a.readCommitted(), await b.readCommitted()], ["abc", "abc"]);
  });
}

scenario("it stops at a source that a switch has fenced", {}, async (a, b) => {
  await link(a, b);
  await b.promote();
  const plan = await planResync(b.context, "a", { topic: TOPIC });
  await assertFails(b.reverse(a, {}, interruptedAt(b, /Fenced/)), /Interrupted/);
  await assertFails(resync(b.context, plan), /Nothing was deleted.*is fenced/);
  await b.reverse(a);
  await assertIdentical(b, a);
});

scenario("a switch that a resync overtakes does not report success", {}, async (a, b) => {
  await link(a, b);
  await b.promote();
  const { source } = await planResync(b.context, "a", { topic: TOPIC });
  // The request of a forced resync arrives late, while the switch fences the old primary.
  const request = { link: "a", action: "resync", topicId: b.leader().topicId, source } as const;
  const connect = a.client.link.bind(a.client);
  a.client.link = async (...target) => {
    if (a.replicas()[0]?.origin === "fenced") {
      a.client.link = connect;
      await alterLink(b.context, { ...request, endOffsetSum: FORCED_RESYNC });
    }
    return await connect(...target);
  };
  await assertFails(b.reverse(a), /A resync has made this cluster mirror/);
  await b.pass(10_000);
  await b.reverse(a);
  assert.is(await b.produce("d"), 3);
});

scenario("a cycle is found without a common id or batch", {}, async (a, b) => {
  await link(a, b, "");
  await b.resync();
  await b.catchUp(a);
  await a.mirror(b);
  await assertFails(a.resync(), /mirror of this one/);
});

scenario("a request without a comparison deletes nothing, unless forced", {}, async (a, b) => {
  const resyncUncompared = async (): Promise<void> => {
    const { topicId, source } = await planResync(b.context, "a", { topic: TOPIC });
    await alterLink(b.context, { link: "a", action: "resync", topicId, source });
  };
  await link(a, b);
  await assertFails(resyncUncompared(), /has not compared its logs/);
  const plan = await planResync(b.context, "a", { topic: TOPIC, discardWrites: true });
  await resync(b.context, { ...plan, isUnchecked: true });
  await b.catchUp(a);
  await b.promote([TOPIC]);
  await assertFails(resyncUncompared(), /has not compared its logs/);
  assert.is(await b.produce("d"), 3);
});

test.run();
