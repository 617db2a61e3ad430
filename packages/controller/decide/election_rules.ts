// By which rules a partition elects its leader: what its topic is configured to, what the cluster
// has agreed on, and which brokers live.

import { NO_NODE, type NodeId } from "@odradek/base";
import {
  type ClusterImage,
  CONFIG_RESOURCE,
  configKey,
  ELIGIBLE_LEADERS,
  hasDirectories,
  hasEligibleLeaders,
  inSyncMinOf,
  isActive,
  isOnDisk,
  type PartitionImage,
  type TopicImage,
} from "@odradek/metadata";
import { type ResolvedConfig, topicSetting } from "@odradek/metadata/configs/mod";
import { isComparable } from "@odradek/metadata/elections/reporting";
import { leaderCandidates, maintenanceBrokers } from "@odradek/metadata/maintenance";
import { directoryOf } from "./new_partitions.ts";
import type { Election, ElectionRules } from "./partition_change.ts";

/** What elections depend on beside the partition. */
export interface ElectionGround {
  readonly image: ClusterImage;
  /** Of the controller's own node: it stands for what topics do not set. */
  readonly config: ResolvedConfig;
  /** Absent: whoever is alive and not about to leave. */
  readonly isAcceptable?: (id: NodeId, partition: PartitionImage) => boolean;
  /** Absent: unclean where the topic allows it, unless a comparison of logs will elect. */
  readonly election?: Election;
}

const NONE: ReadonlyMap<string, string> = new Map();

export function electionRules(
  ground: ElectionGround,
  topic: TopicImage,
  partition: PartitionImage,
): ElectionRules {
  return topicElectionRules(ground, topic)(partition);
}

/** Like `electionRules`, but resolves the topic's configs once for all its partitions. */
export function topicElectionRules(
  { image, config, isAcceptable, election }: ElectionGround,
  topic: TopicImage,
): (partition: PartitionImage) => ElectionRules {
  const overrides = image.configs.get(configKey(CONFIG_RESOURCE.topic, topic.name)) ?? NONE;
  const inSyncMin = topicSetting("min.insync.replicas", overrides, config);
  const isUnclean = mayBeUnclean(overrides, config);
  const inMaintenance = maintenanceBrokers(image);
  const hasEligible = keepsEligible(image);
  const directory = hasDirectories(image) ? (id: NodeId) => directoryOf(image, id) : undefined;
  return (partition) => ({
    election: election ?? (isUnclean && !isComparable(image, partition) ? "unclean" : "online"),
    isComparable: isComparable(image, partition),
    isAcceptable: (id) => isAcceptable?.(id, partition) ?? canLead(image, id, partition),
    inMaintenance,
    inSyncMin: inSyncMinOf(partition, inSyncMin),
    keepsEligible: hasEligible,
    directoryOf: directory,
  });
}

/** Whether a topic may rather lose records than have nobody lead. */
export function allowsUnclean(
  { image, config }: ElectionGround,
  { name }: TopicImage,
): boolean {
  return mayBeUnclean(image.configs.get(configKey(CONFIG_RESOURCE.topic, name)) ?? NONE, config);
}

function mayBeUnclean(overrides: ReadonlyMap<string, string>, config: ResolvedConfig): boolean {
  return topicSetting("unclean.leader.election.enable", overrides, config);
}

/** The first replica that is not in maintenance, or else the first replica. */
export function preferredLeader(image: ClusterImage, { replicas }: PartitionImage): NodeId {
  return leaderCandidates(replicas, maintenanceBrokers(image))[0] ?? NO_NODE;
}

export function keepsEligible(image: ClusterImage): boolean {
  return hasEligibleLeaders(image) && (image.features.get(ELIGIBLE_LEADERS) ?? 0) > 0;
}

/** It lives, is not about to leave, and the disk of its replica has not failed. */
export function canLead(image: ClusterImage, id: NodeId, partition: PartitionImage): boolean {
  const broker = image.brokers.get(id);
  return broker !== undefined && isActive(broker) && isOnDisk(partition, broker);
}
