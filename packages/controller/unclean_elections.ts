// Finds the unclean leader elections in a batch of metadata records, and words their log line.

import { NO_NODE, type TopicPartition } from "@odradek/base";
import { type ClusterImage, type PartitionImage, RECOVERED, RECOVERING } from "@odradek/metadata";
import type { MetadataRecordDraft } from "@odradek/protocol/schemas/metadata/mod";

export interface UncleanElection extends TopicPartition {
  readonly leader: number;
}

const PARTITIONS_LOGGED_MAX = 100;

/** `before` is the image without the batch. */
export function uncleanElectionsIn(
  drafts: readonly MetadataRecordDraft[],
  before: ClusterImage,
): UncleanElection[] {
  const elections: UncleanElection[] = [];
  for (const draft of drafts) {
    if (draft.type !== "PartitionChangeRecord") continue;
    const { topicId, partitionId: partition = 0, leader = NO_NODE, leaderRecoveryState } = draft;
    const topic = before.topics.get(topicId);
    const isUnclean =
      (leaderRecoveryState === RECOVERING && leader !== NO_NODE) ||
      (leaderRecoveryState !== RECOVERED && isRepeated(topic?.partitions[partition], leader));
    if (isUnclean) elections.push({ topic: topic?.name ?? topicId, partition, leader });
  }
  return elections;
}

/** An unclean election of a partition that is still recovering does not set the state again. */
function isRepeated(before: PartitionImage | undefined, leader: number): boolean {
  if (before === undefined || !before.isRecovering || leader < 0) return false;
  return ![...before.isr, ...before.eligibleLeaderReplicas].some((id) => id === leader);
}

export function uncleanElectionsText(elections: readonly UncleanElection[]): string {
  const named = elections
    .slice(0, PARTITIONS_LOGGED_MAX)
    .map(({ topic, partition, leader }) => `${topic}-${partition} (leader ${leader})`);
  if (elections.length > named.length) named.push(`and ${elections.length - named.length} more`);
  return `Unclean leader election, which may lose records: ${named.join(", ")}`;
}
