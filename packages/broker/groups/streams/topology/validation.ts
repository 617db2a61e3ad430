// The checks of a topology that need neither the group nor the cluster's topics.

import { isInternalTopicName, problemOfTopicName } from "@odradek/metadata";
import { Refusal } from "@odradek/protocol/refusal";
import { namedTopics, type Subtopology, type Topology } from "./topology.ts";

/** A topology is planned without a pause, and stored in one record. */
const SUBTOPOLOGIES_MAX = 1000;
/** Topic references, topic configs and co-partitioning indexes together. */
const ENTRIES_MAX = 20_000;
const SUBTOPOLOGY_ID_LENGTH_MAX = 255;

/** The names of the topics, for authorization. Throws Refusal for illegal ones or too many. */
export function checkedTopicNames({ subtopologies }: Topology): Set<string> {
  if (subtopologies.length > SUBTOPOLOGIES_MAX) {
    throw invalid(
      `it has ${subtopologies.length} subtopologies; the limit is ${SUBTOPOLOGIES_MAX}`,
    );
  }
  const entries = subtopologies.reduce((sum, one) => sum + entriesOf(one), 0);
  if (entries > ENTRIES_MAX) {
    throw invalid(`it lists ${entries} topics and topic configs; the limit is ${ENTRIES_MAX}`);
  }
  const names = namedTopics(subtopologies);
  for (const name of names) {
    if (isInternalTopicName(name)) throw invalid(`topic ${name} is reserved for brokers`);
    const problem = problemOfTopicName(name);
    if (problem !== undefined) throw invalid(`a topic name is illegal: ${problem}`);
  }
  return names;
}

function entriesOf(subtopology: Subtopology): number {
  const { sourceTopics, repartitionSinkTopics, copartitionGroups } = subtopology;
  let count = sourceTopics.length + repartitionSinkTopics.length;
  for (const topics of [subtopology.repartitionSourceTopics, subtopology.stateChangelogTopics]) {
    for (const { topicConfigs } of topics) count += 1 + topicConfigs.length;
  }
  for (const group of copartitionGroups) {
    count += 1 + group.sourceTopics.length + group.repartitionSourceTopics.length;
  }
  return count;
}

/** Throws Refusal if the parts of a topology contradict each other. */
export function checkTopologyStructure({ epoch, subtopologies }: Topology): void {
  if (epoch < 0) throw invalid(`its epoch ${epoch} is negative`);
  const ids = new Set<string>();
  for (const subtopology of subtopologies) {
    const { subtopologyId: id } = subtopology;
    if (id.length > SUBTOPOLOGY_ID_LENGTH_MAX) {
      throw invalid(`a subtopology id is longer than ${SUBTOPOLOGY_ID_LENGTH_MAX} characters`);
    }
    if (ids.has(id)) throw invalid(`two subtopologies have the id ${id}`);
    ids.add(id);
    const problem = problemOf(subtopology);
    if (problem !== undefined) throw invalid(`subtopology ${id} ${problem}`);
  }
}

function problemOf(subtopology: Subtopology): string | undefined {
  const { sourceTopics, repartitionSourceTopics: repartitioned } = subtopology;
  if (sourceTopics.length + repartitioned.length === 0) return "has no input topic";
  const changelog = subtopology.stateChangelogTopics.find(({ partitions }) => partitions !== 0);
  if (changelog !== undefined) {
    return `sets a partition count for changelog ${changelog.name}, which has one per task`;
  }
  const negative = repartitioned.find(({ partitions }) => partitions < 0);
  if (negative !== undefined) return `gives ${negative.name} ${negative.partitions} partitions`;
  const isInRange = subtopology.copartitionGroups.every(
    (group) =>
      group.sourceTopics.every((i) => i in sourceTopics) &&
      group.repartitionSourceTopics.every((i) => i in repartitioned) &&
      group.sourceTopicRegex.length === 0,
  );
  return isInRange ? undefined : "has a copartition group with an index outside its topic lists";
}

function invalid(reason: string): Refusal {
  return new Refusal("STREAMS_INVALID_TOPOLOGY", `Invalid topology: ${reason}`);
}
