// Where the missing replicas of a topic go: on racks that a partition is not on yet, and there on
// the brokers that have the least of it. Replicas that are there stay. Who has just come leads its
// share: the first replica is the preferred leader. Pure.

import type { NodeId } from "@odradek/base";
import type { BrokerImage, PartitionImage, TopicImage } from "@odradek/metadata";

export interface Enlarged {
  readonly partitionIndex: number;
  /** The preferred leader first. */
  readonly replicas: readonly NodeId[];
}

/** Enlarges the partitions that have fewer than `count`. */
export function withMoreReplicas(
  { partitions }: TopicImage,
  { brokers, count }: { readonly brokers: readonly BrokerImage[]; readonly count: number },
): Enlarged[] {
  const racks = new Map(brokers.map(({ id, rack }) => [id, rack ?? ""]));
  const held = new Tally(partitions.flatMap(({ replicas }) => replicas));
  const led = new Tally(partitions.flatMap(({ replicas }) => replicas.slice(0, 1)));
  return partitions.filter(({ replicas }) => replicas.length < count).map((partition) => {
    const replicas = enlarged(partition, { racks, held, count });
    return { partitionIndex: partition.partition, replicas: leastFirst(replicas, led) };
  });
}

function enlarged(
  { replicas: present }: PartitionImage,
  { racks, held, count }: {
    readonly racks: ReadonlyMap<NodeId, string>;
    readonly held: Tally;
    readonly count: number;
  },
): NodeId[] {
  const replicas = [...present];
  while (replicas.length < count) {
    const used = new Tally(replicas.map((id) => racks.get(id) ?? ""));
    const [next] = [...racks].filter(([id]) => !replicas.includes(id)).sort(
      ([a, rackOfA], [b, rackOfB]) =>
        used.of(rackOfA) - used.of(rackOfB) || held.of(a) - held.of(b) || a - b,
    );
    if (next === undefined) break;
    const [id] = next;
    replicas.push(id);
    held.add(id, 1);
  }
  return replicas;
}

/** Whoever leads the least of the topic comes first; of equals, whoever did before. */
function leastFirst(replicas: readonly NodeId[], led: Tally): NodeId[] {
  const [before] = replicas;
  if (before === undefined) return [];
  led.add(before, -1);
  const first = replicas.reduce((least, id) => led.of(id) < led.of(least) ? id : least, before);
  led.add(first, 1);
  return [first, ...replicas.filter((id) => id !== first)];
}

class Tally<Key = NodeId | string> {
  readonly #counts = new Map<Key, number>();

  constructor(keys: readonly Key[]) {
    for (const key of keys) this.add(key, 1);
  }

  of(key: Key): number {
    return this.#counts.get(key) ?? 0;
  }

  add(key: Key, count: number): void {
    this.#counts.set(key, this.of(key) + count);
  }
}
