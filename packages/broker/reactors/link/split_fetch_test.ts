// Fetch requests for the partitions of several reactors: when they read, and which bytes count.

import { nodeId, sleep } from "@odradek/base";
import { configOf } from "@odradek/metadata/configs/mod";
import { allowAll, UsageTable } from "@odradek/network";
import { Fetch } from "@odradek/protocol/messages/fetch";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { appendCopyLazily } from "../../features/restore/load.ts";
import { OwnPartitions } from "../../partitions/serving/own_partitions.ts";
import { Throttle } from "../../replica/throttle.ts";
import { fetchEndpoint } from "../../requests/fetch.ts";
import { clusterImage, testUuid } from "../../testing/images.ts";
import { ownedPartitions, type ServiceBench } from "../../testing/owned.ts";
import { answerOf } from "../../testing/requests.ts";
import { sessionCache } from "../../testing/session_caches.ts";
import { appendTo, batchOf, simulatedWorld } from "../../testing/world.ts";
import { PartitionRouter } from "../moves/partition_router.ts";
import { Ownership } from "../ownership.ts";
import type { ReactorServices } from "./calls.ts";
import { routedOver } from "./routed.ts";

const test = suite("reactors/link/split_fetch");

const topicId = testUuid(1);
const PARTITIONS = [0, 1, 2];
const VALUE = "x".repeat(1000);
const BATCH_BYTES = batchOf([VALUE]).bytes.length;
const FOLLOWER = 2;
/** The first second allows 2.5 batches. */
const THROTTLE = { "leader.replication.throttled.rate": `${Math.round(2.5 * BATCH_BYTES)}` };

/** Three partitions on `count` reactors. Broker 2 has replicas that are not in sync. */
async function bench(count: number) {
  const world = simulatedWorld();
  const { clock } = world;
  const configs = { "leader.replication.throttled.replicas": "*" };
  const partitions = PARTITIONS.map(() => ({ replicas: [1, FOLLOWER], isr: [1] }));
  const draft = { topics: [{ name: "t", id: topicId, partitions, configs }] };
  const config = configOf(THROTTLE);
  const usage = UsageTable.of();
  const options = {
    nodeId: nodeId(1),
    side: "leader",
    config: () => config,
    clock,
    usage,
  } as const;
  const ownership = new Ownership(count);
  const owners: ServiceBench[] = [];
  for (let owner = 0; owner < count; owner++) {
    const owns = (_: unknown, partition: number): boolean => partition % count === owner;
    const own = PARTITIONS.filter((one) => owns(topicId, one));
    const refs = own.map((partition) => ({ topicId, partition }));
    ownership.assign({ partitions: refs, owner, metadataEnd: 0 });
    owners.push(ownedPartitions({ world, owns }));
    await owners[owner]?.apply(draft);
  }
  const others = owners.map((one) => {
    const throttle = new Throttle(options);
    return new OwnPartitions(one.partitions, { clock, appendCopy: appendCopyLazily, throttle });
  });
  const services = others.map((one) => ({ partitions: one }) as unknown as ReactorServices);
  const all = routedOver(services, { own: 0, ownerOf: ownership.ownerOf }).partitions;
  const own = others[0] as OwnPartitions;
  const image = clusterImage(draft);
  const endpoint = fetchEndpoint({
    image: () => image,
    partitions: new PartitionRouter({ index: 0, ownership, own, others, all }),
    sessions: sessionCache({ clock, slots: 1 }),
    hooks: allowAll,
    clock,
    config,
  });
  const replicaOf = (index: number) => (owners[index % count] as ServiceBench).find(topicId, index);
  return {
    world,
    replicaOf,
    append: async (index: number) => await appendTo(replicaOf(index), batchOf([VALUE]), 1),
    total: (name: "bytesOut" | "replicationBytesOut"): number =>
      owners.reduce((sum, _, index) => sum + replicaOf(index).traffic[name], 0),
    /** Fetches from offset 0, and returns the record bytes of the response. */
    async fetch(limits: { minBytes?: number; maxBytes?: number; replicaId?: number }) {
      const wanted = PARTITIONS.map((partition) => {
        return { partition, fetchOffset: 0n, partitionMaxBytes: 1 << 20 };
      });
      const topics = [{ topic: "t", partitions: wanted }];
      const body = { maxWaitMs: 60_000, minBytes: 0, topics, ...limits };
      const { responses } = await answerOf(Fetch, endpoint, { version: 11, body });
      const read = responses.flatMap((topic) => topic.partitions);
      return read.reduce((sum, { records }) => sum + (records?.length ?? 0), 0);
    },
  };
}

const PATTERNS: Record<string, (record: number) => number> = {
  "all partitions": (record) => record % 3,
  "one partition": () => 1,
};

for (const count of [1, 3]) {
  for (const [name, partitionOf] of Object.entries(PATTERNS)) {
    test(`${count} reactors respond at fetch.min.bytes, with records in ${name}`, async () => {
      const { world, append, fetch, total, replicaOf } = await bench(count);
      const fetching = fetch({ minBytes: 100 * BATCH_BYTES });
      const produce = async (): Promise<void> => {
        for (let record = 0; record < 110; record++) {
          await sleep(world.clock, 10);
          await append(partitionOf(record));
        }
      };
      const [bytes] = await world.settle(Promise.all([fetching, produce()]));
      assert.is(bytes, 100 * BATCH_BYTES);
      assert.is(total("bytesOut"), bytes);
      const reads = replicaOf(0).traffic.fetchRequests;
      assert.ok(reads <= 15, `${reads} reads`);
    });
  }

  test(`${count} reactors count only the bytes that fit into fetch.max.bytes`, async () => {
    const { world, append, fetch, total } = await bench(count);
    for (const partition of PARTITIONS) await world.settle(append(partition));
    assert.is(await world.settle(fetch({ maxBytes: BATCH_BYTES })), BATCH_BYTES);
    assert.is(total("bytesOut"), BATCH_BYTES);
  });

  test(`${count} reactors throttle a follower by the bytes that it has received`, async () => {
    const { world, append, fetch, total } = await bench(count);
    for (const partition of PARTITIONS) await world.settle(append(partition));
    const batches: number[] = [];
    for (let i = 0; i < 4; i++) {
      const bytes = await world.settle(fetch({ maxBytes: BATCH_BYTES, replicaId: FOLLOWER }));
      batches.push(bytes / BATCH_BYTES);
    }
    assert.equal(batches, [1, 1, 1, 0]);
    assert.equal([total("replicationBytesOut"), total("bytesOut")], [3 * BATCH_BYTES, 0]);
  });
}

test("a follower's response ends with the partition that exceeds the throttle", async () => {
  const { world, append, fetch } = await bench(1);
  for (const partition of [0, 0, 0, 1, 2]) await world.settle(append(partition));
  assert.is(await world.settle(fetch({ replicaId: FOLLOWER })), 3 * BATCH_BYTES);
});

test.run();
