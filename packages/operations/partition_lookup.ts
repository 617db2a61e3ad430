// A map by topic and partition. Unlike one by `keyOf`, it builds and hashes no string for a lookup,
// which is most of the cost of joining the partitions of a large cluster.

import type { TopicPartition } from "@odradek/base";

export class PartitionLookup<Value> {
  readonly #byTopic = new Map<string, Value[]>();

  static of<Value extends TopicPartition>(values: Iterable<Value>): PartitionLookup<Value> {
    const map = new PartitionLookup<Value>();
    for (const value of values) map.set(value, value);
    return map;
  }

  get({ topic, partition }: TopicPartition): Value | undefined {
    return this.#byTopic.get(topic)?.[partition];
  }

  set({ topic, partition }: TopicPartition, value: Value): void {
    this.#byTopic.getOrInsertComputed(topic, () => [])[partition] = value;
  }
}
