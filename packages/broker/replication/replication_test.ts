// What the leaders of a broker are told of the others: who may be in sync with them.

import { mock } from "node:test";
import {
  type Clock,
  type NodeId,
  nodeId,
  seededRandom,
  sleep,
  type Transport,
} from "@odradek/base";
import { SimulatedClock } from "@odradek/base/testing/simulated_clock";
import type { BrokerImage } from "@odradek/metadata";
import { configOf } from "@odradek/metadata/configs/mod";
import { UsageTable } from "@odradek/network";
import { buildBatch } from "@odradek/protocol";
import { Batch } from "@odradek/protocol/records/batch";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import type { Replica } from "../replica/replica.ts";
import {
  type BrokerSketch,
  brokerImage,
  partitionImage,
  testTopic,
  testUuid,
} from "../testing/images.ts";
import { ownedPartitions } from "../testing/owned.ts";
import { LeaderLink } from "./leader.ts";
import { BULK_IDLE_MS, Replication } from "./replication.ts";

const test = suite("replication");

const [DISK, FAILED] = [testUuid(1), testUuid(2)];
/** The replica of broker 2 lies on a disk that has failed, that of broker 3 on one that works. */
const PARTITION = partitionImage({ replicas: [1, 2, 3], directories: [DISK, FAILED, DISK] });

const ADDED = 2;

const clusterOf = (brokers: readonly BrokerSketch[]) => replicationOf(brokers).cluster;

function replicationOf(
  brokers: readonly BrokerSketch[],
  transport = {},
  clock = new SimulatedClock(),
): Replication {
  const images = new Map<NodeId, BrokerImage>(
    brokers.map((draft) => [nodeId(draft.id), brokerImage(draft)]),
  );
  const config = configOf({});
  return new Replication({
    nodeId: nodeId(1),
    usage: UsageTable.of(),
    listener: "PLAINTEXT",
    brokerEpoch: () => 10,
    config: () => config,
    clock,
    random: seededRandom(1),
    transport: transport as Transport,
    controller: {} as never,
    broker: (id) => images.get(id),
    isBeingAdded: ({ partition }) => partition === ADDED,
    partitions: () => [],
    partition: () => undefined,
    failed: () => undefined,
    warn: () => undefined,
    tell: () => undefined,
  });
}

test("ReplicaCluster.isEligible wants a broker that lives, as registered, with the disk", () => {
  const directories = [DISK];
  const table: [what: string, draft: BrokerSketch, fetchEpoch: number, expect: boolean][] = [
    ["well", { id: 3, epoch: 7, directories }, 7, true],
    ["does not say its epoch", { id: 3, epoch: 7, directories }, -1, true],
    ["an earlier process", { id: 3, epoch: 7, directories }, 6, false],
    ["fenced", { id: 3, epoch: 7, directories, isFenced: true }, 7, false],
    ["leaving", { id: 3, epoch: 7, directories, isInControlledShutdown: true }, 7, false],
    ["on a failed disk", { id: 2, epoch: 7, directories }, 7, false],
    ["of which no directories are known", { id: 2, epoch: 7 }, 7, true],
  ];
  for (const [what, draft, fetchEpoch, expect] of table) {
    const { isEligible } = clusterOf([draft]);
    assert.is(isEligible(PARTITION, nodeId(draft.id), fetchEpoch), expect, what);
  }
});

test("ReplicaCluster.isPast holds of processes before the one that has registered", () => {
  const { isPast } = clusterOf([{ id: 2, epoch: 7, isFenced: true }]);
  const past = [-1, 6, 7, 8].map((epoch) => isPast(nodeId(2), epoch));
  assert.equal(past, [false, true, false, false]);
  assert.not(isPast(nodeId(9), 1), "nobody has registered");
});

test("ReplicaCluster.isNear holds in the reader's rack, if the reader can come there", () => {
  const clients = { CLIENTS: { host: "b", port: 1 } };
  const { isNear } = clusterOf([
    { id: 2, rack: "a", endpoints: clients },
    { id: 3, rack: "a" },
    { id: 4, rack: "b", endpoints: clients },
  ]);
  const near = [2, 3, 4, 9].map((id) => isNear(nodeId(id), { rack: "a", listener: "CLIENTS" }));
  assert.equal(near, [true, false, false, false]);
});

test("an added replica has its own connection to the leader until it is in sync", async () => {
  const attempts: AbortSignal[] = [];
  const connect = (_: unknown, signal: AbortSignal) =>
    new Promise((_resolve, reject) => {
      attempts.push(signal);
      signal.addEventListener("abort", () => reject(signal.reason));
    });
  const endpoints = { PLAINTEXT: { host: "leader", port: 1 } };
  const replication = replicationOf([{ id: 2, endpoints }], { connect });
  const replicaOf = (partition: number, endOffset: number, isInSync: boolean) => ({
    topicId: testUuid(1),
    partition,
    leaderId: 2,
    leaderEpoch: 1,
    isInSync,
    log: { startOffset: 0, endOffset, untilConfirmed: () => undefined },
    isFollowerIn: () => true,
    isSourceEpoch: () => false,
  });
  const connectionsAfter = async (replica: object): Promise<number> => {
    replication.roleChanged(replica as Replica);
    await new Promise(setImmediate);
    return attempts.filter(({ aborted }) => !aborted).length;
  };
  assert.is(await connectionsAfter(replicaOf(0, 0, true)), 1);
  assert.is(await connectionsAfter(replicaOf(1, 0, false)), 1);
  const added = replicaOf(ADDED, 3, false);
  assert.is(await connectionsAfter(added), 2);
  added.log.endOffset = 7;
  assert.is(await connectionsAfter(added), 2, "it stays there while it copies");
  added.isInSync = true;
  assert.is(await connectionsAfter(added), 1);
  await replication.stop();
  assert.ok(attempts.every(({ aborted }) => aborted));
  assert.is(await connectionsAfter(replicaOf(0, 0, true)), 0, "no fetcher starts after the stop");
});

test("a partition has its own fetcher while it has bulk traffic", async () => {
  const owned = ownedPartitions();
  const followed = { replicas: [2, 1], leader: 2 };
  await owned.apply({ topics: [testTopic(followed, followed)] });
  const { clock } = owned.world;
  const replicas = [...owned.partitions.all()];
  const value = new Uint8Array(300_000);
  let batchesLeft = 1;
  /** By partition: whether the last request that named it was that of a bulk fetcher. */
  const isBulkOf: (boolean | undefined)[] = [];
  using _ = mockLeader(async (named, { isBulk }) => {
    for (const { partition } of named) isBulkOf[partition.partition] = isBulk;
    const busy = named.find(({ partition }) => partition.partition === 0)?.partition;
    if (busy === undefined || batchesLeft-- <= 0) return [];
    const batch = new Batch(buildBatch([{ value }], { timestamp: clock.now() }));
    batch.setBaseOffset(busy.log.endOffset);
    batch.setLeaderEpoch(busy.leaderEpoch);
    const offsets = { highWatermark: 0n, logStartOffset: 0n, lastStableOffset: 0n };
    const divergingEpoch = { epoch: -1, endOffset: -1n };
    return [{ partitionIndex: 0, errorCode: 0, records: batch.bytes, divergingEpoch, ...offsets }];
  }, clock);
  const endpoints = { PLAINTEXT: { host: "leader", port: 1 } };
  const replication = replicationOf([{ id: 2, endpoints }], {}, clock);
  for (const replica of replicas) replication.roleChanged(replica);
  await clock.runUntil(clock.monotonic() + 5000);
  assert.equal([isBulkOf, replicas[0]?.log.endOffset], [[true, false], 1]);
  await clock.runUntil(clock.monotonic() + 2 * BULK_IDLE_MS);
  assert.equal(isBulkOf, [false, false]);
  await clock.runFor(replication.stop());
});

type Fetch = Parameters<LeaderLink["fetch"]>;

/** A leader without sessions, which responds to each fetch after 100 ms. */
function mockLeader(respond: (...args: Fetch) => Promise<object[]>, clock: Clock): Disposable {
  const fetch = async (...args: Fetch) => {
    const partitions = await respond(...args);
    await sleep(clock, 100);
    return { responses: [{ topicId: testUuid(1), partitions }] };
  };
  const link = { isOpen: true, destroy: () => undefined, letGo: () => undefined, fetch };
  const reach = mock.method(LeaderLink, "reach", async () => link as unknown as LeaderLink);
  return { [Symbol.dispose]: () => reach.mock.restore() };
}

test.run();
