// Finds topics by the state of their partitions, without visiting most of the other topics.

import { NO_NODE, type NodeId } from "@odradek/base";
import type { Steps } from "@odradek/base/steps";
import type { ClusterImage, TopicImage } from "./image.ts";
import { MapSummary } from "./map_summary.ts";

/** A set of brokers, with 32 bits in each word. Read it with `hasBroker`. */
export type BrokerSet = readonly number[];

/** Describes the partitions of a set of topics. */
export interface PartitionSummary {
  readonly partitions: number;
  /** Partitions without a leader. */
  readonly offline: number;
  /** Partitions whose first replica is not the leader. */
  readonly notPreferred: number;
  readonly reassigning: number;
  readonly leaders: BrokerSet;
  /** Leaders and in-sync replicas. */
  readonly inSync: BrokerSet;
  /** Eligible leader replicas. */
  readonly eligible: BrokerSet;
}

/** Broker ids can be any int32, so bits are assigned in the order of first use. */
const bits = new Map<NodeId, number>();
const summaries = new MapSummary<TopicImage, PartitionSummary>(summarize);

export function hasBroker(set: BrokerSet, id: NodeId): boolean {
  const bit = bits.get(id);
  return bit !== undefined && ((set[bit >>> 5] ?? 0) & (1 << bit)) !== 0;
}

/** The summary of all partitions of the cluster. */
export function partitionSummary({ topics }: ClusterImage): Steps<PartitionSummary> {
  return summaries.of(topics);
}

/**
 * The topics whose summary matches or that have changed since `partitionSummary` was called, and a
 * bounded number of others for each. `matches` may only test that a count is above zero or that a
 * set has a broker.
 */
export function* candidateTopics(
  { topics }: ClusterImage,
  matches: (summary: PartitionSummary) => boolean,
): Steps<TopicImage[]> {
  return (yield* summaries.candidates(topics, matches)).map(([, topic]) => topic);
}

function summarize(
  topics: readonly [string, TopicImage][],
  children: readonly PartitionSummary[],
): PartitionSummary {
  let [partitions, offline, notPreferred, reassigning] = [0, 0, 0, 0];
  const [leaders, inSync, eligible]: [number[], number[], number[]] = [[], [], []];
  for (const [, topic] of topics) {
    for (const one of topic.partitions) {
      partitions++;
      if (one.leader === NO_NODE) offline++;
      else addBroker(leaders, one.leader);
      if (one.leader !== one.replicas[0]) notPreferred++;
      if (one.adding.length + one.removing.length > 0) reassigning++;
      for (const id of one.isr) addBroker(inSync, id);
      for (const id of one.eligibleLeaderReplicas) addBroker(eligible, id);
    }
  }
  addAll(inSync, leaders);
  for (const child of children) {
    partitions += child.partitions;
    offline += child.offline;
    notPreferred += child.notPreferred;
    reassigning += child.reassigning;
    addAll(leaders, child.leaders);
    addAll(inSync, child.inSync);
    addAll(eligible, child.eligible);
  }
  // Copies have no spare capacity.
  const sets = { leaders: leaders.slice(), inSync: inSync.slice(), eligible: eligible.slice() };
  return { partitions, offline, notPreferred, reassigning, ...sets };
}

function addBroker(set: number[], id: NodeId): void {
  const bit = bits.getOrInsert(id, bits.size);
  addWord(set, bit >>> 5, 1 << bit);
}

function addAll(set: number[], other: BrokerSet): void {
  for (let i = 0; i < other.length; i++) addWord(set, i, other[i] as number);
}

function addWord(set: number[], at: number, word: number): void {
  while (set.length <= at) set.push(0);
  set[at] = (set[at] as number) | word;
}
