// New topics: each is judged for itself, in the order of the request, and one that is refused does
// not keep the others from being made.

import {
  type Epoch,
  METADATA_TOPIC,
  type NodeId,
  randomUuid,
  type Uuid,
  ZERO_UUID,
} from "@odradek/base";
import {
  applyRecord,
  type ClusterImage,
  collidingTopic,
  CONFIG_RESOURCE,
  problemOfTopicName,
  recordVersion,
} from "@odradek/metadata";
import { validateTopicConfigs } from "@odradek/metadata/configs/mod";
import { GuardViolation } from "@odradek/metadata/guards/check";
import { defaultReplicationFactor } from "@odradek/metadata/redundancy";
import type {
  CreateTopicsRequest,
  CreateTopicsResponse,
} from "@odradek/protocol/messages/create_topics";
import { errors } from "@odradek/protocol/errors";
import { Refusal } from "@odradek/protocol/refusal";
import type { MetadataRecord, MetadataRecordDraft } from "@odradek/protocol/schemas/metadata/mod";
import { placeReplicas } from "../placement.ts";
import { ChangeBudget } from "./change_budget.ts";
import { checkReadableByKafka, type Configs } from "./compatible_configs.ts";
import {
  BATCH_RECORDS_MAX,
  checkBatchSize,
  type Circumstances,
  type SlicedDecision,
} from "./decision.ts";
import { earlyTopicRecords } from "./early_topics.ts";
import { checkNewTopic, withRequiredConfigs } from "./guards/topic_configs.ts";
import { assignedReplicas } from "./manual_assignment.ts";
import { newPartitionRecord, placeableBrokers } from "./new_partitions.ts";
import { newTopicConfigs } from "./new_topic_configs.ts";
import { decideTiering } from "./tiering/transitions.ts";
import { withDefaultMinIsr } from "./topic_min_isr.ts";

type Requested = CreateTopicsRequest["topics"][number] & {
  /** Absent: a random id, and epoch 0. */
  readonly origin?: { readonly topicId: Uuid; readonly leaderEpoch: Epoch };
};
type Created = CreateTopicsResponse["topics"][number];

export interface CreateTopicsCommand {
  readonly request: CreateTopicsRequest;
  /** Names that the requester may not create, and why. */
  readonly refused: ReadonlyMap<string, Refusal>;
  /** Absent: the requester has no quota. */
  readonly budget?: ChangeBudget;
}

export function* decideCreateTopics(
  next: ClusterImage,
  { request, refused, budget = ChangeBudget.unlimited() }: CreateTopicsCommand,
  circumstances: Circumstances,
): SlicedDecision<readonly Created[]> {
  const times = Map.groupBy(request.topics, ({ name }) => name);
  // One for each name: a name that is there twice is refused once.
  const topics = [...times.values()].flatMap(([first]) => first ?? []);
  checkTotal(topics, circumstances);
  const records: MetadataRecordDraft[] = [];
  const violations: GuardViolation[] = [];
  const reply: Created[] = [];
  let image = next;
  for (const topic of topics) {
    yield;
    try {
      checkRequest(topic.name, times.get(topic.name)?.length ?? 0);
      const refusal = refused.get(topic.name);
      if (refusal !== undefined) throw refusal;
      checkName(image, topic.name);
      const made = makeTopic(image, topic, circumstances);
      budget.take(made.reply.numPartitions ?? 0);
      reply.push(made.reply);
      if (request.validateOnly) continue;
      records.push(...made.records);
      image = withNameAndConfigs(image, made.records);
    } catch (error) {
      if (!(error instanceof Refusal)) throw error;
      if (error instanceof GuardViolation && !request.validateOnly) violations.push(error);
      reply.push(refusedTopic(topic.name, error));
    }
  }
  checkBatchSize(records);
  return { records, reply, violations };
}

/** Checks and creates one topic by the rules of CreateTopics. Throws Refusal. */
export function newTopicRecords(
  image: ClusterImage,
  topic: Requested,
  circumstances: Circumstances,
): MetadataRecordDraft[] {
  checkTotal([topic], circumstances);
  checkRequest(topic.name, 1);
  checkName(image, topic.name);
  return makeTopic(image, topic, circumstances).records;
}

export function refusedTopic(name: string, { code, message }: Refusal): Created {
  return { name, topicId: ZERO_UUID, errorCode: code, errorMessage: message, configs: [] };
}

/** Before anything is made of the numbers, which may be any. */
function checkTotal(topics: readonly Requested[], { config }: Circumstances): void {
  const total = topics.reduce((sum, { assignments, numPartitions }) => {
    if (assignments.length > 0) return sum + assignments.length;
    const isDefault = numPartitions === -1;
    return sum + (isDefault ? config.value("num.partitions") : Math.max(0, numPartitions));
  }, 0);
  if (total <= BATCH_RECORDS_MAX) return;
  const message = "Excessively large number of partitions per request.";
  throw new Refusal("POLICY_VIOLATION", message);
}

/** The checks that depend on neither the client nor the existing topics. */
function checkRequest(name: string, times: number): void {
  if (times > 1) throw new Refusal("INVALID_REQUEST", "Duplicate topic name.");
  if (name === METADATA_TOPIC) {
    throw new Refusal("INVALID_REQUEST", `Creation of internal topic ${name} is prohibited.`);
  }
}

function checkName(image: ClusterImage, name: string): void {
  const problem = problemOfTopicName(name);
  if (problem !== undefined) {
    throw new Refusal("INVALID_TOPIC_EXCEPTION", `Topic name is invalid: ${problem}`);
  }
  const colliding = collidingTopic(image, name);
  if (colliding !== undefined) {
    throw new Refusal(
      "INVALID_TOPIC_EXCEPTION",
      `Topic '${name}' collides with existing topic: ${colliding}`,
    );
  }
  if (image.topicIds.has(name)) {
    throw new Refusal("TOPIC_ALREADY_EXISTS", `Topic '${name}' already exists.`);
  }
}

function makeTopic(
  image: ClusterImage,
  topic: Requested,
  circumstances: Circumstances,
): { records: MetadataRecordDraft[]; reply: Created } {
  const { config } = circumstances;
  const requested = new Map(topic.configs.map(({ name, value }) => [name, value]));
  const refused = validateTopicConfigs(requested, config);
  if (refused !== undefined) throw new Refusal(refused.error, refused.message);
  checkReadableByKafka(topic.configs);
  const change = { name: topic.name, before: new Map(), after: requested as Configs };
  const tiering = decideTiering(image, change, circumstances);
  const replicas =
    topic.assignments.length > 0
      ? assignedReplicas(image, topic)
      : placedReplicas(image, topic, circumstances);
  const counts = { partitions: replicas.length, replicas: replicas[0]?.length ?? 0 };
  const required = withRequiredConfigs(topic.name, requested as Configs, config);
  const configs = withDefaultMinIsr({ image, config }, required, counts.replicas);
  const hasDefaultFactor = topic.assignments.length === 0 && topic.replicationFactor < 0;
  checkNewTopic({ name: topic.name, ...counts, configs }, config);
  const { topicId = randomUuid(circumstances.random), leaderEpoch } = topic.origin ?? {};
  const records: MetadataRecordDraft[] = [
    { type: "TopicRecord", name: topic.name, topicId },
    ...[...configs].map(
      ([name, value]): MetadataRecordDraft => ({
        type: "ConfigRecord",
        resourceType: CONFIG_RESOURCE.topic,
        resourceName: topic.name,
        name,
        value,
      }),
    ),
    ...tiering,
    ...(hasDefaultFactor ? earlyTopicRecords(image, topic.name, circumstances) : []),
    ...replicas.map((ids, partitionId) =>
      newPartitionRecord(image, { topicId, partitionId, replicas: ids, leaderEpoch }),
    ),
  ];
  const reply = {
    name: topic.name,
    topicId,
    errorCode: errors.NONE.code,
    errorMessage: null,
    numPartitions: counts.partitions,
    replicationFactor: counts.replicas,
    configs: newTopicConfigs(configs, config),
  };
  return { records, reply };
}

function placedReplicas(
  image: ClusterImage,
  { numPartitions, replicationFactor }: Requested,
  { config, random }: Circumstances,
): NodeId[][] {
  if (replicationFactor < -1 || replicationFactor === 0) {
    throw new Refusal(
      "INVALID_REPLICATION_FACTOR",
      "Replication factor must be larger than 0, or -1 to use the default value.",
    );
  }
  if (numPartitions < -1 || numPartitions === 0) {
    throw new Refusal(
      "INVALID_PARTITIONS",
      "Number of partitions was set to an invalid non-positive value.",
    );
  }
  const factor =
    replicationFactor < 0 ? defaultReplicationFactor(image, config) : replicationFactor;
  return placeReplicas(
    {
      brokers: placeableBrokers(image, factor),
      partitions: numPartitions < 0 ? config.value("num.partitions") : numPartitions,
      replicationFactor: factor,
    },
    random,
  );
}

/** The image on which the next topic of a request is checked. No check reads partitions. */
function withNameAndConfigs(
  before: ClusterImage,
  drafts: readonly MetadataRecordDraft[],
): ClusterImage {
  let image = before;
  for (const draft of drafts) {
    if (draft.type === "PartitionRecord") continue;
    const version = recordVersion(draft.type, image);
    image = applyRecord(image, { version, ...draft } as MetadataRecord);
  }
  return image;
}
