// Derives the partition counts of a topology's repartition topics from those of its source topics,
// and enforces co-partitioning.

import { Refusal } from "@odradek/protocol/refusal";
import { javaHash } from "../../../coordinators/route.ts";
import { listTopics, type Subtopology } from "./topology.ts";

/** The partition count of a topic; undefined if the topic does not exist. */
export type ExistingCount = (topic: string) => number | undefined;

/** Topics whose partition counts contradict the topology. The message is for the members. */
export class PartitioningError extends Error {}

/**
 * The partition count of each repartition topic. All source topics must exist. Throws
 * PartitioningError, or a Refusal with STREAMS_INVALID_TOPOLOGY if no topics could satisfy it.
 */
export function repartitionCounts(
  subtopologies: readonly Subtopology[],
  existing: ExistingCount,
): Map<string, number> {
  const topics = subtopologies.flatMap(({ repartitionSourceTopics }) => repartitionSourceTopics);
  const fixed = new Map(topics.flatMap((t) => (t.partitions > 0 ? [[t.name, t.partitions]] : [])));
  const ordered = inHashOrder(subtopologies);
  const counts = propagate(ordered, new Map(fixed), existing);
  const unwritten = topics.map(({ name }) => name).filter((name) => !counts.has(name));
  if (unwritten.length > 0) {
    throw new Refusal(
      "STREAMS_INVALID_TOPOLOGY",
      `No subtopology writes repartition topics ${listTopics(unwritten)}, ` +
        "so they need an explicit partition count",
    );
  }
  const names = new Set(topics.map(({ name }) => name));
  const countOf = (topic: string): number => existing(topic) ?? (counts.get(topic) as number);
  for (const group of ordered.flatMap(copartitionedTopics)) {
    const binding = group.filter((topic) => !names.has(topic) || fixed.has(topic));
    if (new Set(binding.map(countOf)).size > 1) {
      const described = binding.map((topic) => `${topic} (${countOf(topic)})`);
      throw new PartitioningError(
        `Co-partitioned topics need equal partition counts: ${listTopics(described)}`,
      );
    }
    const count = Math.max(...(binding.length > 0 ? binding : group).map(countOf));
    for (const topic of group) {
      if (names.has(topic) && !fixed.has(topic)) counts.set(topic, count);
    }
  }
  return counts;
}

/** Gives each repartition sink the largest known count among the inputs of its first writer. */
function propagate(
  subtopologies: readonly Subtopology[],
  counts: Map<string, number>,
  existing: ExistingCount,
): Map<string, number> {
  let pending = subtopologies.map((one) => ({
    sinks: one.repartitionSinkTopics,
    sourceCount: Math.max(0, ...one.sourceTopics.map((topic) => existing(topic) ?? 0)),
    inputs: one.repartitionSourceTopics.map(({ name }) => name),
  }));
  for (;;) {
    const known = counts.size;
    pending = pending.filter(({ sinks, sourceCount, inputs }) => {
      const count = inputs.reduce((max, one) => Math.max(max, counts.get(one) ?? 0), sourceCount);
      if (count === 0) return sinks.length > 0;
      for (const sink of sinks) if (!counts.has(sink)) counts.set(sink, count);
      return false;
    });
    if (counts.size === known) break;
  }
  const unresolved = pending.flatMap(({ sinks }) => sinks).filter((sink) => !counts.has(sink));
  if (unresolved.length === 0) return counts;
  throw new Refusal(
    "STREAMS_INVALID_TOPOLOGY",
    `The partition count of repartition topics ${listTopics(unresolved)} follows from no ` +
      "source topic; check the topology for a cycle, or set the count explicitly",
  );
}

function copartitionedTopics(subtopology: Subtopology): string[][] {
  return subtopology.copartitionGroups.map(({ sourceTopics, repartitionSourceTopics }) => [
    ...sourceTopics.flatMap((i) => subtopology.sourceTopics[i] ?? []),
    ...repartitionSourceTopics.flatMap((i) => subtopology.repartitionSourceTopics[i]?.name ?? []),
  ]);
}

/**
 * The order in which a Java HashMap iterates the ids. The derived counts can depend on the order,
 * and they must equal those of internal topics that Kafka has created for the same topology.
 */
function inHashOrder(subtopologies: readonly Subtopology[]): Subtopology[] {
  let buckets = 16;
  while (subtopologies.length > 0.75 * buckets) buckets *= 2;
  return subtopologies
    .map((subtopology) => {
      const hash = javaHash(subtopology.subtopologyId);
      return { subtopology, bucket: (hash ^ (hash >>> 16)) & (buckets - 1) };
    })
    .sort((a, b) => a.bucket - b.bucket)
    .map(({ subtopology }) => subtopology);
}
