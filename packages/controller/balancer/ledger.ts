// The balancer's state in the metadata: which reassignments it has started, and their throttles. It
// consists of ordinary configs, written in the same batch as the reassignments, so that the next
// active controller can finish them.

import type { TopicPartition } from "@odradek/base";
import {
  type ClusterImage,
  CONFIG_RESOURCE,
  configKey,
  type PartitionImage,
} from "@odradek/metadata";
import { EXTENSION_STATE } from "@odradek/metadata/extensions/table";
import type { MetadataRecordDraft } from "@odradek/protocol/schemas/metadata/mod";

export const LEDGER_KEY = EXTENSION_STATE.balancerMoves.key;
const RATES = ["leader.replication.throttled.rate", "follower.replication.throttled.rate"];
const SOURCES = "leader.replication.throttled.replicas";
const DESTINATIONS = "follower.replication.throttled.replicas";
/** A partition is stored as `topic:number`; a rate that the balancer has set, as `key=value`. */
const PARTITION = /^(.+):(\d+)$/;

interface Resource {
  readonly resourceType: number;
  readonly resourceName: string;
}

const CLUSTER: Resource = { resourceType: CONFIG_RESOURCE.broker, resourceName: "" };

export class Ledger {
  readonly #image: ClusterImage;
  readonly #entries: Set<string>;
  /** The new values by resource and key; null deletes one. */
  readonly #changes = new Map<string, Resource & { name: string; value: string | null }>();

  constructor(image: ClusterImage) {
    this.#image = image;
    this.#entries = new Set(this.#list(CLUSTER, LEDGER_KEY));
  }

  get isEmpty(): boolean {
    return this.#entries.size === 0;
  }

  get partitions(): TopicPartition[] {
    return [...this.#entries].flatMap((entry) => {
      const [, topic, partition] = PARTITION.exec(entry) ?? [];
      return topic === undefined ? [] : [{ topic, partition: Number(partition) }];
    });
  }

  /** Records and throttles a reassignment. `sources` are the partition's current replicas. */
  add(
    { topic, partition }: TopicPartition,
    { replicas: sources, adding }: Pick<PartitionImage, "replicas" | "adding">,
  ): void {
    this.#entries.add(`${topic}:${partition}`);
    this.#throttle({ topic, partition }, SOURCES, sources);
    this.#throttle({ topic, partition }, DESTINATIONS, adding);
  }

  remove(one: TopicPartition): void {
    this.#entries.delete(`${one.topic}:${one.partition}`);
    if (this.#image.topicIds.get(one.topic) === undefined) return;
    this.#throttle(one, SOURCES, []);
    this.#throttle(one, DESTINATIONS, []);
  }

  /** The records for the changes so far. A cluster-wide rate that an operator has set stays. */
  records(bytesPerSecond: number): MetadataRecordDraft[] {
    const isMoving = this.partitions.length > 0;
    for (const rate of RATES) {
      const stored = this.#stored(CLUSTER, rate);
      const isOwn = stored === undefined || this.#entries.has(`${rate}=${stored}`);
      for (const entry of this.#entries)
        if (entry.startsWith(`${rate}=`)) this.#entries.delete(entry);
      if (!isOwn) continue;
      this.#set(CLUSTER, rate, isMoving ? [`${bytesPerSecond}`] : []);
      if (isMoving) this.#entries.add(`${rate}=${bytesPerSecond}`);
    }
    this.#set(CLUSTER, LEDGER_KEY, [...this.#entries]);
    return [...this.#changes.values()]
      .filter((change) => change.value !== (this.#stored(change, change.name) ?? null))
      .map((change) => ({ type: "ConfigRecord", ...change }));
  }

  #throttle({ topic, partition }: TopicPartition, key: string, brokers: readonly number[]): void {
    const resource = { resourceType: CONFIG_RESOURCE.topic, resourceName: topic };
    const listed = this.#list(resource, key);
    if (listed.includes("*")) return;
    const others = listed.filter((entry) => !entry.startsWith(`${partition}:`));
    this.#set(resource, key, [...others, ...brokers.map((id) => `${partition}:${id}`)]);
  }

  #list(resource: Resource, key: string): string[] {
    const change = this.#changes.get(`${keyOf(resource)} ${key}`);
    const text = (change === undefined ? this.#stored(resource, key) : change.value) ?? "";
    return text
      .split(",")
      .map((entry) => entry.trim())
      .filter((entry) => entry !== "");
  }

  #stored(resource: Resource, key: string): string | undefined {
    return this.#image.configs.get(keyOf(resource))?.get(key);
  }

  #set(resource: Resource, name: string, list: readonly string[]): void {
    const value = list.length === 0 ? null : list.join(",");
    this.#changes.set(`${keyOf(resource)} ${name}`, { ...resource, name, value });
  }
}

function keyOf({ resourceType, resourceName }: Resource): string {
  return configKey(resourceType, resourceName);
}
