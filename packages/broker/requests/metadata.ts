// Metadata: brokers, topics and leaders, from this broker's image. Rules: protocol §5.

import { type Uuid, ZERO_UUID } from "@odradek/base";
import {
  type ClusterImage,
  type PartitionImage,
  problemOfTopicName,
  type TopicImage,
} from "@odradek/metadata";
import {
  CLUSTER,
  clusterOperationBits,
  type ConnectionFacts,
  type Endpoint,
  endpoint,
  operationBits,
  OPERATIONS_NOT_ASKED,
  type RequestContext,
  TOPIC_OPERATIONS,
} from "@odradek/network";
import { type ErrorName, errors } from "@odradek/protocol/errors";
import {
  Metadata,
  type MetadataRequest,
  type MetadataResponse,
} from "@odradek/protocol/messages/metadata";
import { Refusal } from "@odradek/protocol/refusal";
import type { TopicCreation } from "../topic_creation.ts";
import { forwardedFor } from "./forwarded_for.ts";
import { addressOf, isAlive, liveNodes, offlineReplicas } from "./nodes.ts";
import type { Services } from "./services.ts";
import { isInternalTopic, resolveTopic } from "./topics.ts";

type MetadataServices = Pick<Services, "image" | "hooks" | "config" | "clusterId" | "random"> & {
  readonly creation: TopicCreation;
};
type TopicAnswer = MetadataResponse["topics"][number];
type PartitionAnswer = TopicAnswer["partitions"][number];

const LISTENER_ERROR_SINCE = 6;
const TOPIC_IDS_SINCE = 12;
/** Topics that one request auto-creates. Clients retry for the others. */
const CREATIONS_MAX = 1000;
const DEFERRED = new Refusal("REQUEST_TIMED_OUT");
const DENIED = new Refusal("TOPIC_AUTHORIZATION_FAILED");

export function metadataEndpoint(services: MetadataServices): Endpoint {
  return endpoint(Metadata, {
    handle: (request, context) => handleMetadata(services, request, context),
    refuse: ({ topics }, { error }) => ({
      brokers: [],
      topics: (topics ?? []).map(({ name, topicId }) =>
        unknownTopic(error, { name: name ?? "", topicId }),
      ),
      errorCode: errors[error].code,
    }),
  });
}

function handleMetadata(
  services: MetadataServices,
  request: MetadataRequest,
  context: RequestContext,
): MetadataResponse | Promise<MetadataResponse> {
  checkIds(request, context.version);
  const absent = absentTopics(services, request, context);
  if (absent.length === 0) return answerOf(services, request, { context, refusals: NONE });
  const asked = forwardedFor(context);
  const mayCreateAll = services.hooks.allows(context, "Create", CLUSTER);
  const refusals = new Map<string, Refusal | undefined>();
  const creations: Promise<unknown>[] = [];
  for (const name of absent) {
    const mayCreate =
      mayCreateAll || services.hooks.authorize(context, "Create", { type: "Topic", name });
    refusals.set(name, mayCreate ? DEFERRED : DENIED);
    if (!mayCreate || creations.length === CREATIONS_MAX) continue;
    creations.push(services.creation.want(name, asked).then((error) => refusals.set(name, error)));
  }
  return Promise.all(creations).then(() => answerOf(services, request, { context, refusals }));
}

/** Topics that are not there, and are made because a client names them. */
function absentTopics(
  { image, config, hooks }: MetadataServices,
  { topics, allowAutoTopicCreation }: MetadataRequest,
  context: RequestContext,
): string[] {
  const { topicIds } = image();
  const names = (topics ?? [])
    .map(({ name }) => name)
    .filter((name) => name !== null && !topicIds.has(name)) as string[];
  if (names.length === 0 || !allowAutoTopicCreation) return [];
  if (!config.value("auto.create.topics.enable") || hasIds(topics ?? [])) return [];
  return [...new Set(names)].filter(
    (name) =>
      problemOfTopicName(name) === undefined &&
      hooks.allows(context, "Describe", { type: "Topic", name }),
  );
}

/** Where ids are there, names are not looked at. */
function hasIds(topics: NonNullable<MetadataRequest["topics"]>): boolean {
  return topics.some(({ topicId }) => topicId !== ZERO_UUID);
}

function answerOf(
  services: MetadataServices,
  request: MetadataRequest,
  { context, refusals }: Omit<Given, "image">,
): MetadataResponse {
  const image = services.image();
  const nodes = liveNodes(image, context.connection);
  const topics = topicsOf(services, request, { image, context, refusals });
  const mayDescribe = request.includeClusterAuthorizedOperations;
  return {
    brokers: nodes,
    clusterId: services.clusterId,
    // Any broker hands on what is for the controller.
    controllerId: nodes[services.random.below(Math.max(1, nodes.length))]?.nodeId ?? -1,
    topics: topics.map((topic) => {
      const operations = operationsOn(topic, request, { services, context });
      if (operations === OPERATIONS_NOT_ASKED) return topic;
      return { ...topic, topicAuthorizedOperations: operations };
    }),
    ...(mayDescribe
      ? {
          clusterAuthorizedOperations: clusterOperationBits(services.hooks, context),
        }
      : {}),
  };
}

/** A topic has a name or an id. Versions 10 and 11 have room for ids, but may not use it. */
function checkIds({ topics }: MetadataRequest, version: number): void {
  for (const { name, topicId } of topics ?? []) {
    if (version >= TOPIC_IDS_SINCE) {
      // Kafka's brokers fail over it, too.
      if (name === null && topicId === ZERO_UUID) throw new Refusal("UNKNOWN_SERVER_ERROR");
      continue;
    }
    if (name === null || topicId !== ZERO_UUID) {
      throw new Refusal(
        "INVALID_REQUEST",
        `Metadata version ${version} requires topic names, not ids`,
      );
    }
  }
}

/** Why topics could not be made. */
type Refusals = ReadonlyMap<string, Refusal | undefined>;

const NONE: Refusals = new Map();

interface Given {
  readonly image: ClusterImage;
  readonly context: RequestContext;
  readonly refusals: Refusals;
}

function topicsOf(
  services: MetadataServices,
  request: MetadataRequest,
  given: Given,
): TopicAnswer[] {
  const { image, context, refusals } = given;
  const isAll = request.topics === null || (context.version === 0 && request.topics.length === 0);
  if (isAll) {
    return [...image.topics.values()]
      .filter(({ name }) => services.hooks.allows(context, "Describe", { type: "Topic", name }))
      .sort((a, b) => (a.name < b.name ? -1 : 1))
      .map((topic) => known(topic, given));
  }
  const asked = request.topics ?? [];
  const ids = [...new Set(asked.map(({ topicId }) => topicId))].filter((id) => id !== ZERO_UUID);
  if (ids.length > 0) return ids.map((id) => byId(services, id, given));
  const names = new Set(asked.map(({ name }) => name).filter((name) => name !== null));
  return [...names].map((name) => {
    const topic = resolveTopic(services, context, { operation: "Describe", name });
    if (topic === "TOPIC_AUTHORIZATION_FAILED") return hiddenTopic({ name });
    if (typeof topic !== "string") return known(topic, given);
    if (problemOfTopicName(name) !== undefined) {
      return unknownTopic("INVALID_TOPIC_EXCEPTION", { name });
    }
    return unknownTopic(errorOfAbsent(refusals.get(name)), { name });
  });
}

function byId(services: MetadataServices, id: Uuid, given: Given): TopicAnswer {
  const topic = resolveTopic(services, given.context, { operation: "Describe", name: "", id });
  if (typeof topic !== "string") return known(topic, given);
  const asked = { name: null, topicId: id };
  return topic === "TOPIC_AUTHORIZATION_FAILED" ? hiddenTopic(asked) : unknownTopic(topic, asked);
}

/** The answer says nothing of a topic but what the client has said itself. */
function hiddenTopic(asked: Parameters<typeof unknownTopic>[1]): TopicAnswer {
  return { ...unknownTopic("TOPIC_AUTHORIZATION_FAILED", asked), isInternal: false };
}

/** Where it may pass, all clients must ask again: some give up an unknown topic at once. */
function errorOfAbsent(refusal: Refusal | undefined): ErrorName {
  switch (refusal?.error) {
    case "REQUEST_TIMED_OUT":
    case "NOT_CONTROLLER":
    // More brokers may be about to join.
    case "INVALID_REPLICATION_FACTOR":
      return "LEADER_NOT_AVAILABLE";
    case "INVALID_TOPIC_EXCEPTION":
    case "TOPIC_AUTHORIZATION_FAILED":
      return refusal.error;
    default:
      return "UNKNOWN_TOPIC_OR_PARTITION";
  }
}

function known(topic: TopicImage, { image, context }: Given): TopicAnswer {
  return {
    errorCode: errors.NONE.code,
    name: topic.name,
    topicId: topic.id,
    isInternal: isInternalTopic(topic.name),
    partitions: topic.partitions.map((partition) => partitionAnswer(partition, image, context)),
  };
}

function partitionAnswer(
  partition: PartitionImage,
  image: ClusterImage,
  { version, connection }: RequestContext,
): PartitionAnswer {
  // Version 0 lists only the replicas that the client can reach.
  const isListed = (id: number): boolean =>
    version > 0 || addressOf(image, id, connection) !== undefined;
  const replicaNodes = partition.replicas.filter(isListed);
  const isPartial = replicaNodes.length < partition.replicas.length;
  const error = leaderError(partition, image, { version, connection });
  return {
    errorCode: errors[error ?? (isPartial ? "REPLICA_NOT_AVAILABLE" : "NONE")].code,
    partitionIndex: partition.partition,
    leaderId: error === undefined ? partition.leader : -1,
    leaderEpoch: partition.leaderEpoch,
    replicaNodes,
    isrNodes: partition.isr.filter(isListed),
    offlineReplicas: offlineReplicas(partition, image, connection),
  };
}

function leaderError(
  { leader }: PartitionImage,
  image: ClusterImage,
  { version, connection }: { readonly version: number; readonly connection: ConnectionFacts },
): ErrorName | undefined {
  if (addressOf(image, leader, connection) !== undefined) return undefined;
  const lacksListener = version >= LISTENER_ERROR_SINCE && isAlive(image, leader);
  return lacksListener ? "LISTENER_NOT_FOUND" : "LEADER_NOT_AVAILABLE";
}

function unknownTopic(
  error: ErrorName,
  { name, topicId = ZERO_UUID }: { readonly name: string | null; readonly topicId?: Uuid },
): TopicAnswer {
  const isInternal = name !== null && isInternalTopic(name);
  return { errorCode: errors[error].code, name, topicId, isInternal, partitions: [] };
}

function operationsOn(
  { name, errorCode }: TopicAnswer,
  { includeTopicAuthorizedOperations }: MetadataRequest,
  { services, context }: { readonly services: MetadataServices; readonly context: RequestContext },
): number {
  if (!includeTopicAuthorizedOperations || name === null || errorCode !== errors.NONE.code) {
    return OPERATIONS_NOT_ASKED;
  }
  return operationBits(TOPIC_OPERATIONS, (operation) =>
    services.hooks.allows(context, operation, { type: "Topic", name }),
  );
}
