// Elections that no request triggers. Leaderships return to the preferred replicas, so that the
// load does not stay where failures have moved it. An offline partition whose logs cannot be
// compared gets any live replica as its leader if its topic enables unclean elections.

import { NO_NODE, type NodeId } from "@odradek/base";
import { type Steps, WorkMeter } from "@odradek/base/steps";
import type { ClusterImage, PartitionImage, TopicImage } from "@odradek/metadata";
import { maintenanceBrokers } from "@odradek/metadata/maintenance";
import { type BrokerSet, candidateTopics, hasBroker } from "@odradek/metadata/topic_index";
import type { MetadataRecordDraft } from "@odradek/protocol/schemas/metadata/mod";
import type { Circumstances, SlicedDecision } from "./decision.ts";
import {
  allowsUnclean,
  type ElectionGround,
  preferredLeader,
  topicElectionRules,
} from "./election_rules.ts";
import { partitionChange } from "./partition_change.ts";

/** Elections in one decision. The caller repeats a decision that has reached the limit. */
export const ELECTIONS_MAX = 1000;

/** Includes each topic with a partition whose leader is not the preferred one. */
export function topicsToRebalance(image: ClusterImage): Steps<TopicImage[]> {
  const inMaintenance = maintenanceBrokers(image) as readonly NodeId[];
  const leadsInMaintenance = (leaders: BrokerSet): boolean =>
    inMaintenance.some((id) => hasBroker(leaders, id));
  return candidateTopics(image, (one) => one.notPreferred > 0 || leadsInMaintenance(one.leaders));
}

/** Includes each topic with an offline partition. */
export function offlineTopics(image: ClusterImage): Steps<TopicImage[]> {
  return candidateTopics(image, ({ offline }) => offline > 0);
}

/** The reply is the number of elections. */
export function* decidePreferredElections(
  image: ClusterImage,
  { config }: Pick<Circumstances, "config">,
): SlicedDecision<number> {
  const ground: ElectionGround = { image, config, election: "preferred" };
  const isDue = (one: PartitionImage): boolean => one.leader !== preferredLeader(image, one);
  return yield* elections(ground, yield* topicsToRebalance(image), isDue);
}

/** The reply is the number of elections. */
export function* decideUncleanElections(
  image: ClusterImage,
  { config }: Pick<Circumstances, "config">,
): SlicedDecision<number> {
  const ground: ElectionGround = { image, config };
  const isDue = ({ leader }: PartitionImage, topic: TopicImage): boolean =>
    leader === NO_NODE && allowsUnclean(ground, topic);
  return yield* elections(ground, yield* offlineTopics(image), isDue);
}

function* elections(
  ground: ElectionGround,
  topics: readonly TopicImage[],
  isDue: (partition: PartitionImage, topic: TopicImage) => boolean,
): SlicedDecision<number> {
  const records: MetadataRecordDraft[] = [];
  const meter = new WorkMeter();
  for (const topic of topics) {
    const rulesOf = topicElectionRules(ground, topic);
    for (const partition of topic.partitions) {
      if (records.length === ELECTIONS_MAX) return { records, reply: records.length };
      if (meter.isDue()) yield;
      if (!isDue(partition, topic)) continue;
      const rules = rulesOf(partition);
      const record = partitionChange(topic.id, partition, { target: {}, rules });
      if (record !== undefined) records.push(record);
    }
  }
  return { records, reply: records.length };
}
