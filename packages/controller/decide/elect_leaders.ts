// Leaders are elected on request: the preferred replicas, or where no replica that is in sync is
// left, any that lives (KIP-460) or one that the request designates.

import { NO_NODE, type Uuid } from "@odradek/base";
import { forEachInSteps, mapInSteps, type Steps } from "@odradek/base/steps";
import {
  type ClusterImage,
  LOST_DIRECTORY,
  type PartitionImage,
  type TopicImage,
  topicNamed,
  UNASSIGNED_DIRECTORY,
} from "@odradek/metadata";
import { errors } from "@odradek/protocol/errors";
import type { ElectLeadersResponse } from "@odradek/protocol/messages/elect_leaders";
import { Refusal } from "@odradek/protocol/refusal";
import type { MetadataRecordDraft } from "@odradek/protocol/schemas/metadata/mod";
import type { Circumstances, SlicedDecision } from "./decision.ts";
import { type ElectionGround, electionRules, preferredLeader } from "./election_rules.ts";
import { electDesignated, type TopicDesignations } from "./elections/designated.ts";
import { partitionChange } from "./partition_change.ts";
import { offlineTopics, topicsToRebalance } from "./periodic_elections.ts";

type Answer = ElectLeadersResponse["replicaElectionResults"][number];
type PartitionAnswer = Answer["partitionResult"][number];

export type ElectionKind = "preferred" | "unclean" | "designated";

interface TopicPartitions {
  readonly topic: string;
  readonly partitions: readonly number[];
  /** Only a designated election reads them. */
  readonly designations?: TopicDesignations | null;
}

export interface ElectLeadersCommand {
  readonly type: ElectionKind;
  /** Null: all. Topics of which nothing needed it are answered without partitions, as by Kafka. */
  readonly topics: readonly TopicPartitions[] | null;
}

export function* decideElectLeaders(
  next: ClusterImage,
  { type, topics }: ElectLeadersCommand,
  { config }: Pick<Circumstances, "config">,
): SlicedDecision<readonly Answer[]> {
  const records: MetadataRecordDraft[] = [];
  const ground = { image: next, config };
  const electOne = (topic: string, partitionId: number, elect: Elect): PartitionAnswer => {
    try {
      const found = find(next, topic, partitionId);
      if (!needsElection(next, found.partition, type)) {
        const why = "Leader election not needed for topic partition.";
        throw new Refusal("ELECTION_NOT_NEEDED", why);
      }
      records.push(elect(found));
      return { partitionId, errorCode: errors.NONE.code, errorMessage: null };
    } catch (error) {
      if (!(error instanceof Refusal)) throw error;
      return refusedElection(partitionId, error);
    }
  };
  const reply: Answer[] = [];
  for (const { topic, partitions, designations } of topics ?? (yield* dueOfAll(next, type))) {
    const elect: Elect = type === "designated"
      ? byDesignation(ground, designations)
      : (found) => electByRules(ground, found, type);
    const partitionResult = yield* mapInSteps(partitions, (one) => electOne(topic, one, elect));
    reply.push({ topic, partitionResult });
  }
  return { records, reply };
}

export function refusedElection(
  partitionId: number,
  { code, message }: Refusal,
): PartitionAnswer {
  return { partitionId, errorCode: code, errorMessage: message };
}

/** Every topic, with those of its partitions that need an election. */
function* dueOfAll(image: ClusterImage, type: ElectionKind): Steps<TopicPartitions[]> {
  const candidates = new Set(
    yield* type === "preferred" ? topicsToRebalance(image) : offlineTopics(image),
  );
  const all: TopicPartitions[] = [];
  yield* forEachInSteps(image.topics.values(), (topic) => {
    const due = candidates.has(topic)
      ? topic.partitions.filter((one) => needsElection(image, one, type))
      : [];
    all.push({ topic: topic.name, partitions: due.map(({ partition }) => partition) });
  });
  return all;
}

function needsElection(image: ClusterImage, one: PartitionImage, type: ElectionKind): boolean {
  return type === "preferred" ? one.leader !== preferredLeader(image, one) : one.leader === NO_NODE;
}

interface Found {
  readonly topic: TopicImage;
  readonly partition: PartitionImage;
}

function find(image: ClusterImage, name: string, number: number): Found {
  const topic = topicNamed(image, name);
  if (topic === undefined) {
    throw new Refusal("UNKNOWN_TOPIC_OR_PARTITION", `No such topic as ${name}`);
  }
  const partition = topic.partitions[number];
  if (partition === undefined) {
    throw new Refusal("UNKNOWN_TOPIC_OR_PARTITION", `No such partition as ${name}-${number}`);
  }
  return { topic, partition };
}

/** Throws Refusal if no leader can be elected. */
type Elect = (found: Found) => MetadataRecordDraft;

function byDesignation(ground: ElectionGround, all: TopicPartitions["designations"]): Elect {
  const byPartition = new Map(all?.elections.map((one) => [one.partition, one] as const));
  return (found) => {
    const designation = byPartition.get(found.partition.partition);
    if (!all || !designation) throw new Refusal("INVALID_REQUEST", "No replica is designated");
    return electDesignated(ground, found, { ...designation, topicId: all.topicId });
  };
}

function electByRules(
  { image, config }: ElectionGround,
  { topic, partition }: Found,
  election: Exclude<ElectionKind, "designated">,
): MetadataRecordDraft {
  const directories = election === "unclean" ? releasedDirectories(partition) : undefined;
  const released = { ...partition, directories: directories ?? partition.directories };
  const rules = electionRules({ image, config, election }, topic, released);
  const target = directories !== undefined && rules.isAcceptable(partition.replicas[0] ?? NO_NODE)
    ? { directories }
    : {};
  const record = partitionChange(topic.id, partition, { target, rules });
  if (record !== undefined) return record;
  if (election === "unclean") throw new Refusal("ELIGIBLE_LEADERS_NOT_AVAILABLE");
  throw new Refusal("PREFERRED_LEADER_NOT_AVAILABLE", "The preferred leader was not available.");
}

/**
 * A broker withholds a partition's only replica if its directory is missing, until an operator
 * accepts the loss. The broker reports the new directory when it leads.
 */
function releasedDirectories({ replicas, directories }: PartitionImage): Uuid[] | undefined {
  const isWithheld = replicas.length === 1 && directories[0] === LOST_DIRECTORY;
  return isWithheld ? [UNASSIGNED_DIRECTORY] : undefined;
}
