// The cluster as partition assigners see it: kafkajs gives them the object that it works with
// itself, and this one has the same functions over the client's metadata.

import { askOffsets, Coordinator, OFFSET_TIMES, type TopicView } from "@odradek/client/internal";
import type { KafkaSession } from "../connection/session.ts";
import { KafkaJSNotImplemented } from "../errors/errors.ts";
import { kafkajsErrorOf } from "../errors/kafkajs_error_of.ts";
import { partitionMetadataOf } from "../producer/message_placing.ts";
import type {
  BrokerMetadata,
  Cluster,
  CoordinatorMetadata,
  PartitionMetadata,
} from "../types/cluster.ts";
import type { TopicOffsets } from "../types/offsets.ts";

type OffsetSearch = Parameters<Cluster["fetchTopicsOffset"]>[0];

export class AssignerCluster implements Cluster {
  readonly #session: KafkaSession;

  /** The session need not be connected yet. */
  constructor(session: KafkaSession) {
    this.#session = session;
  }

  /** As agents that trace programs read it. null: no broker has told yet. */
  get brokerPool(): { readonly metadata: { readonly clusterId: string } | null } {
    const clusterId = this.#session.isConnected ? this.#session.cluster.view.clusterId : null;
    return { metadata: clusterId === null ? null : { clusterId } };
  }

  getNodeIds(): number[] {
    return [...this.#session.cluster.view.nodes.keys()];
  }

  async metadata(): Promise<BrokerMetadata> {
    const { cluster } = this.#session;
    const topics = await translated(cluster.topics());
    const brokers = [...cluster.view.nodes.values()].map(({ id, host, port, rack }) => {
      const broker = { nodeId: id, host, port };
      return rack === null ? broker : { ...broker, rack };
    });
    return { brokers, topicMetadata: topics.map(topicMetadata) };
  }

  /** The client notices by itself when a broker is gone. */
  removeBroker(): void {
    return;
  }

  isConnected(): boolean {
    return this.#session.isConnected;
  }

  connect(): Promise<void> {
    return this.#session.connect();
  }

  disconnect(): Promise<void> {
    return this.#session.disconnect();
  }

  async refreshMetadata(): Promise<void> {
    const { cluster } = this.#session;
    cluster.invalidate();
    await translated(cluster.refresh());
  }

  async refreshMetadataIfNecessary(): Promise<void> {
    await translated(this.#session.cluster.refresh());
  }

  async addTargetTopic(topic: string): Promise<void> {
    await translated(this.#session.cluster.topic(topic));
  }

  async addMultipleTargetTopics(topics: string[]): Promise<void> {
    await Promise.all(topics.map((topic) => this.addTargetTopic(topic)));
  }

  findBroker(): Promise<never> {
    const what = "Assigners cannot access brokers directly: use the methods of the cluster";
    return Promise.reject(new KafkaJSNotImplemented(what));
  }

  findControllerBroker(): Promise<never> {
    return this.findBroker();
  }

  findGroupCoordinator(): Promise<never> {
    return this.findBroker();
  }

  async findGroupCoordinatorMetadata(group: { groupId: string }): Promise<CoordinatorMetadata> {
    const { cluster } = this.#session;
    const nodeId = await translated(new Coordinator(cluster, group.groupId).node());
    const { host = "", port = -1 } = cluster.view.nodes.get(nodeId) ?? {};
    return { errorCode: 0, coordinator: { nodeId, host, port } };
  }

  findTopicPartitionMetadata(topic: string): PartitionMetadata[] {
    const known = this.#session.cluster.view.topics.get(topic);
    return (known?.partitions ?? []).map(partitionMetadataOf);
  }

  findLeaderForPartitions(topic: string, partitions: number[]): { [leader: string]: number[] } {
    const numbers = new Set(partitions.map(Number));
    const wanted = this.findTopicPartitionMetadata(topic).filter((one) =>
      numbers.has(one.partitionId),
    );
    const byLeader = [...Map.groupBy(wanted, ({ leader }) => `${leader}`)];
    return Object.fromEntries(
      byLeader.map(([leader, some]) => [leader, some.map(({ partitionId }) => partitionId)]),
    );
  }

  defaultOffset({ fromBeginning }: { fromBeginning: boolean }): number {
    return fromBeginning ? OFFSET_TIMES.earliest : OFFSET_TIMES.latest;
  }

  async fetchTopicsOffset(topics: OffsetSearch): Promise<TopicOffsets[]> {
    const queries = topics.flatMap(({ topic, partitions, fromBeginning = false, ...from }) => {
      const timestamp = from.fromTimestamp ?? this.defaultOffset({ fromBeginning });
      return partitions.map(({ partition }) => ({ topic, partition, timestamp }));
    });
    const found = await translated(askOffsets(this.#session.cluster, queries));
    return [...Map.groupBy(found, ([{ topic }]) => topic)].map(([topic, some]) => ({
      topic,
      partitions: some.map(([{ partition }, offset]) => {
        if (offset instanceof Error) throw kafkajsErrorOf(offset);
        return { partition, offset: `${offset.offset}` };
      }),
    }));
  }
}

async function translated<T>(promise: Promise<T>): Promise<T> {
  try {
    return await promise;
  } catch (error) {
    throw kafkajsErrorOf(error);
  }
}

function topicMetadata({ name, partitions }: TopicView): BrokerMetadata["topicMetadata"][number] {
  const partitionMetadata = partitions.map(partitionMetadataOf);
  return { topicErrorCode: 0, topic: name, partitionMetadata };
}
