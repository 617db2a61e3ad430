// Changes leaders and in-sync replicas when a broker joins or leaves.

import { NO_NODE, type NodeId, type Uuid } from "@odradek/base";
import { compareStrings, type Steps, sortSteps, WorkMeter } from "@odradek/base/steps";
import type { ClusterImage, PartitionImage, TopicImage } from "@odradek/metadata";
import {
  candidateTopics,
  hasBroker,
  type PartitionSummary,
  partitionSummary,
} from "@odradek/metadata/topic_index";
import type { MetadataRecordDraft } from "@odradek/protocol/schemas/metadata/mod";
import type { Circumstances, SlicedDecision } from "./decision.ts";
import {
  canLead,
  type ElectionGround,
  keepsEligible,
  topicElectionRules,
} from "./election_rules.ts";
import { type PartitionTarget, partitionChange } from "./partition_change.ts";

type Records = Steps<MetadataRecordDraft[]>;

/** Which partitions change, and how. */
interface Changes {
  /** Must hold for each set of topics that has an affected partition. */
  readonly mayAffect: (topics: PartitionSummary) => boolean;
  readonly affects: (partition: PartitionImage) => boolean;
  readonly targetOf: (partition: PartitionImage) => PartitionTarget;
}

/** Work units of computing one partition's change. */
const CHANGE_UNITS = 16;

/** Moves the leaderships of brokers to other replicas, and removes them from the ISRs. */
export function recordsWithoutBroker(ground: ElectionGround, ...ids: readonly NodeId[]): Records {
  const isLeaving = (id: NodeId): boolean => ids.includes(id);
  const mayBeEmpty = keepsEligible(ground.image);
  return changeRecords(excluding(ground, ...ids), {
    mayAffect: ({ inSync }) => ids.some((id) => hasBroker(inSync, id)),
    affects: ({ isr, leader }) => isr.some(isLeaving) || isLeaving(leader),
    targetOf({ isr, leader }) {
      const staying = isr.filter((id) => !isLeaving(id));
      // Without an ELR, one replica stays in the ISR. The leader has the longest log.
      return { isr: staying.length > 0 || mayBeEmpty || leader === NO_NODE ? staying : [leader] };
    },
  });
}

/** For a broker that may have lost records: also removes it from the ELRs (KIP-966). */
export function recordsWithoutContent(ground: ElectionGround, id: NodeId): Records {
  return changeRecords(excluding(ground, id), {
    mayAffect: ({ inSync, eligible }) => hasBroker(inSync, id) || hasBroker(eligible, id),
    affects: ({ isr, leader, eligibleLeaderReplicas }) =>
      isr.includes(id) || leader === id || eligibleLeaderReplicas.includes(id),
    targetOf: ({ isr }) => ({ isr: without(isr, id), unclean: id }),
  });
}

/** Elects leaders for the offline partitions that have a replica on an unfenced broker. */
export function recordsWithBroker(ground: ElectionGround, id: NodeId): Records {
  const unfenced = { ...ground, image: withActive(ground.image, id) };
  return changeRecords(unfenced, {
    mayAffect: ({ offline }) => offline > 0,
    affects: ({ leader, replicas }) => leader === NO_NODE && replicas.includes(id),
    targetOf: () => ({}),
  });
}

/**
 * Elects leaders for all offline partitions that can have one. A new active controller does so,
 * since a failover may have kept a broker's unfencing without all of its elections.
 */
export function* decideMissedElections(
  image: ClusterImage,
  { config }: Pick<Circumstances, "config">,
): SlicedDecision<undefined> {
  const ground: ElectionGround = { image, config, election: "online" };
  const records = yield* changeRecords(ground, {
    mayAffect: ({ offline }) => offline > 0,
    affects: (one) => one.leader === NO_NODE && one.replicas.some((id) => canLead(image, id, one)),
    targetOf: () => ({}),
  });
  return { records, reply: undefined };
}

/** Removes the replicas in a broker's failed log directories from the ISRs. */
export function recordsWithoutDirectories(
  ground: ElectionGround,
  id: NodeId,
  failed: readonly Uuid[],
): Records {
  return changeRecords(excluding(ground, id), {
    mayAffect: () => true,
    affects: ({ replicas, directories }) => {
      const directory = directories[replicas.indexOf(id)];
      return directory !== undefined && failed.includes(directory);
    },
    targetOf: ({ isr }) => ({ isr: without(isr, id) }),
  });
}

/** Whether a broker is the leader of any partition. */
export function* leadsAnything(image: ClusterImage, id: NodeId): Steps<boolean> {
  const { leaders } = yield* partitionSummary(image);
  return hasBroker(leaders, id);
}

function excluding(ground: ElectionGround, ...ids: readonly NodeId[]): ElectionGround {
  const { image } = ground;
  return { ...ground, isAcceptable: (id, at) => !ids.includes(id) && canLead(image, id, at) };
}

function withActive(image: ClusterImage, id: NodeId): ClusterImage {
  const broker = image.brokers.get(id);
  if (broker === undefined) return image;
  const active = { ...broker, isFenced: false, isInControlledShutdown: false };
  return { ...image, brokers: new Map(image.brokers).set(id, active) };
}

function without(ids: readonly NodeId[], id: NodeId): readonly NodeId[] {
  return ids.filter((other) => other !== id);
}

/** Sorted by topic name and partition. */
function* changeRecords(ground: ElectionGround, changes: Changes): Records {
  const { mayAffect, affects, targetOf } = changes;
  const topics: TopicImage[] = [];
  const meter = new WorkMeter();
  for (const topic of yield* candidateTopics(ground.image, mayAffect)) {
    if (topic.partitions.some(affects)) topics.push(topic);
    if (meter.isDue(topic.partitions.length)) yield;
  }
  const records: MetadataRecordDraft[] = [];
  for (const topic of yield* sortSteps(topics, (a, b) => compareStrings(a.name, b.name))) {
    const rulesOf = topicElectionRules(ground, topic);
    for (const partition of topic.partitions) {
      const isAffected = affects(partition);
      if (isAffected) {
        const change = { target: targetOf(partition), rules: rulesOf(partition) };
        const record = partitionChange(topic.id, partition, change);
        if (record !== undefined) records.push(record);
      }
      if (meter.isDue(isAffected ? CHANGE_UNITS : 1)) yield;
    }
  }
  return records;
}
