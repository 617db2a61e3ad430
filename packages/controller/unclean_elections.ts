// Finds the unclean leader elections in a batch of metadata records, and words their log line.

import { NO_NODE, type TopicPartition } from "@odradek/base";
import type { ClusterImage } from "@odradek/metadata";
import type { MetadataRecordDraft } from "@odradek/protocol/schemas/metadata/mod";

export interface UncleanElection extends TopicPartition {
  readonly leader: number;
}

/** The leader recovery state of a leader that was elected from outside the ISR (KIP-704). */
const RECOVERING = 1;
const PARTITIONS_LOGGED_MAX = 100;

export function uncleanElectionsIn(
  drafts: readonly MetadataRecordDraft[],
  { topics }: ClusterImage,
): UncleanElection[] {
  const elections: UncleanElection[] = [];
  for (const draft of drafts) {
    if (draft.type !== "PartitionChangeRecord") continue;
    const { topicId, partitionId: partition = 0, leader = NO_NODE, leaderRecoveryState } = draft;
    if (leaderRecoveryState !== RECOVERING) continue;
    elections.push({ topic: topics.get(topicId)?.name ?? topicId, partition, leader });
  }
  return elections;
}

export function uncleanElectionsText(elections: readonly UncleanElection[]): string {
  const named = elections
    .slice(0, PARTITIONS_LOGGED_MAX)
    .map(({ topic, partition, leader }) => `${topic}-${partition} (leader ${leader})`);
  if (elections.length > named.length) named.push(`and ${elections.length - named.length} more`);
  return `Unclean leader election, which may lose records: ${named.join(", ")}`;
}
