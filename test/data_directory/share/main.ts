// Odradek and Apache Kafka take turns on one data directory and port. Each must report the share
// groups as the other left them, and continue them without a rebalance, a loss or a repetition.

import { deepStrictEqual, ok } from "node:assert";
import { parseArgs } from "node:util";
import { reason } from "@odradek/base";
import { type Cluster, connect } from "@odradek/client";
import { startSingleNode } from "../../clients/groups/single_node.ts";
import type { TestCluster } from "../../harness/cluster.ts";
import { wholeNumber } from "../../harness/command_line.ts";
import { loggedErrors } from "../../harness/health.ts";
import { TEST_REACTORS } from "../../harness/processes.ts";
import { KAFKA, ODRADEK, softwareOf } from "../../harness/software.ts";
import { until } from "../../harness/wait.ts";
import { saveFixture } from "./fixture.ts";
import { JAVA_GROUP, JavaGroup } from "./java_group.ts";
import { describeMembership, describeShareGroup, summarizeStateLog } from "./observations.ts";
import { GROUP, ScriptedGroup } from "./scripted_group.ts";
import { checkStateClient } from "./state_client.ts";

/** Frequent snapshots and pruning, and sessions that outlast a restart. */
const SETTINGS = [
  "share.coordinator.state.topic.num.partitions=3",
  "share.coordinator.snapshot.update.records.per.snapshot=7",
  "share.coordinator.state.topic.prune.interval.ms=500",
  "group.share.min.heartbeat.interval.ms=500",
  "group.share.heartbeat.interval.ms=500",
  "group.share.max.session.timeout.ms=900000",
  "group.share.session.timeout.ms=900000",
];
const ARCHIVING = '"deliveryState":3';

async function main(): Promise<number> {
  const { values } = parseArgs({
    options: {
      first: { type: "string" },
      handovers: { type: "string", default: "2" },
      reactors: { type: "string", default: TEST_REACTORS },
      save: { type: "boolean", default: false },
    },
  });
  const { first = values.save ? "kafka" : undefined, reactors, save } = values;
  const handovers = wholeNumber("--handovers", values.handovers, 1);
  try {
    for (const broker of (first === undefined ? ["kafka", "ours"] : [first]).map(softwareOf)) {
      await using node = await startSingleNode(broker, { reactors, settings: SETTINGS });
      await using cluster = connect(node.addresses, { onWarning: () => undefined });
      await (save ? record(node, cluster) : takeTurns(node, cluster, handovers));
    }
  } catch (error) {
    console.log(`FAIL ${error instanceof Error ? error.stack : reason(error)}`);
    return 1;
  }
  return 0;
}

async function record(node: TestCluster, cluster: Cluster): Promise<void> {
  const scripted = await ScriptedGroup.create(cluster);
  for (let round = 0; round < 2; round++) await scripted.playRound();
  await settle(cluster, scripted);
  const [description, log] = [await describeShareGroup(cluster, GROUP), await prunedLog(cluster)];
  await node.stop(1);
  await saveFixture(node.folderOf(1), { description, state: scripted.state });
  console.log(`Saved the data directory of ${node.softwareOf(1).name} (${log})`);
}

async function takeTurns(node: TestCluster, cluster: Cluster, handovers: number): Promise<void> {
  const scripted = await ScriptedGroup.create(cluster);
  await using java = await JavaGroup.start(cluster, node.addresses);
  const play = async (): Promise<void> => {
    await scripted.playRound();
    await java.playRound();
    await settle(cluster, scripted);
    await checkStateClient(cluster);
  };
  await play();
  for (let i = 0; i < handovers; i++) {
    const from = node.softwareOf(1).name;
    if (from === "Odradek") {
      // The rejected records stay Archiving, and Kafka has to write their dead letters.
      await scripted.allowDeadLetters(false);
      await scripted.playRound();
      ok(JSON.stringify(await describeShareGroup(cluster, GROUP)).includes(ARCHIVING));
    }
    const log = await prunedLog(cluster);
    await handOver(node, cluster, scripted);
    await scripted.allowDeadLetters(true);
    await play();
    console.log(`ok   ${node.softwareOf(1).name} continues the share groups of ${from} (${log})`);
  }
  deepStrictEqual(loggedErrors(node), []);
}

async function handOver(
  node: TestCluster,
  cluster: Cluster,
  scripted: ScriptedGroup,
): Promise<void> {
  const { memberEpoch } = scripted.state;
  const before = await comparable(cluster);
  deepStrictEqual(loggedErrors(node), []);
  await node.stop(1);
  await node.start(1, node.softwareOf(1) === KAFKA ? ODRADEK : KAFKA);
  cluster.invalidate();
  deepStrictEqual(await comparable(cluster), before);
  await scripted.heartbeat();
  deepStrictEqual(scripted.state.memberEpoch, memberEpoch);
}

/** Java's consumer fetches as soon as the broker is back, which stores a new leader epoch. */
async function comparable(cluster: Cluster): Promise<unknown> {
  const java = await describeMembership(cluster, JAVA_GROUP);
  return { scripted: await describeShareGroup(cluster, GROUP), java };
}

async function settle(cluster: Cluster, scripted: ScriptedGroup): Promise<void> {
  await scripted.checkDeadLetters();
  await until("the rejected records to be archived", async () => {
    return !JSON.stringify(await describeShareGroup(cluster, GROUP)).includes(ARCHIVING);
  });
}

async function prunedLog(cluster: Cluster): Promise<string> {
  await until("pruning", async () => (await summarizeStateLog(cluster)).pruned > 0);
  const { pruned, snapshots, updates, tombstones } = await summarizeStateLog(cluster);
  return `${snapshots} snapshots, ${updates} updates, ${tombstones} tombstones, ${pruned} pruned`;
}

process.exit(await main());
