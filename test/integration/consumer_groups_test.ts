// Consumer groups on a node: `group.version` is raised while it runs, a large group is assigned in
// the background, and the group survives a restart.
// Runs in test:full.

import { Admin, connect, unwrap } from "@odradek/client";
import { errorName } from "@odradek/protocol/errors";
import { ConsumerGroupDescribe } from "@odradek/protocol/messages/consumer_group_describe";
import { ConsumerGroupHeartbeat } from "@odradek/protocol/messages/consumer_group_heartbeat";
import { FindCoordinator } from "@odradek/protocol/messages/find_coordinator";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { startCluster } from "../harness/cluster.ts";
import { until } from "../harness/wait.ts";

const test = suite("consumer groups");

type Connected = ReturnType<typeof connect>;

const groupId = "g";
const MEMBERS = Array.from({ length: 250 }, (_, i) => `m${i}`);
const PARTITIONS = 6;

/** Rejoining is a heartbeat that needs no state in the client. */
async function join(cluster: Connected, memberId: string): Promise<string> {
  const subscription = { subscribedTopicRegex: "t.*", topicPartitions: [] };
  const request = { groupId, memberId, memberEpoch: 0, rebalanceTimeoutMs: 1000, ...subscription };
  return errorName((await cluster.ask("any", ConsumerGroupHeartbeat, request)).errorCode);
}

async function describe(cluster: Connected) {
  await cluster.ask("any", FindCoordinator, { keyType: 0, coordinatorKeys: [groupId] });
  const request = { groupIds: [groupId], includeAuthorizedOperations: false };
  return (await cluster.ask("any", ConsumerGroupDescribe, request)).groups[0];
}

test("a group forms once group.version is raised, and is loaded after a restart", async () => {
  const config = ["offsets.topic.num.partitions=1", "group.consumer.assignment.interval.ms=0"];
  await using node = await startCluster({ nodes: 1, config });
  let cluster = connect(node.addresses);
  try {
    const admin = new Admin(cluster);
    const topic = { name: "t", partitions: PARTITIONS };
    unwrap((await admin.createTopics([topic])).get(topic));
    await admin.updateFeatures([{ feature: "group.version", level: 0, way: "safe downgrade" }]);
    await until("it is off", async () => (await join(cluster, "m0")) === "UNSUPPORTED_VERSION");
    await admin.updateFeatures([{ feature: "group.version", level: 1, way: "upgrade" }]);
    await until("the group is stable", async () => {
      await Promise.all(MEMBERS.map((memberId) => join(cluster, memberId)));
      const { groupState, members = [] } = (await describe(cluster)) ?? {};
      const owners = members.filter(({ assignment }) => assignment.topicPartitions.length > 0);
      const isComplete = members.length === MEMBERS.length && owners.length === PARTITIONS;
      return groupState === "Stable" && isComplete;
    });
    const before = await describe(cluster);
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
