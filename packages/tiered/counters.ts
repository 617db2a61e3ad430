// The counts behind the metrics of the storage service. They restart at zero with its thread.

import type { BackupMetrics } from "./backup/contract.ts";
import type { RemotePartition } from "./contract.ts";
import type { StoreOperation } from "./objects/intercepted.ts";

const ZERO = {
  copyBytes: 0,
  copyRequests: 0,
  copyErrors: 0,
  fetchBytes: 0,
  fetchRequests: 0,
  fetchErrors: 0,
  deleteRequests: 0,
  deleteErrors: 0,
  rebuildRequests: 0,
  rebuildErrors: 0,
  deleteLagBytes: 0,
  deleteLagSegments: 0,
};

export type TopicCounters = typeof ZERO;

export interface StorageMetrics {
  /** By the name of the topic. */
  readonly topics: ReadonlyMap<string, TopicCounters>;
  /** Includes deleted topics. */
  readonly total: TopicCounters;
  readonly requests: Readonly<Record<StoreOperation, number>>;
  readonly errors: Readonly<Record<StoreOperation, number>>;
  /** The number of times that an object was corrupt. */
  readonly corruptObjects: number;
  readonly cacheBytes: number;
  readonly isReadOnly: boolean;
  readonly backup?: BackupMetrics | undefined;
}

export class StorageCounters {
  readonly requests = { put: 0, get: 0, list: 0, delete: 0 };
  readonly errors = { put: 0, get: 0, list: 0, delete: 0 };
  corruptObjects = 0;
  readonly #forgotten = { ...ZERO };
  readonly #topics = new Map<string, { counters: TopicCounters; partitions: Set<string> }>();

  of(partition: RemotePartition): TopicCounters {
    let topic = this.#topics.get(partition.topic);
    if (topic === undefined) {
      topic = { counters: { ...ZERO }, partitions: new Set() };
      this.#topics.set(partition.topic, topic);
    }
    topic.partitions.add(idOf(partition));
    return topic.counters;
  }

  /** A topic's counters are removed with its last partition. */
  forget(partition: RemotePartition): void {
    const topic = this.#topics.get(partition.topic);
    topic?.partitions.delete(idOf(partition));
    if (topic?.partitions.size !== 0) return;
    add(this.#forgotten, topic.counters);
    this.#topics.delete(partition.topic);
  }

  snapshot(): Omit<StorageMetrics, "cacheBytes" | "isReadOnly"> {
    const { requests, errors, corruptObjects } = this;
    const topics = new Map([...this.#topics].map(([name, { counters }]) => [name, counters]));
    const total = { ...this.#forgotten };
    for (const counters of topics.values()) add(total, counters);
    return structuredClone({ topics, total, requests, errors, corruptObjects });
  }
}

function add(sum: TopicCounters, counters: TopicCounters): void {
  for (const name of Object.keys(ZERO) as (keyof TopicCounters)[]) sum[name] += counters[name];
}

function idOf({ tieringId, partition }: RemotePartition): string {
  return `${tieringId}/${partition}`;
}
