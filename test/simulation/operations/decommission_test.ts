// Decommissioning under load: a running node, a dead one, an interrupted run and a cancelled one.
// Runs in test:full.

import { unwrap } from "@odradek/client";
import { executeCancel, planCancel, readCancelPlan } from "@odradek/operations/decommission/cancel";
import { executeDecommission, uncordon } from "@odradek/operations/decommission/execute";
import { hostedBy, planDecommission } from "@odradek/operations/decommission/plan";
import { brokerOf } from "@odradek/operations/snapshot/snapshot";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { OperatedCluster, TOPIC } from "./operated_cluster.ts";

const test = suite("decommission");

const FOUR = { brokers: [1, 2, 3, 4] };

function stopper(nodes: OperatedCluster) {
  return async ({ id }: { readonly id: number }): Promise<void> => {
    // The node runs on for a while, and must not make itself a voter again.
    await new Promise<void>((resolve) => nodes.world.clock.schedule(3000, resolve));
    assert.not.ok([...(nodes.machine(id).running?.voters() ?? [])].some((one) => one.id === id));
    nodes.machine(id).unsupervise();
    nodes.machine(id).stop();
  };
}

async function expectGone(nodes: OperatedCluster, id: number): Promise<void> {
  const snapshot = await nodes.snapshot();
  const rest = FOUR.brokers.filter((other) => other !== id);
  assert.equal(
    snapshot.brokers.map((broker) => broker.id),
    rest,
  );
  assert.equal(
    snapshot.quorum?.voters.map((voter) => voter.id),
    rest,
  );
  for (const { replicas, isr } of snapshot.partitions) {
    assert.equal([replicas.toSorted(), isr.toSorted()], [rest, rest]);
  }
  assert.equal(planDecommission(snapshot, { id }).steps, []);
  const resource = { type: "topic", name: TOPIC } as const;
  const configs = unwrap(
    (await nodes.call(nodes.client.admin.describeConfigs([resource]))).get(resource),
  );
  assert.equal(
    configs.filter(({ name, value }) => name.includes("throttled") && value),
    [],
  );
  await nodes.verifyRecords();
}

test("the active controller is cordoned, emptied, removed and unregistered", async () => {
  const nodes = await OperatedCluster.start(FOUR);
  nodes.startLoad();
  const snapshot = await nodes.snapshot();
  const id = snapshot.quorum?.leaderId ?? -1;
  const { steps, obstacles } = planDecommission(snapshot, { id });
  assert.equal(obstacles, []);
  const verbs = steps.map((step) => step.split(" ")[0]);
  assert.equal(verbs, ["Cordon", "Reassign", "Remove", "Wait", "Unregister"]);
  const result = await nodes.call(
    executeDecommission(nodes.context(), { id, stop: stopper(nodes) }),
  );
  const movedPartitions = hostedBy(snapshot, id).length;
  assert.equal(result, { movedPartitions, isVoteRemoved: true, isUnregistered: true });
  await expectGone(nodes, id);
  await nodes.startAll([id]);
  const reused = brokerOf(await nodes.snapshot(), id);
  assert.equal([reused?.state, reused?.isCordoned], ["live", false], "the id can be used again");
});

test("a dead node is decommissioned from the other replicas", async () => {
  const settings = { "odradek.format.release.version": "4.4-IV2" };
  const nodes = await OperatedCluster.start({ ...FOUR, settings });
  nodes.startLoad();
  await nodes.pass(2000);
  await nodes.lose(4);
  await nodes.call(executeDecommission(nodes.context(), { id: 4 }));
  await expectGone(nodes, 4);
  const controllers = nodes.machine(1).running?.controller.image.controllers.keys() ?? [];
  assert.equal([...controllers].sort(), [1, 2, 3]);
});

/** Interrupts the decommission of node 4 when some of its replicas have moved. */
async function interrupted(): Promise<OperatedCluster> {
  const nodes = await OperatedCluster.start(FOUR);
  nodes.startLoad(4000);
  await nodes.pass(6000);
  await nodes.stopLoad();
  nodes.startLoad();
  const before = hostedBy(await nodes.snapshot(), 4).length;
  const abort = new AbortController();
  const options = { id: 4, throttleBytesPerSecond: 4096, concurrency: 0.1 };
  const running = executeDecommission(nodes.context(abort.signal), options).catch(String);
  await nodes.untilSnapshot("it is half way", (snapshot) => {
    const left = hostedBy(snapshot, 4);
    return left.length < before && left.some(({ removing }) => removing.length > 0);
  });
  abort.abort("interrupted");
  assert.is(await nodes.call(running), "interrupted");
  return nodes;
}

test("an interrupted decommission resumes, and new topics avoid the broker meanwhile", async () => {
  const nodes = await interrupted();
  await nodes.createTopic("later", { partitions: 4, replicationFactor: 3 });
  const snapshot = await nodes.snapshot();
  const left = hostedBy(snapshot, 4);
  assert.ok(left.length > 0 && left.every(({ topic }) => topic === TOPIC));
  assert.not.match(planDecommission(snapshot, { id: 4 }).steps.join(), /Cordon/);
  await nodes.call(executeDecommission(nodes.context(), { id: 4, stop: stopper(nodes) }));
  await expectGone(nodes, 4);
});

test("a dedicated controller loses its vote, and is stopped by a second run", async () => {
  const nodes = await OperatedCluster.start({ voters: [1, 2, 3, 7] });
  const { steps } = planDecommission(await nodes.snapshot(), { id: 7 });
  assert.equal(steps, ["Remove node 7 from the voters"]);
  const fail = () => Promise.reject(new Error("ssh failed"));
  const failure = nodes.failureOf(executeDecommission(nodes.context(), { id: 7, stop: fail }));
  assert.is(await failure, "ssh failed");
  await nodes.pass(3000);
  const remaining = async () => planDecommission(await nodes.snapshot(), { id: 7 }).steps;
  assert.equal(await remaining(), ["Stop and unregister controller 7"]);
  await nodes.call(executeDecommission(nodes.context(), { id: 7, stop: stopper(nodes) }));
  await nodes.pass(5000);
  assert.is((await nodes.snapshot()).quorum?.voters.length, 3);
  assert.equal([nodes.machine(7).hasProcess, await remaining()], [false, []]);
});

test("a cancelled decommission leaves the broker in service", async () => {
  const nodes = await interrupted();
  await nodes.call(executeCancel(nodes.context(), planCancel(await nodes.snapshot(), 4)));
  const snapshot = await nodes.snapshot();
  assert.equal(planCancel(snapshot, 4).steps, []);
  assert.ok(hostedBy(snapshot, 4).length > 0);
  assert.is(snapshot.quorum?.voters.length, 4);
  await nodes.verifyRecords();
});

const WITHDRAWALS = {
  "a cancellation": async (nodes: OperatedCluster) =>
    executeCancel(nodes.context(), await readCancelPlan(nodes.context(), 4)),
  "the removal of the cordon": (nodes: OperatedCluster) => uncordon(nodes.client, 4),
};
for (const [moment, withdrawal] of [
  ["Cordoned", "a cancellation"],
  ["Stop node", "a cancellation"],
  ["Stop node", "the removal of the cordon"],
] as const) {
  test(`${withdrawal} after "${moment}" ends a run, and the broker stays`, async () => {
    const nodes = await OperatedCluster.start(FOUR);
    let log = "";
    const context = {
      ...nodes.context(),
      report: (event: object) => (log += JSON.stringify(event)),
    };
    const outcome = executeDecommission(context, { id: 4 }).then(String, String);
    await nodes.untilSnapshot(moment, () => log.includes(moment));
    await nodes.call<unknown>(WITHDRAWALS[withdrawal](nodes));
    assert.match(await nodes.call(outcome), "The decommission of node 4 was cancelled");
    assert.equal((await nodes.call(readCancelPlan(nodes.context(), 4))).steps, []);
    await nodes.lose(4);
    await nodes.pass(5000);
    assert.is(brokerOf(await nodes.snapshot(), 4)?.state, "fenced");
  });
}

test("the plan does not try to remove a voter of a static quorum", async () => {
  const nodes = await OperatedCluster.start({ ...FOUR, isStatic: true });
  const { obstacles } = planDecommission(await nodes.snapshot(), { id: 4 });
  assert.match(obstacles.join(), "stays a voter, since the quorum is static");
});

test.run();
