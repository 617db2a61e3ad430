// Metadata: brokers, topics and leaders, from this broker's image.

import { type Uuid, ZERO_UUID } from "@odradek/base";
import type { Steps } from "@odradek/base/steps";
import {
  type ClusterImage,
  type PartitionImage,
  problemOfTopicName,
  type TopicImage,
  topicNamed,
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
import { enterQueue, runSliced } from "@odradek/network/answers/sliced_work";
import { type ErrorName, errors } from "@odradek/protocol/errors";
import {
  Metadata,
  type MetadataRequest,
  type MetadataResponse,
} from "@odradek/protocol/messages/metadata";
import { Refusal } from "@odradek/protocol/refusal";
import type { TopicCreation } from "../cluster/topic_creation.ts";
import { EncodedTopics } from "./encoded_topics.ts";
import { forwardedFor } from "./forwarded_for.ts";
import { addressOf, isAlive, liveNodes, offlineReplicas } from "./nodes.ts";
import type { Services } from "./services.ts";
import { sortedTopicNames } from "./topic_listing.ts";
import { isInternalTopic, resolveTopic } from "./topics.ts";

type MetadataServices = Pick<
  Services,
  "image" | "hooks" | "config" | "clusterId" | "random" | "clock"
> & { readonly creation: TopicCreation };
type TopicAnswer = MetadataResponse["topics"][number];
type PartitionAnswer = TopicAnswer["partitions"][number];

const LISTENER_ERROR_SINCE = 6;
const TOPIC_IDS_SINCE = 12;
/** Topics that one request auto-creates. Clients retry for the others. */
const CREATIONS_MAX = 1000;
/** From this number of topics and partitions on, the response for all topics is cached. */
const CACHED_ENTRIES_MIN = 500;
const PARTITIONS_PER_STEP = 8;
const DEFERRED = new Refusal("REQUEST_TIMED_OUT");
const DENIED = new Refusal("TOPIC_AUTHORIZATION_FAILED");

export function metadataEndpoint(services: MetadataServices): Endpoint {
  const cache = new EncodedTopics();
  return endpoint(Metadata, {
    handle: (request, context) => handleMetadata(services, request, { context, cache }),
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
  { context, cache }: Pick<Given, "context" | "cache">,
): MetadataResponse | Promise<MetadataResponse> {
  checkIds(request, context.version);
  cache.evict(context.receivedAtMs);
  const respond = (refusals: Refusals): MetadataResponse | Promise<MetadataResponse> => {
    const steps = responseOf(services, request, { context, cache, refusals });
    return runSliced(services.clock, steps, context);
  };
  const absent = absentTopics(services, request, context);
  if (absent.length === 0) return respond(NONE);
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
  return Promise.all(creations).then(() => respond(refusals));
}

/** Topics that are not there, and are made because a client names them. */
function absentTopics(
  { image, config, hooks }: MetadataServices,
  { topics, allowAutoTopicCreation }: MetadataRequest,
  context: RequestContext,
): string[] {
  if (!allowAutoTopicCreation) return [];
  const { topicIds } = image();
  const names = (topics ?? [])
    .map(({ name }) => name)
    .filter((name) => name !== null && !topicIds.has(name)) as string[];
  if (names.length === 0) return [];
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

function* responseOf(
  services: MetadataServices,
  request: MetadataRequest,
  { context, cache, refusals }: Omit<Given, "image">,
): Steps<MetadataResponse> {
  const isAll = request.topics === null || (context.version === 0 && request.topics.length === 0);
  const isLarge = isAll && hasManyPartitions(services.image());
  // A large response waits in the queue first. All that wait then use the newest image and its
  // cached topics, instead of encoding one image each.
  if (isLarge) yield* enterQueue();
  const image = services.image();
  const given = { image, context, cache, refusals };
  const nodes = liveNodes(image, context.connection);
  const topics =
    isLarge && !request.includeTopicAuthorizedOperations
      ? yield* cachedTopics(services, given)
      : yield* describeTopics(services, request, { ...given, isAll });
  const mayDescribe = request.includeClusterAuthorizedOperations;
  return {
    brokers: nodes,
    clusterId: services.clusterId,
    // Any broker hands on what is for the controller.
    controllerId: nodes[services.random.below(Math.max(1, nodes.length))]?.nodeId ?? -1,
    topics,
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
  readonly cache: EncodedTopics;
  readonly refusals: Refusals;
}

function hasManyPartitions({ topics }: ClusterImage): boolean {
  let entries = 0;
  for (const { partitions } of topics.values()) {
    entries += 1 + partitions.length;
    if (entries >= CACHED_ENTRIES_MIN) return true;
  }
  return false;
}

function* cachedTopics({ hooks }: MetadataServices, given: Given): Steps<readonly TopicAnswer[]> {
  const { image, context, cache } = given;
  const topics = yield* cache.topics({
    image,
    version: context.version,
    listener: context.connection.listener,
    nowMs: context.receivedAtMs,
    describe: (topic) => describeTopic(topic, given),
    isVisible: (name) => hooks.allows(context, "Describe", { type: "Topic", name }),
  });
  return topics as unknown as readonly TopicAnswer[];
}

function* describeTopics(
  services: MetadataServices,
  request: MetadataRequest,
  given: Given & { readonly isAll: boolean },
): Steps<readonly TopicAnswer[]> {
  const { image, context } = given;
  const found = given.isAll
    ? visibleTopics(services, yield* sortedTopicNames(image), given)
    : requestedTopics(services, request.topics ?? [], given);
  const topics: TopicAnswer[] = [];
  for (const one of found) {
    yield;
    if (one === undefined) continue;
    const topic = "errorCode" in one ? one : yield* describeTopic(one, given);
    const operations = operationsOn(topic, request, { services, context });
    if (operations === OPERATIONS_NOT_ASKED) topics.push(topic);
    else topics.push({ ...topic, topicAuthorizedOperations: operations });
  }
  return topics;
}

/** Yields undefined for a topic that the client may not describe. */
function* visibleTopics(
  { hooks }: MetadataServices,
  names: readonly string[],
  { image, context }: Given,
): Generator<TopicImage | undefined> {
  for (const name of names) {
    const isVisible = hooks.allows(context, "Describe", { type: "Topic", name });
    yield isVisible ? topicNamed(image, name) : undefined;
  }
}

/** Yields each topic once, or the entry with its error. */
function* requestedTopics(
  { hooks }: MetadataServices,
  requested: NonNullable<MetadataRequest["topics"]>,
  { image, context, refusals }: Given,
): Generator<TopicImage | TopicAnswer> {
  // The topics must come from the same image as the brokers.
  const source = { hooks, image: () => image };
  const isById = hasIds(requested);
  const seen = new Set<string>();
  for (const { name, topicId: id } of requested) {
    const key = isById ? id : name;
    if (key === null || (isById && id === ZERO_UUID) || seen.has(key)) continue;
    seen.add(key);
    const access = isById ? { name: "", id } : { name: key };
    const topic = resolveTopic(source, context, { operation: "Describe", ...access });
    const asked = isById ? { name: null, topicId: id } : { name };
    if (typeof topic !== "string") yield topic;
    else if (topic === "TOPIC_AUTHORIZATION_FAILED") yield hiddenTopic(asked);
    else if (isById) yield unknownTopic(topic, asked);
    else if (problemOfTopicName(key) === undefined) {
      yield unknownTopic(errorOfAbsent(refusals.get(key)), asked);
    } else yield unknownTopic("INVALID_TOPIC_EXCEPTION", asked);
  }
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

function* describeTopic(topic: TopicImage, { image, context }: Given): Steps<TopicAnswer> {
  const partitions: PartitionAnswer[] = [];
  for (const partition of topic.partitions) {
    partitions.push(partitionAnswer(partition, image, context));
    if (partitions.length % PARTITIONS_PER_STEP === 0) yield;
  }
  const { name, id: topicId } = topic;
  const isInternal = isInternalTopic(name);
  return { errorCode: errors.NONE.code, name, topicId, isInternal, partitions };
}

function partitionAnswer(
  partition: PartitionImage,
  image: ClusterImage,
  { version, connection }: RequestContext,
): PartitionAnswer {
  // Version 0 lists only the replicas that the client can reach.
  const listed = (ids: readonly number[]): readonly number[] =>
    version > 0 ? ids : ids.filter((id) => addressOf(image, id, connection) !== undefined);
  const replicaNodes = listed(partition.replicas);
  const isPartial = replicaNodes.length < partition.replicas.length;
  const error = leaderError(partition, image, { version, connection });
  return {
    errorCode: errors[error ?? (isPartial ? "REPLICA_NOT_AVAILABLE" : "NONE")].code,
    partitionIndex: partition.partition,
    leaderId: error === undefined ? partition.leader : -1,
    leaderEpoch: partition.leaderEpoch,
    replicaNodes,
    isrNodes: listed(partition.isr),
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
