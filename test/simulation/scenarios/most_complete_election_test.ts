// The election of the most complete survivor, after the last in-sync replica is lost.

import { mostCompleteElection } from "@odradek/cli/elections/most_complete";
import { executeOperation } from "@odradek/cli/operations/run_operation";
import { MemoryTerminal } from "@odradek/cli/testing/memory_terminal";
import { Producer, unwrap } from "@odradek/client";
import { executeRecovery } from "@odradek/operations/elections/execute";
import { readRecoveryPlan } from "@odradek/operations/elections/plan";
import type { OperationContext } from "@odradek/operations/operation";
import { errorName } from "@odradek/protocol/errors";
import { ElectLeaders } from "@odradek/protocol/messages/elect_leaders";
import { DESIGNATED_ELECTION } from "@odradek/protocol/messages/odradek/unclean_recovery";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { BROKERS, CONTROLLER, ScriptedCluster } from "./scripted_cluster.ts";

const test = suite("most complete election");

const TOPIC = "orders";

/** Broker 1 is down with 30 records. Brokers 2 and 3 are back, with 10 and 20. */
async function withoutLeader(): Promise<ScriptedCluster> {
  const nodes = new ScriptedCluster(1, {
    "min.insync.replicas": 1,
    "log.flush.interval.messages": 1,
  });
  for (const id of [CONTROLLER, ...BROKERS]) await nodes.start(id);
  const client = nodes.connect("producer");
  const topic = { name: TOPIC, replicas: [[1, 2, 3]] };
  unwrap((await nodes.within(client.admin.createTopics([topic])))?.get(topic));
  const producer = new Producer(client);
  for (const id of [2, 3, 1]) {
    const record = { topic: TOPIC, partition: 0, value: "v" };
    assert.ok(
      await nodes.within(Promise.all(Array.from({ length: 10 }, () => producer.send(record)))),
    );
    nodes.crash(id, { isLost: true });
  }
  for (const id of [2, 3]) await nodes.start(id);
  await nodes.until("there is no leader", () =>
    [2, 3].every((id) => nodes.replica(id, TOPIC)?.role === "leaderless"),
  );
  return nodes;
}

function contextOf(nodes: ScriptedCluster): OperationContext {
  const cluster = nodes.connect("operator");
  return { cluster, signal: new AbortController().signal, report: () => undefined };
}

test("it shows the replicas, and elects the longest only with --execute", async () => {
  const nodes = await withoutLeader();
  const { cluster } = contextOf(nodes);
  const outputOf = async (flags: { execute?: boolean }): Promise<string> => {
    const terminal = new MemoryTerminal();
    await nodes.within(
      executeOperation(cluster, { flags, terminal }, mostCompleteElection("all", flags)),
    );
    return terminal.output;
  };
  const shown = await outputOf({});
  assert.match(shown, /orders-0 +1 +down +- +- +had all committed records\n/);
  assert.match(shown, /orders-0 +2 +live +0 +10 +-\norders-0 +3 +live +0 +20 +to be elected\n/);

  // A request without designations.
  const stripped = cluster.ask("any", ElectLeaders, {
    electionType: DESIGNATED_ELECTION,
    topicPartitions: [{ topic: TOPIC, partitions: [0] }],
  });
  assert.is(errorName((await nodes.within(stripped))?.errorCode ?? 0), "INVALID_REQUEST");

  assert.match(await outputOf({ execute: true }), /Elected leaders of 1 partition \(orders-0\)/);
  await nodes.until("broker 2 has caught up", () => nodes.replica(2, TOPIC)?.log.endOffset === 20);
  const described = unwrap((await nodes.within(cluster.admin.describeTopics([TOPIC])))?.get(TOPIC));
  assert.equal(
    [described.partitions[0]?.leader, described.partitions[0]?.replicas],
    [3, [1, 2, 3]],
  );
  assert.is(await outputOf({ execute: true }), "Nothing to do.\n");
});

test("a silent broker blocks the plan, and a returning in-sync replica wins", async () => {
  const nodes = await withoutLeader();
  const context = contextOf(nodes);
  const plan = await nodes.within(readRecoveryPlan(context, [{ topic: TOPIC, partition: 0 }]));
  assert.ok(plan);
  assert.equal(plan.obstacles, []);
  nodes.crash(3, { isLost: true });
  const blocked = await nodes.within(readRecoveryPlan(contextOf(nodes), "all"));
  assert.match(blocked?.obstacles.join() ?? "", /^Broker 3 does not respond.*--allow-unknown/);
  await nodes.start(1);
  await nodes.until("broker 1 leads", () => nodes.replica(1, TOPIC)?.isLeader === true);
  assert.equal(await nodes.within(executeRecovery(context, plan)), {
    elected: [],
    notNeeded: [{ topic: TOPIC, partition: 0 }],
  });
  assert.is(nodes.replica(1, TOPIC)?.log.endOffset, 30);
});

test.run();
