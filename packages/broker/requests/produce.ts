// Produce: each partition's batch is judged and appended for itself; the answer is sent when all of
// them have what their acks ask for.

import { int64Of } from "@odradek/base";
import { andThen, type Eventual } from "@odradek/base/async/pending";
import type { ClusterImage, TopicImage } from "@odradek/metadata";
import { isPaused, PAUSED_TOPICS_KEY } from "@odradek/metadata/guards/paused_topics";
import { type Endpoint, endpoint, type RequestContext } from "@odradek/network";
import { errors } from "@odradek/protocol/errors";
import {
  Produce,
  type ProduceRequest,
  type ProduceResponse,
} from "@odradek/protocol/messages/produce";
import { Batch, BATCH_HEADER_BYTES } from "@odradek/protocol/records/batch";
import { Refusal } from "@odradek/protocol/refusal";
import { codeOf, type CallOutcome, isRefused, refusedBy } from "../calls/refused.ts";
import type { AppendAnswer, AppendCall, Outcomes } from "../partitions/service.ts";
import { RejectedFirstBatches } from "../replica/batches/first_batches.ts";
import { onlyBatch } from "../replica/batches/validate.ts";
import type { SchemaValidation } from "../features/schemas/schema_validation.ts";
import { countOwner } from "./belonging.ts";
import { nodeEndpoints } from "./nodes.ts";
import { hasRepeats } from "./per_partition.ts";
import type { ProducerFloods } from "./producer_floods.ts";
import { forDataPath, type Services } from "./services.ts";
import { isInternalTopic, withPartition, resolveTopic, type TopicError } from "./topics.ts";

type Topic = ProduceRequest["topicData"][number];
type TopicAnswer = ProduceResponse["responses"][number];
type PartitionAnswer = TopicAnswer["partitionResponses"][number];
type ProduceServices = Pick<
  Services,
  "image" | "partitions" | "hooks" | "ownerOf" | "schemas" | "floods"
> &
  Partial<Pick<Services, "config" | "clock">>;

/** From here on a request names topics by id (KIP-516). */
const BY_ID_SINCE = 13;
/** From here on the leader adds the partition to the transaction (KIP-890). */
const ADDS_SINCE = 12;
/** From here on clients know TRANSACTION_ABORTABLE. */
const ABORTABLE_SINCE = 11;
/** From here on answers name the leader to go to instead. */
const LEADERS_SINCE = 10;
const ADMIN_CLIENT = "__admin_client";
const ACKS_NONE = 0;
const NO_ERROR = errors.NONE.code;

export function produceEndpoint(all: ProduceServices): Endpoint {
  const services = forDataPath(all);
  const rejected = new RejectedFirstBatches();
  const { floods } = all;
  return endpoint(Produce, {
    // Old librdkafka looks for 0 and gives up compression without it.
    advertised: [0, Produce.versions[1]],
    overlaps: true,
    readsInPlace: true,
    handle: (request, context) =>
      handleProduce({ services, rejected, floods, request, context, parts: [] }),
    refuse: (request, refusal) => refuseAll(request, refusal),
  });
}

/** One partition of the request, and what becomes of it. */
interface Part {
  readonly topic: Topic;
  readonly index: number;
  /** The append to perform; undefined if validation has already failed. */
  call: AppendCall | undefined;
  outcome: CallOutcome<AppendAnswer> | undefined;
}

/** A request with everything that the steps of its handler share. */
interface IncomingProduce {
  readonly services: ProduceServices;
  /** For unknown topics and partitions. A partition's owner keeps those that it rejects. */
  readonly rejected: RejectedFirstBatches;
  readonly floods: ProducerFloods | undefined;
  readonly request: ProduceRequest;
  readonly context: RequestContext;
  readonly parts: Part[];
}

type Result = Eventual<ProduceResponse | undefined>;

function handleProduce(produce: IncomingProduce): Result {
  const { services, request, context, parts } = produce;
  const calls: AppendCall[] = [];
  for (const topic of withoutRepeats(request.topicData)) {
    if (topic.partitionData.length === 0) continue;
    const resolved = writableTopic(produce, topic);
    for (const { index, records } of topic.partitionData) {
      const part: Part = { topic, index, call: undefined, outcome: undefined };
      prepare(produce, part, { resolved, records });
      parts.push(part);
      if (part.call !== undefined) calls.push(part.call);
    }
  }
  if (request.transactionalId !== null) checkProducer(parts);
  countOwner(services, context, parts);
  if (services.schemas?.isActive === true) return appendValidated(produce, services.schemas);
  return append(produce, calls);
}

function appendValidated(produce: IncomingProduce, schemas: SchemaValidation): Result {
  const { context, parts } = produce;
  const accepted = (): AppendCall[] => parts.flatMap(({ call }) => call ?? []);
  return schemas.check(context.connection, parts, () => append(produce, accepted()));
}

function append(produce: IncomingProduce, calls: readonly AppendCall[]): Result {
  const { services, request, context } = produce;
  const terms = { timeoutMs: request.timeoutMs };
  const outcomes = calls.length === 0 ? [] : services.partitions.append(calls, terms);
  context.releaseRequest?.();
  return andThen(outcomes, answer, produce);
}

/** Merges repeated topics. A repeated partition keeps its first position, and its last batch. */
function withoutRepeats(topics: readonly Topic[]): readonly Topic[] {
  const isRepeating =
    hasRepeats(topics, topicKey) ||
    topics.some(({ partitionData }) => hasRepeats(partitionData, ({ index }) => index));
  if (!isRepeating) return topics;
  return Array.from(Map.groupBy(topics, topicKey).values(), (same) => {
    const all = same.flatMap(({ partitionData }) => partitionData);
    const partitionData = [...new Map(all.map((one) => [one.index, one])).values()];
    return { ...(same[0] as Topic), partitionData };
  });
}

/** A version has either names or ids. */
function topicKey({ topicId, name }: Topic): string {
  return name === "" ? topicId : name;
}

function writableTopic(
  { services, context }: IncomingProduce,
  { name, topicId }: Topic,
): TopicImage | TopicError {
  const id = context.version >= BY_ID_SINCE ? topicId : undefined;
  return resolveTopic(services, context, { operation: "Write", name, id });
}

/** Sets the part's call or its outcome. Rejects the whole request for a transactional batch. */
function prepare(
  { services, rejected, floods, request: { acks, transactionalId }, context }: IncomingProduce,
  part: Part,
  given: { readonly resolved: TopicImage | TopicError; readonly records: Uint8Array | null },
): void {
  const topic = withPartition(given.resolved, part.index);
  if (typeof topic === "string" && (given.records?.length ?? 0) < BATCH_HEADER_BYTES) {
    part.outcome = { refused: topic };
    return;
  }
  let batch: Batch | undefined;
  let problem: unknown;
  try {
    batch = onlyBatch(given.records, context.version);
  } catch (error) {
    problem = error;
  }
  try {
    if (batch !== undefined && (typeof topic === "string" || !rejected.isEmpty)) {
      const target = { topic: topicKey(part.topic), partition: part.index };
      const arrived = { ...target, batch, nowMs: context.receivedAtMs };
      if (typeof topic === "string") rejected.add(arrived, topic);
      else rejected.check(arrived);
    }
    if (typeof topic === "string") throw new Refusal(topic);
    if (batch === undefined) throw problem;
    checkAcks(acks);
    if (isInternalTopic(topic.name) && context.clientId !== ADMIN_CLIENT) {
      throw new Refusal(
        "INVALID_TOPIC_EXCEPTION",
        `Clients cannot write to internal topic ${topic.name}`,
      );
    }
    checkNotPaused(services, topic);
    part.call = { topicId: topic.id, partition: part.index, batch: batch.bytes, acks };
    if (floods?.isFlooding(context, batch)) part.call = { ...part.call, isFlooding: true };
  } catch (error) {
    part.outcome = refusedBy(error);
  }
  if (batch?.isTransactional !== true) return;
  const name = transactionalId ?? "";
  const mayWrite = services.hooks.authorize(context, "Write", { type: "TransactionalId", name });
  if (transactionalId === null || !mayWrite) {
    throw new Refusal("TRANSACTIONAL_ID_AUTHORIZATION_FAILED");
  }
  // Without a producer the batch begins no transaction.
  if (part.call === undefined || batch.producerId < 0) return;
  const transaction = { transactionalId, adds: context.version >= ADDS_SINCE };
  part.call = { ...part.call, transaction };
}

/** Refuses a request with the transactions of several producers. */
function checkProducer(parts: readonly Part[]): void {
  let first: Batch | undefined;
  for (const { call } of parts) {
    if (call?.transaction === undefined) continue;
    const batch = new Batch(call.batch);
    first ??= batch;
    if (batch.producerId !== first.producerId || batch.producerEpoch !== first.producerEpoch) {
      throw new Refusal("INVALID_PRODUCER_ID_MAPPING");
    }
  }
}

function checkNotPaused({ config, clock }: ProduceServices, { id, name }: TopicImage): void {
  const entries = config?.value(PAUSED_TOPICS_KEY);
  if (!entries?.length || !isPaused(entries, id, clock?.now() ?? 0)) return;
  throw new Refusal("NOT_ENOUGH_REPLICAS", `A restore is replacing topic ${name}`);
}

function checkAcks(acks: number): void {
  if (acks !== ACKS_NONE && acks !== 1 && acks !== -1) {
    throw new Refusal("INVALID_REQUIRED_ACKS", `Invalid acks ${acks}: expected 0, 1 or -1`);
  }
}

function answer(outcomes: Outcomes<AppendAnswer>, produce: IncomingProduce): Result {
  const { floods, request, context, parts } = produce;
  let next = 0;
  for (const part of parts) {
    if (part.call === undefined) continue;
    part.outcome = asKnownIn(context.version, outcomes[next++]);
    if (part.outcome && isRefused(part.outcome)) floods?.report(context, part.outcome);
  }
  if (request.acks !== ACKS_NONE) return responseOf(produce);
  // With acks=0 there is no response, so closing the connection reports the error.
  if (parts.some(({ outcome }) => outcome === undefined || isRefused(outcome))) {
    context.unsentResponse = responseOf(produce);
    context.closeConnection();
  }
  return undefined;
}

function responseOf({ services, context, parts }: IncomingProduce): ProduceResponse {
  const leaders: number[] = [];
  const responses: TopicAnswer[] = [];
  const image = services.image();
  let lastTopic: Topic | undefined;
  let partitionResponses: PartitionAnswer[] = [];
  for (const { topic, index, call, outcome } of parts) {
    let partition = partitionAnswer(index, outcome);
    const leader = context.version < LEADERS_SINCE ? undefined : newLeader(call, outcome, image);
    if (leader !== undefined) {
      leaders.push(leader.leaderId);
      partition = { ...partition, currentLeader: leader };
    }
    if (topic === lastTopic) partitionResponses.push(partition);
    else {
      lastTopic = topic;
      partitionResponses = [partition];
      responses.push({ name: topic.name, topicId: topic.topicId, partitionResponses });
    }
  }
  if (leaders.length === 0) return { responses };
  return { responses, nodeEndpoints: nodeEndpoints(leaders, image, context.connection) };
}

/** Translates an error that clients do not know in a version. */
function asKnownIn(
  version: number,
  outcome: CallOutcome<AppendAnswer> | undefined,
): CallOutcome<AppendAnswer> | undefined {
  if (version >= ABORTABLE_SINCE || outcome === undefined || !isRefused(outcome)) return outcome;
  if (outcome.refused !== "TRANSACTION_ABORTABLE") return outcome;
  return { ...outcome, refused: "INVALID_TXN_STATE" };
}

/** The current leader, if this broker does not lead (KIP-951). */
function newLeader(
  call: AppendCall | undefined,
  outcome: CallOutcome<AppendAnswer> | undefined,
  image: ClusterImage,
) {
  if (call === undefined || outcome === undefined || !isRefused(outcome)) return undefined;
  if (outcome.refused !== "NOT_LEADER_OR_FOLLOWER") return undefined;
  const partition = image.topics.get(call.topicId)?.partitions[call.partition];
  if (partition === undefined) return undefined;
  return { leaderId: partition.leader, leaderEpoch: partition.leaderEpoch };
}

function partitionAnswer(
  index: number,
  outcome: CallOutcome<AppendAnswer> | undefined,
): PartitionAnswer {
  if (outcome === undefined) return { index, errorCode: -1, baseOffset: -1n, recordErrors: [] };
  if (!isRefused(outcome)) {
    return {
      index,
      errorCode: NO_ERROR,
      baseOffset: int64Of(outcome.baseOffset),
      logAppendTimeMs: int64Of(outcome.logAppendTimeMs),
      logStartOffset: int64Of(outcome.logStartOffset),
      recordErrors: [],
    };
  }
  return {
    index,
    errorCode: codeOf(outcome),
    baseOffset: -1n,
    logStartOffset: BigInt(outcome.logStartOffset ?? -1),
    recordErrors: (outcome.records ?? []).map((record) => ({
      batchIndex: record.index,
      batchIndexErrorMessage: record.message,
    })),
    errorMessage: outcome.detail ?? null,
  };
}

function refuseAll(request: ProduceRequest, refusal: Refusal): ProduceResponse | undefined {
  if (request.acks === ACKS_NONE) return undefined;
  return {
    responses: request.topicData.map(({ name, topicId, partitionData }) => ({
      name,
      topicId,
      partitionResponses: partitionData.map(({ index }) =>
        partitionAnswer(index, { refused: refusal.error, detail: refusal.detail }),
      ),
    })),
  };
}
