// Plans an offset reset for a group of any type. `executeReset` executes the plan.

import { byPartition, keyOf, type TopicPartition } from "@odradek/base";
import {
  type Admin,
  BrokerRefused,
  type Cluster,
  type GroupOffset,
  OFFSET_TIMES,
  type TopicView,
  unwrap,
} from "@odradek/client";
import { chunks } from "../diagnosis/collect/lines.ts";
import { OperationFailed } from "../operation.ts";
import { placeName } from "../texts.ts";
import { loadTopics } from "../topic_metadata.ts";
import { kindOf, readPositions, type TypedGroup, withUncommitted } from "./kinds.ts";
import type { GroupPosition } from "./lag.ts";
import { lookUpOffsets } from "./log_offsets.ts";
import { consumedTopics, partitionsIn, sourceTopics, type TopicScope } from "./topics.ts";

/** An offset, an end of the log, or the first record at or after a time in epoch ms. */
type AbsoluteTarget = number | "earliest" | "latest" | { readonly timestamp: number };
/** "current" means "latest" where the group has no offset. */
type RelativeTarget = "current" | { readonly shift: number };
export type ResetTarget = AbsoluteTarget | RelativeTarget;

/**
 * The default of `topics` is every partition of the group's topics, in a streams group of its input
 * topics. A relative target then applies only to the partitions in which the group has a position.
 */
export type GroupReset =
  | { readonly to: ResetTarget; readonly topics?: readonly TopicScope[] | undefined }
  | { readonly offsets: readonly GroupOffset[] };

interface ResetRequest extends TopicPartition {
  readonly to: AbsoluteTarget;
}

export interface ResolvedReset extends TopicPartition {
  /** The requested offset, limited to the range of the log. */
  readonly offset: number;
  /** Null if the target is a time after the last record. */
  readonly requested: number | null;
  readonly startOffset: number;
  readonly endOffset: number;
}

const PARTITIONS_PER_REQUEST = 10_000;
/** The time that a broker gets to learn of a new topic or partition. */
const NEW_PARTITION_TIMEOUT_MS = 5000;

/** The new offsets, sorted by topic and partition. Throws OperationFailed or BrokerRefused. */
export async function planGroupReset(
  cluster: Cluster,
  group: TypedGroup,
  reset: GroupReset,
): Promise<ResolvedReset[]> {
  const { admin } = cluster;
  if (kindOf(group) !== "streams")
    return await resolve(cluster, await requestsOf(admin, { group }, reset));
  const { groupId } = group;
  const streams = unwrap((await admin.describeStreamsGroups([groupId])).get(groupId));
  const consumed = new Set(consumedTopics(streams));
  // Rewinding a repartition topic together with its input would process its records twice.
  const inputs = "to" in reset && reset.topics === undefined ? sourceTopics(streams) : undefined;
  const requests = (await requestsOf(admin, { group, inputs }, reset)).filter(
    ({ topic }) => inputs?.has(topic) ?? true,
  );
  const foreign = requests.find(({ topic }) => !consumed.has(topic));
  if (foreign === undefined || streams.subtopologies === null)
    return await resolve(cluster, requests);
  const problem = `Streams group '${groupId}' does not read topic ${foreign.topic}`;
  throw new OperationFailed(`${problem}: its topology reads ${[...consumed].join(", ")}`);
}

async function requestsOf(
  admin: Admin,
  { group, inputs }: { readonly group: TypedGroup; readonly inputs?: Set<string> | undefined },
  reset: GroupReset,
): Promise<ResetRequest[]> {
  if ("offsets" in reset) {
    return reset.offsets.map(({ topic, partition, offset }) => ({ topic, partition, to: offset }));
  }
  const { to, topics } = reset;
  const isRelative = to === "current" || (typeof to === "object" && "shift" in to);
  const positions = isRelative || topics === undefined ? await readPositions(admin, group) : [];
  const current = new Map(positions.map((one) => [keyOf(one), one]));
  const known = async () =>
    isRelative ? positions : await allPartitions(admin, positions, inputs);
  return (await (topics === undefined ? known() : partitionsIn(admin, topics))).map((one) => ({
    ...one,
    to: isRelative ? relativeTo(current.get(keyOf(one)) ?? { ...one, offset: null }, to) : to,
  }));
}

/** A partition without an offset would otherwise start wherever `auto.offset.reset` says. */
async function allPartitions(
  admin: Admin,
  positions: readonly GroupPosition[],
  inputs: Iterable<string> = [],
): Promise<GroupPosition[]> {
  const names = new Set([...positions.map(({ topic }) => topic), ...inputs]);
  const topics = new Map<string, TopicView>();
  for (const [topic, outcome] of await admin.describeTopics([...names])) {
    const isMissing =
      outcome instanceof BrokerRefused && outcome.error === "UNKNOWN_TOPIC_OR_PARTITION";
    if (!isMissing) topics.set(topic, unwrap(outcome));
  }
  return withUncommitted(positions, topics, names);
}

function relativeTo(position: GroupPosition, to: RelativeTarget): AbsoluteTarget {
  const { offset, error } = position;
  // Without its start offset, the partition would be reset to the end and skip its records.
  if (error !== undefined) {
    throw new OperationFailed(`Cannot read the start offset of ${placeName(position)}: ${error}`);
  }
  if (to === "current") return offset ?? "latest";
  if (offset !== null) return offset + to.shift;
  const problem = `Cannot shift offset for partition ${placeName(position)}`;
  throw new OperationFailed(`${problem} since there is no current committed offset`);
}

async function resolve(cluster: Cluster, requests: ResetRequest[]): Promise<ResolvedReset[]> {
  await loadTopics(cluster, requests);
  for (const one of requests) {
    if (cluster.view.topics.get(one.topic)?.partitions[one.partition] !== undefined) continue;
    try {
      await cluster.persist(() => cluster.partition(one), { timeoutMs: NEW_PARTITION_TIMEOUT_MS });
    } catch (error) {
      throw error instanceof BrokerRefused ? lookupFailure(one, error) : error;
    }
  }
  const batches: ResolvedReset[][] = [];
  for (const batch of chunks(requests.sort(byPartition), PARTITIONS_PER_REQUEST)) {
    batches.push(await resolveBatch(cluster, batch));
  }
  return batches.flat();
}

function lookupFailure(partition: TopicPartition, cause: BrokerRefused): OperationFailed {
  const message = `Cannot look up offsets of ${placeName(partition)}: ${cause.message}`;
  return new OperationFailed(message, { cause });
}

async function resolveBatch(
  cluster: Cluster,
  requests: readonly ResetRequest[],
): Promise<ResolvedReset[]> {
  const lookUp = async (timeOf: (request: ResetRequest) => number | undefined) => {
    const queries = requests.map((request) => {
      const { topic, partition } = request;
      const timestamp = timeOf(request);
      return timestamp === undefined ? undefined : { topic, partition, timestamp };
    });
    const wanted = queries.filter((query) => query !== undefined);
    const found = await lookUpOffsets(cluster, wanted);
    return queries.map((query) => {
      if (query === undefined) return -1;
      const outcome = found.get(query);
      if (outcome instanceof BrokerRefused) throw lookupFailure(query, outcome);
      return unwrap(outcome).offset;
    });
  };
  const starts = await lookUp(() => OFFSET_TIMES.earliest);
  const ends = await lookUp(() => OFFSET_TIMES.latest);
  // The search comes last: a later end offset could skip a record that the search did not see.
  // ListOffsets gives negative timestamps special meanings.
  const byTime = await lookUp(({ to }) =>
    typeof to === "object" ? Math.max(0, to.timestamp) : undefined,
  );
  return requests.map(({ topic, partition, to }, i): ResolvedReset => {
    const [earliest = 0, latest = 0, atTime = -1] = [starts[i], ends[i], byTime[i]];
    let requested: number | null;
    if (typeof to === "object") requested = atTime < 0 ? null : Math.min(atTime, latest);
    else requested = typeof to === "number" ? to : { earliest, latest }[to];
    const offset = Math.min(Math.max(requested ?? latest, earliest), latest);
    return { topic, partition, offset, requested, startOffset: earliest, endOffset: latest };
  });
}
