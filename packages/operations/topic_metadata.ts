// Loads the metadata of many topics at once. Loaded in turn, each new or missing topic makes the
// client request all that it knows again, which takes quadratic time.

import type { Cluster, TopicPartition, TopicView } from "@odradek/client";

/** Returns all topics by name. A caller with a recent listing can save a large request. */
export type ListTopics = () => Promise<readonly TopicView[]>;

/** More names than this are compared with the cluster's, which limits the size of the request. */
const UNCHECKED_TOPICS_MAX = 10_000;

/** Afterwards `cluster.view` has those of the topics that exist and are authorized. */
export async function loadTopics(
  cluster: Cluster,
  items: readonly { readonly topic: string }[],
): Promise<void> {
  let names = new Set(items.map(({ topic }) => topic));
  if (names.difference(cluster.view.topics).size > UNCHECKED_TOPICS_MAX) {
    const existing = await cluster.persist(() => cluster.topics());
    names = names.intersection(new Set(existing.map(({ name }) => name)));
  }
  for (const name of names) cluster.use(name);
  if (names.size > 0) await cluster.persist(() => cluster.refresh());
}

const leaderIndexes = new WeakMap<
  readonly TopicView[],
  Map<number | undefined, TopicPartition[]>
>();

/** The first call indexes `topics`, so that calls for all brokers visit each partition once. */
export function partitionsLedBy(
  id: number,
  topics: readonly TopicView[],
): readonly TopicPartition[] {
  let index = leaderIndexes.get(topics);
  if (index === undefined) {
    index = new Map();
    for (const { name: topic, partitions } of topics) {
      for (const { partition, leader } of partitions) {
        index.getOrInsertComputed(leader, () => []).push({ topic, partition });
      }
    }
    leaderIndexes.set(topics, index);
  }
  return index.get(id) ?? [];
}
