// An unclean election of the replica that a tool has chosen by comparing logs. The choice is valid
// only while the partition is in the state in which the tool saw it.

import type { NodeId, Uuid } from "@odradek/base";
import type { PartitionImage, TopicImage } from "@odradek/metadata";
import { Refusal } from "@odradek/protocol/refusal";
import type { MetadataRecordDraft } from "@odradek/protocol/schemas/metadata/mod";
import { canLead, type ElectionGround, electionRules } from "../election_rules.ts";
import { partitionChange } from "../partition_change.ts";

/** `designations` of the protocol describes the fields. */
export interface Designation {
  readonly partition: number;
  readonly leader: number;
  readonly leaderEpoch: number;
  readonly considered: readonly number[];
}

export interface TopicDesignations {
  readonly topicId: Uuid;
  readonly elections: readonly Designation[];
}

/** The partition must have no leader. Throws Refusal if the designation is out of date. */
export function electDesignated(
  { image, config }: ElectionGround,
  { topic, partition }: { readonly topic: TopicImage; readonly partition: PartitionImage },
  { topicId, leader, leaderEpoch, considered }: Designation & { readonly topicId: Uuid },
): MetadataRecordDraft {
  if (topicId !== topic.id) {
    throw new Refusal("INCONSISTENT_TOPIC_ID", `Topic ${topic.name} has been created again`);
  }
  if (leaderEpoch !== partition.leaderEpoch) {
    const why = `The leader epoch is ${partition.leaderEpoch}, not ${leaderEpoch}`;
    throw new Refusal("FENCED_LEADER_EPOCH", `${why}, so the logs may have changed`);
  }
  const available = partition.replicas.filter((id) => canLead(image, id, partition));
  const returned = available.find((id) => !considered.includes(id));
  if (returned !== undefined) {
    const why = `Replica ${returned} is available, but its log was not compared`;
    throw new Refusal("INVALID_REQUEST", why);
  }
  const isAcceptable = (id: NodeId): boolean => id === leader && available.includes(id);
  const ground: ElectionGround = { image, config, election: "unclean", isAcceptable };
  const rules = electionRules(ground, topic, partition);
  const record = partitionChange(topic.id, partition, { target: {}, rules });
  if (record?.leader === leader && leader >= 0) return record;
  throw new Refusal("ELIGIBLE_LEADERS_NOT_AVAILABLE", `Replica ${leader} is not available`);
}
