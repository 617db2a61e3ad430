// The topology of a streams group: the subtopologies of the application and the topics they use.

import type { StreamsGroupTopologyValue } from "@odradek/protocol/schemas/group/mod";

export type Topology = StreamsGroupTopologyValue;
export type Subtopology = Topology["subtopologies"][number];
/** A repartition or changelog topic, which the broker creates. */
export type StreamsTopic = Subtopology["stateChangelogTopics"][number];

/** The topic lists that the topologies in requests, records and descriptions have in common. */
interface TopicLists {
  readonly sourceTopics: readonly string[];
  readonly repartitionSinkTopics: readonly string[];
  readonly repartitionSourceTopics: readonly { readonly name: string }[];
  readonly stateChangelogTopics: readonly { readonly name: string }[];
}

const readersByTopology = new WeakMap<Topology, ReadonlyMap<string, readonly string[]>>();

/** The topics whose partition n is read by task n. */
export function inputTopics({ sourceTopics, repartitionSourceTopics }: TopicLists): string[] {
  return [...new Set([...sourceTopics, ...repartitionSourceTopics.map(({ name }) => name)])];
}

/** The topics that must exist before tasks are assigned. */
export function requiredTopics(subtopologies: readonly TopicLists[]): Set<string> {
  return new Set(
    subtopologies.flatMap((one) => [
      ...inputTopics(one),
      ...one.stateChangelogTopics.map(({ name }) => name),
    ]),
  );
}

/** Every topic that a topology names. */
export function namedTopics(subtopologies: readonly TopicLists[]): Set<string> {
  const sinks = subtopologies.flatMap(({ repartitionSinkTopics }) => repartitionSinkTopics);
  return requiredTopics(subtopologies).union(new Set(sinks));
}

/** The ids of the subtopologies that have a topic as input. */
export function readersOf(topology: Topology, topic: string): readonly string[] {
  let readers = readersByTopology.get(topology);
  if (readers === undefined) {
    const byTopic = new Map<string, string[]>();
    for (const subtopology of topology.subtopologies) {
      for (const input of inputTopics(subtopology)) {
        if (!byTopic.has(input)) byTopic.set(input, []);
        byTopic.get(input)?.push(subtopology.subtopologyId);
      }
    }
    readers = byTopic;
    readersByTopology.set(topology, readers);
  }
  return readers.get(topic) ?? [];
}

/** Subtopologies are compared by id, and the lists within them in order. */
export function isSameTopology(a: Topology, b: Topology): boolean {
  if (a.epoch !== b.epoch || a.subtopologies.length !== b.subtopologies.length) return false;
  const contents = new Set(a.subtopologies.map(contentOf));
  return b.subtopologies.every((one) => contents.has(contentOf(one)));
}

function contentOf(subtopology: Subtopology): string {
  const topics = (list: readonly StreamsTopic[]): unknown[] =>
    list.map(({ name, partitions, replicationFactor, topicConfigs }) => [
      [name, partitions, replicationFactor],
      topicConfigs.map(({ key, value }) => [key, value]),
    ]);
  return JSON.stringify([
    [subtopology.subtopologyId, subtopology.sourceTopics, subtopology.repartitionSinkTopics],
    [topics(subtopology.repartitionSourceTopics), topics(subtopology.stateChangelogTopics)],
    subtopology.copartitionGroups.map((one) => [one.sourceTopics, one.repartitionSourceTopics]),
  ]);
}

/** Names up to three topics, for a message. */
export function listTopics(names: readonly string[]): string {
  const shown = names.slice(0, 3).join(", ");
  return names.length > 3 ? `${shown} and ${names.length - 3} more` : shown;
}
