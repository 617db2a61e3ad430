// Quotas of a real node with three reactors: clients are answered at once and then wait, whichever
// reactors have their connections, and get everything in the end.
// Runs in test:full.

import { systemClock } from "@odradek/base";
import {
  Admin,
  type Cluster,
  connect,
  Consumer,
  Producer,
  type QuotaEntity,
  unwrap,
} from "@odradek/client";
import { Peer, tcpTransport } from "@odradek/network";
import { errorName } from "@odradek/protocol/errors";
import { ApiVersions } from "@odradek/protocol/messages/api_versions";
import { CreateTopics } from "@odradek/protocol/messages/create_topics";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { startCluster, type TestCluster } from "../harness/cluster.ts";

interface House {
  node: TestCluster;
  cluster: Cluster;
}

const LATE = { timeoutMs: 60_000 };

const test = suite<House>("quotas of a node");

test.before(async (house) => {
  // What a client has used is forgotten after three seconds instead of eleven.
  const config = ["odradek.reactors=3", "quota.window.num=3"];
  house.node = await startCluster({ nodes: 1, config });
  house.cluster = connect(house.node.addresses);
});

test.after(async ({ node, cluster }) => {
  cluster.close();
  await node[Symbol.asyncDispose]();
});

/** Sets a quota, which counts as soon as the answer is there. */
async function limit(cluster: Cluster, entity: QuotaEntity, set: Record<string, number>) {
  const change = { entity, set };
  unwrap((await new Admin(cluster).alterQuotas([change])).get(change));
}

async function peerOf(node: TestCluster, clientId: string): Promise<Peer> {
  const socket = await tcpTransport().connect({ host: "127.0.0.1", port: node.portOf(1) });
  return new Peer(socket, { clock: systemClock, clientId });
}

function create(peer: Peer, version: number, names: readonly string[]) {
  const topics = names.map((name) => ({
    name,
    numPartitions: 3,
    replicationFactor: 1,
    assignments: [],
    configs: [],
  }));
  return peer.ask(CreateTopics, { version, body: { topics, timeoutMs: 30_000 } }, LATE);
}

test("a client with one partition a second creates four topics of five", async (house) => {
  const { cluster, node } = house;
  await limit(cluster, { "client-id": "maker" }, { controller_mutation_rate: 1 });
  const peer = await peerOf(node, "maker");
  const answer = await create(peer, 7, ["a0", "a1", "a2", "a3", "a4"]);
  const errors = answer.topics.map(({ errorCode }) => errorName(errorCode));
  assert.equal(errors, ["NONE", "NONE", "NONE", "NONE", "THROTTLING_QUOTA_EXCEEDED"]);
  assert.ok(answer.throttleTimeMs > 0 && answer.throttleTimeMs <= 1000, `${answer.throttleTimeMs}`);
  peer.close();
});

test("an older client creates all five, and waits", async ({ cluster, node }) => {
  await limit(cluster, { "client-id": "old" }, { controller_mutation_rate: 10 });
  const peer = await peerOf(node, "old");
  const names = Array.from({ length: 40 }, (_, i) => `b${i}`);
  // The throttle may be over before a busy client has read the response.
  const beganMs = performance.now();
  const answer = await create(peer, 5, names);
  assert.ok(answer.topics.every(({ errorCode }) => errorCode === 0));
  // 120 partitions are ten more than eleven seconds' worth.
  assert.ok(answer.throttleTimeMs > 0 && answer.throttleTimeMs <= 1000, `${answer.throttleTimeMs}`);
  await peer.ask(ApiVersions, { version: 0, body: {} }, LATE);
  assert.ok(performance.now() - beganMs >= answer.throttleTimeMs * 0.99);
  peer.close();
});

test("consumers over their quota wait, and get all records in the end", async (house) => {
  const { cluster, node } = house;
  const topic = { name: "records", partitions: 6 };
  unwrap((await new Admin(cluster).createTopics([topic])).get(topic));
  await using producer = new Producer(cluster);
  const value = "x".repeat(10_000);
  const count = 120;
  for (let i = 0; i < count; i++) {
    await producer.send({ topic: topic.name, partition: i % topic.partitions, value });
  }
  // Two seconds' worth comes at once.
  await limit(cluster, { "client-id": "reader" }, { consumer_byte_rate: 400_000 });
  const reading = connect(node.addresses, { clientId: "reader" });
  const beganMs = performance.now();
  const records = new Consumer(reading).consume({ topic: topic.name, offset: 0 });
  for (let i = 0; i < count; i++) assert.is((await records.next()).done, false);
  const tookMs = performance.now() - beganMs;
  await records.return();
  reading.close();
  assert.ok(tookMs > 800 && tookMs < 20_000, `${tookMs} ms`);
});

/** Followers that do not fetch for so long are out of sync. It exceeds a busy machine's pauses. */
const LAG_MS_MAX = 5000;

test("followers stay in sync, however little users may send and read", async () => {
  const config = [`replica.lag.time.max.ms=${LAG_MS_MAX}`, "min.insync.replicas=3"];
  await using nodes = await startCluster({ config });
  await using cluster = connect(nodes.addresses);
  const admin = new Admin(cluster);
  const topic = { name: "t", replicas: [[1, 2, 3]] };
  unwrap((await admin.createTopics([topic])).get(topic));
  // The partition must be ready: a retry would wait behind the throttle of its first attempt.
  await using first = new Producer(cluster);
  await first.send({ topic: "t", value: "before the quota" });
  await limit(cluster, { user: null }, { producer_byte_rate: 1, consumer_byte_rate: 1 });
  const endMs = performance.now() + 2 * LAG_MS_MAX;
  let offset = -1;
  for (let sent = 0; sent < 2 || performance.now() < endMs; sent++) {
    // Each connection is held up after its first record.
    await using one = connect(nodes.addresses);
    await using producer = new Producer(one);
    ({ offset } = await producer.send({ topic: "t", value: "all replicas have it" }));
  }
  assert.ok(offset > 1);
  const { partitions } = unwrap((await admin.describeTopics(["t"])).get("t"));
  assert.equal(partitions[0]?.inSyncReplicas.toSorted(), [1, 2, 3]);
});

test.run();
