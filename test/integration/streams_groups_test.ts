// Streams groups on a node: `streams.version` is raised while it runs, internal topics are created,
// a large group is assigned in the background, and the group survives a restart.
// Runs in test:full.

import {
  streamsRequest,
  streamsTopic,
  topologyOf,
} from "@odradek/broker/testing/groups/streams_bench";
import { Admin, connect, unwrap } from "@odradek/client";
import { errorName } from "@odradek/protocol/errors";
import { FindCoordinator } from "@odradek/protocol/messages/find_coordinator";
import { StreamsGroupDescribe } from "@odradek/protocol/messages/streams_group_describe";
import { StreamsGroupHeartbeat } from "@odradek/protocol/messages/streams_group_heartbeat";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { startCluster } from "../harness/cluster.ts";
import { until } from "../harness/wait.ts";

const test = suite("streams groups");

type Connected = ReturnType<typeof connect>;

const groupId = "g";
const MEMBERS = Array.from({ length: 210 }, (_, i) => `m${i}`);
const PARTITIONS = 3;
const topology = topologyOf({
  0: { sourceTopics: ["t"], repartitionSinkTopics: ["r"] },
  1: { repartitionSourceTopics: [streamsTopic("r")], stateChangelogTopics: [streamsTopic("l")] },
});

/** Rejoining is a heartbeat that needs no state in the client. */
async function join(cluster: Connected, memberId: string): Promise<string> {
  const request = streamsRequest({ groupId, memberId, topology });
  return errorName((await cluster.ask("any", StreamsGroupHeartbeat, request)).errorCode);
}

async function describe(cluster: Connected) {
  await cluster.ask("any", FindCoordinator, { keyType: 0, coordinatorKeys: [groupId] });
  const request = { groupIds: [groupId], includeAuthorizedOperations: false };
  return (await cluster.ask("any", StreamsGroupDescribe, request)).groups[0];
}

test("a group forms once streams.version is raised, and is loaded after a restart", async () => {
  const config = [
    "offsets.topic.num.partitions=1",
    "group.streams.assignment.interval.ms=0",
    "group.streams.initial.rebalance.delay.ms=0",
    "group.streams.num.standby.replicas=1",
  ];
  await using node = await startCluster({ nodes: 1, config });
  let cluster = connect(node.addresses);
  try {
    const admin = new Admin(cluster);
    const topic = { name: "t", partitions: PARTITIONS };
    unwrap((await admin.createTopics([topic])).get(topic));
    await admin.updateFeatures([{ feature: "streams.version", level: 0, way: "safe downgrade" }]);
    await until("it is off", async () => (await join(cluster, "m0")) === "UNSUPPORTED_VERSION");
    await admin.updateFeatures([{ feature: "streams.version", level: 1, way: "upgrade" }]);
    await until("the group is stable", async () => {
      await Promise.all(MEMBERS.map((memberId) => join(cluster, memberId)));
      const { groupState, members = [] } = (await describe(cluster)) ?? {};
      return groupState === "Stable" && members.length === MEMBERS.length;
    });
    const before = await describe(cluster);
    const counts = (["activeTasks", "standbyTasks"] as const).map(
      (role) => before?.members.filter(({ assignment }) => assignment[role].length > 0).length,
    );
    assert.equal(counts, [2 * PARTITIONS, PARTITIONS]);
    await cluster.close();
    await node.stop(1);
    await node.start(1);
    cluster = connect(node.addresses);
    await until("the group is loaded", async () => (await describe(cluster))?.errorCode === 0);
    assert.equal(await describe(cluster), before);
  } finally {
    await cluster.close();
  }
});

test.run();
