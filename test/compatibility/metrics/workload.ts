// What happens to both clusters. Replicas have fixed brokers, and requests go out one at a time
// without retries, so that the counts are exact. Broker 1 has all coordinators.

import { type Cluster, unwrap } from "@odradek/client";
import { type ErrorName, errorName } from "@odradek/protocol/errors";
import { ConsumerGroupHeartbeat } from "@odradek/protocol/messages/consumer_group_heartbeat";
import { EndTxn } from "@odradek/protocol/messages/end_txn";
import { Fetch } from "@odradek/protocol/messages/fetch";
import { Heartbeat } from "@odradek/protocol/messages/heartbeat";
import { InitProducerId } from "@odradek/protocol/messages/init_producer_id";
import { Metadata } from "@odradek/protocol/messages/metadata";
import { OffsetCommit } from "@odradek/protocol/messages/offset_commit";
import { Produce } from "@odradek/protocol/messages/produce";
import { type BatchOptions, buildBatch } from "@odradek/protocol/records/builder";
import * as assert from "uvu/assert";
import type { TestCluster } from "../../harness/cluster.ts";
import { ensureTopics } from "../../harness/topics.ts";
import { eventually, until } from "../../harness/wait.ts";
import { openLink } from "../../harness/wire/group_members.ts";
import { ACCEPT, createGroup, ShareConsumer } from "../../harness/wire/share_consumers.ts";

export const GROUP = "billing";
export const CONFIG = [
  "offsets.topic.num.partitions=1",
  "transaction.state.log.num.partitions=1",
  "share.coordinator.state.topic.num.partitions=1",
  "min.insync.replicas=2",
  "auto.create.topics.enable=false",
  "auto.leader.rebalance.enable=false",
  "replica.fetch.max.bytes=100000",
  // A slow scrape must not cause an election.
  "controller.quorum.fetch.timeout.ms=10000",
  "log.cleaner.backoff.ms=1000",
  "group.consumer.session.timeout.ms=900000",
  "group.consumer.max.session.timeout.ms=900000",
];

const ALL = [[1, 2, 3]];
const COMPACT = { "cleanup.policy": "compact" };
const NEVER_CLEANED = { ...COMPACT, "segment.ms": "1", "min.cleanable.dirty.ratio": "1" };
const THROTTLED = { "follower.replication.throttled.replicas": "0:1" };
const THROTTLE = "follower.replication.throttled.rate";
const TOPICS = [
  { name: "__consumer_offsets", replicas: ALL, configs: COMPACT },
  { name: "__transaction_state", replicas: ALL, configs: COMPACT },
  { name: "__share_group_state", replicas: ALL, configs: { "retention.ms": "-1" } },
  { name: "orders", replicas: [...ALL, [3, 2, 1]], configs: { "max.message.bytes": "1000" } },
  { name: "table", replicas: ALL, configs: NEVER_CLEANED },
  { name: "jobs", replicas: ALL },
  { name: "fragile", replicas: [[1, 3]] },
  { name: "moving", replicas: [[2]], configs: THROTTLED },
  { name: "lonely", replicas: [[3]] },
];
const QUOTAS = ["producer_byte_rate", "consumer_byte_rate", "request_percentage"];
const SETUP_MS_MAX = 60_000;
const BY_NAME = { versionMax: 12 };

interface Write extends BatchOptions {
  readonly node?: number;
  readonly bytes?: number;
  readonly key?: string;
  readonly expected?: ErrorName;
}

export class Workload {
  readonly #nodes: TestCluster;
  readonly #cluster: Cluster;
  #producer = { producerId: -1n, producerEpoch: -1 };
  #shareConsumer: ShareConsumer | undefined;

  constructor(nodes: TestCluster, cluster: Cluster) {
    this.#nodes = nodes;
    this.#cluster = cluster;
  }

  /** In their order. */
  readonly stages: Readonly<Record<string, () => Promise<void>>> = {
    "failing requests": () => this.#sendRequests(),
    "a throttled move": () => this.#startMove(),
    "a dead broker": () => this.#killBroker(),
  };

  async setUp(): Promise<void> {
    const cluster = this.#cluster;
    const set = Object.fromEntries(
      [...QUOTAS, "controller_mutation_rate"].map((key) => [key, 1e9]),
    );
    (await cluster.admin.alterQuotas([{ entity: { user: null }, set }])).forEach(unwrap);
    await ensureTopics(cluster.admin, TOPICS);
    await eventually(() => this.#commit("orders", 0), SETUP_MS_MAX);
    await eventually(() => this.#produce("lonely", { node: 3 }), SETUP_MS_MAX);
    await eventually(() => this.#produce("jobs"), SETUP_MS_MAX);
    const { producerId, producerEpoch } = await until(async () => {
      const request = { transactionalId: "t", transactionTimeoutMs: 900_000 };
      const response = await cluster.ask({ node: 1 }, InitProducerId, request);
      return response.errorCode === 0 && response;
    });
    this.#producer = { producerId, producerEpoch };
    const { topicId } = await this.#describe("jobs");
    const queue = { address: this.#address, name: "jobs", topicId, partitions: [0] };
    const group = await createGroup({ ...queue, records: 1, batchBytes: 0 }, "workers");
    const consumer = (this.#shareConsumer = await ShareConsumer.connect(queue, group));
    while (consumer.heldCount === 0) await consumer.fetch(10, 500);
    await consumer.acknowledge(ACCEPT);
  }

  [Symbol.dispose](): void {
    this.#shareConsumer?.close();
  }

  get #address() {
    return { host: "127.0.0.1", port: this.#nodes.portOf(1) };
  }

  async #sendRequests(): Promise<void> {
    for (let i = 0; i < 5; i++) {
      await this.#produce("orders");
      await this.#produce("jobs");
      await this.#produce("table", { key: "k", timestamp: Date.now() + 1000 * i });
      await this.#produce("orders", { bytes: 2000, expected: "MESSAGE_TOO_LARGE" });
      await this.#produce("orders", { node: 2, expected: "NOT_LEADER_OR_FOLLOWER" });
      await this.#produce("table", { expected: "INVALID_RECORD" });
      await this.#produce("missing", { expected: "UNKNOWN_TOPIC_OR_PARTITION" });
      await this.#fetch(0n, "NONE");
      await this.#fetch(99n, "OFFSET_OUT_OF_RANGE");
      await this.#commit("orders", i);
      await this.#commit("missing", i, "UNKNOWN_TOPIC_OR_PARTITION");
      await this.#cluster.ask({ node: 1 }, Heartbeat, {
        groupId: GROUP,
        generationId: 1,
        memberId: "gone",
      });
      await this.#describe("missing");
    }
    await this.#failWithoutAcks();
    await this.#commit("lonely", 0);
    await this.#shareConsumer?.fetch(10, 5000);
    await this.#shareConsumer?.acknowledge(ACCEPT);
    await this.#cluster.ask({ node: 1 }, ConsumerGroupHeartbeat, {
      ...{ groupId: "modern", memberId: "m", memberEpoch: 0, rebalanceTimeoutMs: 900_000 },
      ...{ subscribedTopicNames: ["orders"], topicPartitions: [] },
    });
    const { producerId, producerEpoch } = this.#producer;
    const first = { producerId: Number(producerId), producerEpoch, baseSequence: 0 };
    await this.#produce("orders", { ...first, isTransactional: true });
  }

  /** The new replica is on the group's coordinator. */
  async #startMove(): Promise<void> {
    const { admin } = this.#cluster;
    const end = { transactionalId: "t", ...this.#producer, committed: true };
    assert.is((await this.#cluster.ask({ node: 1 }, EndTxn, end)).errorCode, 0);
    const throttle = { type: "broker", name: "1", set: { [THROTTLE]: "1000" } } as const;
    (await admin.alterConfigs([throttle])).forEach(unwrap);
    for (let i = 0; i < 100; i++) await this.#produce("moving", { node: 2, bytes: 90_000 });
    const move = { topic: "moving", partition: 0, replicas: [2, 1] };
    (await admin.alterReassignments([move])).forEach(unwrap);
    await until(async () => (await this.#describe("moving")).partitions[0]?.replicaNodes[1]);
    await this.#commit("moving", 75);
  }

  async #killBroker(): Promise<void> {
    const unthrottle = { type: "broker", name: "1", unset: [THROTTLE] } as const;
    (await this.#cluster.admin.alterConfigs([unthrottle])).forEach(unwrap);
    await until(async () => (await this.#describe("moving")).partitions[0]?.isrNodes.length === 2);
    await this.#nodes.kill(3);
    await until(async () => (await this.#describe("lonely")).partitions[0]?.leaderId === -1);
    await this.#commit("moving", 80);
    await this.#produce("fragile", { expected: "NOT_ENOUGH_REPLICAS" });
  }

  async #describe(name: string) {
    const [topic] = (await this.#cluster.ask({ node: 1 }, Metadata, { topics: [{ name }] })).topics;
    assert.ok(topic);
    return topic;
  }

  async #produce(topic: string, write: Write = {}): Promise<void> {
    const { node = 1, expected = "NONE" } = write;
    const link = await this.#cluster.link({ node });
    const { responses } = await link.ask(Produce, requestOf(topic, write), BY_NAME);
    assert.is(errorName(responses[0]?.partitionResponses[0]?.errorCode ?? -1), expected);
  }

  async #failWithoutAcks(): Promise<void> {
    const link = await openLink(this.#address);
    link.tell(Produce, { ...requestOf("orders", { bytes: 2000 }), acks: 0 }, BY_NAME.versionMax);
    await until(() => !link.isOpen);
  }

  async #fetch(fetchOffset: bigint, expected: ErrorName): Promise<void> {
    const partitions = [{ partition: 0, fetchOffset, partitionMaxBytes: 100_000 }];
    const request = { maxWaitMs: 0, minBytes: 0, topics: [{ topic: "orders", partitions }] };
    const link = await this.#cluster.link({ node: 1 });
    const { responses } = await link.ask(Fetch, request, BY_NAME);
    assert.is(errorName(responses[0]?.partitions[0]?.errorCode ?? -1), expected);
  }

  async #commit(name: string, offset: number, expected: ErrorName = "NONE"): Promise<void> {
    const one = { partitionIndex: 0, committedOffset: BigInt(offset), committedMetadata: "" };
    const request = { groupId: GROUP, memberId: "", topics: [{ name, partitions: [one] }] };
    const link = await this.#cluster.link({ node: 1 });
    const { topics } = await link.ask(OffsetCommit, request, { versionMax: 9 });
    assert.is(errorName(topics[0]?.partitions[0]?.errorCode ?? -1), expected);
  }
}

function requestOf(name: string, { bytes = 10, key, ...options }: Write) {
  const record = { key: key === undefined ? null : Buffer.from(key), value: Buffer.alloc(bytes) };
  const records = buildBatch([record], { timestamp: Date.now(), ...options });
  return {
    transactionalId: options.isTransactional ? "t" : null,
    acks: -1,
    timeoutMs: 30_000,
    topicData: [{ name, partitionData: [{ index: 0, records }] }],
  };
}
