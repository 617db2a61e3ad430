// Topics get more partitions; those that are there stay as they are.

import type { NodeId } from "@odradek/base";
import { mapInSteps } from "@odradek/base/steps";
import {
  type ClusterImage,
  storedTopicConfigs,
  type TopicImage,
  topicNamed,
} from "@odradek/metadata";
import { fencedMessage, isFenced, isMirror, readOnlyMessage } from "@odradek/metadata/copies";
import { checkTopicChanges, GuardViolation } from "@odradek/metadata/guards/check";
import { errors } from "@odradek/protocol/errors";
import type {
  CreatePartitionsRequest,
  CreatePartitionsResponse,
} from "@odradek/protocol/messages/create_partitions";
import { Refusal } from "@odradek/protocol/refusal";
import type { MetadataRecordDraft } from "@odradek/protocol/schemas/metadata/mod";
import { placeReplicas } from "../placement.ts";
import { ChangeBudget } from "./change_budget.ts";
import {
  BATCH_RECORDS_MAX,
  checkBatchSize,
  type Circumstances,
  type SlicedDecision,
} from "./decision.ts";
import { checkAssignments } from "./manual_assignment.ts";
import { newPartitionRecord, placeableBrokers } from "./new_partitions.ts";

type Requested = CreatePartitionsRequest["topics"][number];
type Enlarged = CreatePartitionsResponse["results"][number];

export interface CreatePartitionsCommand {
  readonly request: CreatePartitionsRequest;
  /** Whether the requester may alter a topic of this name. */
  readonly mayAlter: (name: string) => boolean;
  /** Absent: the requester has no quota. */
  readonly budget?: ChangeBudget;
}

export function* decideCreatePartitions(
  next: ClusterImage,
  { request, mayAlter, budget = ChangeBudget.unlimited() }: CreatePartitionsCommand,
  circumstances: Circumstances,
): SlicedDecision<readonly Enlarged[]> {
  const records: MetadataRecordDraft[] = [];
  const violations: GuardViolation[] = [];
  const named = Map.groupBy(request.topics, ({ name }) => name);
  const reply = yield* mapInSteps(named, ([name, [topic, ...more]]): Enlarged => {
    // Each topic may add as many records again, so the request is rejected as soon as possible.
    checkBatchSize(records);
    try {
      if (topic === undefined || more.length > 0) {
        throw new Refusal("INVALID_REQUEST", "Duplicate topic name.");
      }
      if (!mayAlter(name)) throw new Refusal("TOPIC_AUTHORIZATION_FAILED");
      if (isMirror(storedTopicConfigs(next, name))) {
        throw new Refusal("POLICY_VIOLATION", readOnlyMessage(name));
      }
      if (isFenced(storedTopicConfigs(next, name))) {
        throw new Refusal("POLICY_VIOLATION", fencedMessage(name));
      }
      const made = enlarge(next, topic, circumstances);
      budget.take(made.length);
      if (!request.validateOnly) records.push(...made);
      return { name, errorCode: errors.NONE.code, errorMessage: null };
    } catch (error) {
      if (!(error instanceof Refusal)) throw error;
      if (error instanceof GuardViolation && !request.validateOnly) violations.push(error);
      return refusedEnlargement(name, error);
    }
  });
  checkBatchSize(records);
  return { records, reply, violations };
}

export function refusedEnlargement(name: string, { code, message }: Refusal): Enlarged {
  return { name, errorCode: code, errorMessage: message };
}

export function enlarge(
  image: ClusterImage,
  requested: Requested,
  circumstances: Circumstances,
): MetadataRecordDraft[] {
  const topic = topicNamed(image, requested.name);
  if (topic === undefined) {
    const message = `The topic '${requested.name}' does not exist.`;
    throw new Refusal("UNKNOWN_TOPIC_OR_PARTITION", message);
  }
  const additional = countOfNew(topic, requested);
  const counts = { before: topic.partitions.length, after: requested.count };
  checkTopicChanges(topic.name, [{ kind: "partitions", ...counts }], circumstances.config);
  return replicasOfNew(image, topic, { requested, additional, circumstances }).map((replicas, i) =>
    newPartitionRecord(image, {
      topicId: topic.id,
      partitionId: topic.partitions.length + i,
      replicas,
    })
  );
}

function countOfNew({ name, partitions }: TopicImage, { count }: Requested): number {
  const present = partitions.length;
  if (count === present) {
    throw new Refusal("INVALID_PARTITIONS", `Topic already has ${present} partition(s).`);
  }
  if (count < present) {
    const what = `The topic ${name} currently has ${present} partition(s)`;
    throw new Refusal("INVALID_PARTITIONS", `${what}; ${count} would not be an increase.`);
  }
  if (count - present > BATCH_RECORDS_MAX) {
    const message = "Excessively large number of partitions per request.";
    throw new Refusal("POLICY_VIOLATION", message);
  }
  return count - present;
}

function replicasOfNew(
  image: ClusterImage,
  { partitions }: TopicImage,
  { requested: { assignments }, additional, circumstances }: {
    readonly requested: Requested;
    readonly additional: number;
    readonly circumstances: Circumstances;
  },
): readonly (readonly NodeId[])[] {
  const replicationFactor = partitions[0]?.replicas.length ?? 1;
  if (assignments === null) {
    const brokers = placeableBrokers(image, replicationFactor);
    const request = { brokers, partitions: additional, replicationFactor };
    return placeReplicas(request, circumstances.random);
  }
  if (assignments.length !== additional) {
    const what = `Attempted to add ${additional} additional partition(s)`;
    const why = `${what}, but only ${assignments.length} assignment(s) were specified.`;
    throw new Refusal("INVALID_REPLICA_ASSIGNMENT", why);
  }
  const replicas = assignments.map(({ brokerIds }) => brokerIds as NodeId[]);
  checkAssignments(image, replicas, {
    firstPartition: partitions.length,
    replicationFactor,
  });
  return replicas;
}
