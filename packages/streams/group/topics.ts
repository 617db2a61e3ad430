// Checks an application's topics before it joins its group, and creates the internal ones.

import { hash } from "node:crypto";
import { sleep, type Uuid } from "@odradek/base";
import {
  BrokerRefused,
  bytes,
  type Cluster,
  Fault,
  type NewTopic,
  type TopicPartition,
} from "@odradek/client";
import { STRAY_SHARE_MAX } from "../engine/partitioners.ts";
import { isRepartition, type PlannedSubtopology, type ExecutionPlan } from "../engine/plan.ts";
import { decodeChange, toBytes } from "../storage/row.ts";
import type { AssignableTask } from "./assignor.ts";
import {
  checkCommitMetadata,
  commitOf,
  committedTopics,
  encodeCommitMetadata,
  METADATA_BYTES_MAX,
  resetRequired,
} from "./commit_metadata.ts";

export interface TaskSpec extends AssignableTask {
  readonly definition: PlannedSubtopology;
  readonly partition: number;
  readonly inputs: readonly TopicPartition[];
  /** Its partition is newer than the application, so it is read completely despite `reset`. */
  readonly isAdded: boolean;
}

export interface TopicFacts {
  readonly topicId: Uuid;
  /** A short hash of the cluster id and topic id. */
  readonly origin: string;
  partitions: number;
  /** The count when the application first read the topic. */
  firstPartitions: number;
}

export interface TopicLayout {
  /** `adoptPartitions` appends to it. */
  readonly tasks: TaskSpec[];
  /** The inputs and changelogs. */
  readonly topics: ReadonlyMap<string, TopicFacts>;
  /** The lowest `delete.retention.ms` of the changelogs. `verifyTopics` updates it. */
  tombstoneRetentionMs: number;
}

export interface InternalTopicOptions {
  /** For new internal topics. Default: the brokers' `default.replication.factor`. */
  readonly replicationFactor?: number | undefined;
  /** For new internal topics, such as `max.message.bytes`. Their cleanup policy is fixed. */
  readonly topicConfigs?: NewTopic["configs"];
}

export interface TopicContext {
  readonly cluster: Cluster;
  readonly plan: ExecutionPlan;
  readonly signal: AbortSignal;
}

/** Only closed segments are compacted or deleted, so large ones would lengthen every restore. */
const SEGMENT = { "segment.bytes": `${50 * 1024 * 1024}` };
const CHANGELOG = { "cleanup.policy": "compact" };
const REPARTITION = {
  "cleanup.policy": "delete",
  "retention.ms": "-1",
  "retention.bytes": "-1",
  "message.timestamp.type": "CreateTime",
};
const DEFAULT_TOMBSTONE_RETENTION_MS = 86_400_000;
/** A broker may learn of a new topic later than the client that has created it. */
const LOOKUP_BACKOFFS_MS = [50, 200, 750, 2000];
const PLACEMENT_SAMPLES = 1000;

/** Throws Fault "configuration" with a remedy, BrokerRefused, and Fault "network". */
export async function prepareTopics(
  context: TopicContext,
  { replicationFactor, topicConfigs }: InternalTopicOptions,
): Promise<TopicLayout> {
  const { cluster, plan } = context;
  const outputs = (plan.options.outputs ?? []).filter((topic) => !isRepartition(topic));
  await requireTopics(context, [...plan.externalInputs, ...outputs.map(({ name }) => name)]);
  const offsets = (await cluster.admin.listGroupOffsets(plan.id)).filter(({ topic }) =>
    plan.inputs.has(topic),
  );
  checkCommitMetadata(plan, offsets);
  const changelogs = plan.operators.map((operator) => plan.changelogOf(operator));
  const names = [...plan.inputs.keys(), ...changelogs];
  const expected = [...plan.externalInputs, ...committedTopics(plan, offsets)];
  const found = await findTopics(context, names, expected);
  const lost = expected.find((name) => !found.has(name));
  if (lost !== undefined) throw resetRequired(plan, `Topic "${lost}" was deleted`);
  const internal = plan.subtopologies.flatMap((one) => internalTopics(plan, one, found));
  const missing = internal.filter(({ name }) => !found.has(name));
  for (const subtopology of plan.subtopologies) await checkPlacement(context, subtopology, found);
  await createInternalTopics(
    context,
    missing.map((topic) => ({
      ...topic,
      replicationFactor,
      configs: { ...SEGMENT, ...topicConfigs, ...topic.configs },
    })),
  );
  const topics = await findTopics(context, names);
  const invisible = names.find((name) => !topics.has(name));
  if (invisible !== undefined) {
    throw new BrokerRefused("UNKNOWN_TOPIC_OR_PARTITION", `Waiting for topic "${invisible}"`);
  }
  for (const offset of offsets) {
    const facts = topics.get(offset.topic) as TopicFacts;
    const count = commitOf(offset)?.sources?.[offset.topic] ?? facts.partitions;
    facts.firstPartitions = Math.min(facts.firstPartitions, count);
  }
  const tasks = plan.subtopologies.flatMap((one) => tasksOf(plan, one, topics));
  return { tasks, topics, tombstoneRetentionMs: await checkChangelogs(context) };
}

/** Throws Fault "configuration" if a topic is missing. */
export async function requireTopics(
  context: TopicContext,
  names: readonly string[],
): Promise<Map<string, TopicFacts>> {
  const found = await findTopics(context, names);
  const missing = names.filter((name) => !found.has(name));
  if (missing.length === 0) return found;
  const what = `Application "${context.plan.id}" needs topics that do not exist`;
  throw new Fault(
    "configuration",
    `${what}: ${missing.join(", ")}. Create them, or correct the names`,
  );
}

/** Throws Fault "configuration" if a topic has changed, because keys would miss their state. */
export async function verifyTopics(context: TopicContext, layout: TopicLayout): Promise<void> {
  const { topics } = layout;
  const found = await findTopics(context, [...topics.keys()]);
  for (const [name, { topicId }] of topics) {
    const now = found.get(name);
    if (now === undefined && context.plan.externalInputs.includes(name)) {
      throw resetRequired(context.plan, `Input topic "${name}" was deleted: create it again`);
    }
    if (now?.topicId !== topicId) throw resetRequired(context.plan, `Topic "${name}" was deleted`);
    adoptPartitions(context.plan, layout, [name, now.partitions]);
  }
  layout.tombstoneRetentionMs = await checkChangelogs(context);
}

/** Adds the tasks of a stateless input that has grown. Throws Fault if another topic has. */
export function adoptPartitions(
  plan: ExecutionPlan,
  { tasks, topics }: TopicLayout,
  [name, count]: readonly [name: string, count: number],
): void {
  const facts = topics.get(name);
  if (facts === undefined || count <= facts.partitions) return;
  const before = facts.partitions;
  const what = `Topic "${name}" has grown from ${before} to ${count} partitions`;
  if (!plan.externalInputs.includes(name)) {
    const remedy = "Restart all instances: they report whether the state must be rebuilt";
    throw new Fault("configuration", `${what}. ${remedy}`);
  }
  const definition = plan.subtopologyOf(name);
  if (definition.operators.length > 0) throw partitionsChanged(plan, what, before);
  facts.partitions = count;
  tasks.push(...tasksOf(plan, definition, topics).slice(before));
}

function partitionsChanged(plan: ExecutionPlan, what: string, count: number): Fault {
  const remedy = `To keep the state, read the input through a repartition() of ${count} partitions`;
  return resetRequired(plan, `${what}, so keys would miss their state. ${remedy}`);
}

/** Throws Fault if a new repartition topic would not send existing keys to their state. */
async function checkPlacement(
  { cluster, plan, signal }: TopicContext,
  { inputs, operators, partitioner }: PlannedSubtopology,
  found: TopicLayout["topics"],
): Promise<void> {
  const added = inputs.find(({ name }) => !found.has(name))?.topic.name;
  const topics = operators.map((one) => plan.changelogOf(one)).filter((name) => found.has(name));
  if (added === undefined || topics.length === 0) return;
  const options = { until: "end", isolationLevel: "read_committed", signal } as const;
  let [sampled, misplaced] = [0, 0];
  for await (const batch of cluster.read(
    topics.map((name) => ({ name, key: bytes, value: bytes })),
    options,
  )) {
    for (const record of batch) {
      const key = decodeChange(record)?.key;
      if (!key) continue;
      const count = found.get(record.topic)?.partitions ?? 1;
      if (partitioner(toBytes(key), count) !== record.partition) misplaced++;
      sampled++;
    }
    if (sampled >= PLACEMENT_SAMPLES) break;
  }
  if (misplaced <= sampled * STRAY_SHARE_MAX) return;
  const what = `The new repartition "${added}" would not send keys to their existing state`;
  const remedy = "Give it the partitioner of the former input, in the option partitioners";
  throw resetRequired(plan, `${what}. ${remedy}`);
}

/** Never creates a topic. Retries briefly while one of `expected` is missing. */
export async function findTopics(
  { cluster, signal }: TopicContext,
  names: readonly string[],
  expected = names,
): Promise<Map<string, TopicFacts>> {
  const found = new Map<string, TopicFacts>();
  for (let attempt = 0; names.length > 0; attempt++) {
    for (const [name, outcome] of await cluster.admin.describeTopics(names)) {
      if (!(outcome instanceof BrokerRefused)) {
        const { topicId, partitions } = outcome;
        const origin = hash("sha256", `${cluster.view.clusterId} ${topicId}`).slice(0, 8);
        found.set(name, {
          topicId,
          origin,
          partitions: partitions.length,
          firstPartitions: partitions.length,
        });
      } else if (outcome.error !== "UNKNOWN_TOPIC_OR_PARTITION") {
        throw topicError("describe", name, outcome);
      }
    }
    const backoffMs = LOOKUP_BACKOFFS_MS[attempt];
    if (backoffMs === undefined || expected.every((name) => found.has(name))) break;
    await sleep(cluster.clock, backoffMs, signal);
  }
  return found;
}

function internalTopics(
  plan: ExecutionPlan,
  subtopology: PlannedSubtopology,
  found: TopicLayout["topics"],
): NewTopic[] {
  const { inputs, operators } = subtopology;
  const internal = [
    ...inputs.flatMap(({ name, topic }) =>
      isRepartition(topic) ? { name, configs: REPARTITION } : [],
    ),
    ...operators.map((operator) => ({ name: plan.changelogOf(operator), configs: CHANGELOG })),
  ];
  const existing = internal.flatMap(({ name }) => found.get(name)?.partitions ?? []);
  const largest = Math.max(
    1,
    ...plan.externalInputs.map((name) => found.get(name)?.partitions ?? 1),
  );
  const partitions = requiredPartitions(subtopology, found) ?? existing[0] ?? largest;
  for (const { name } of internal) {
    const count = found.get(name)?.partitions ?? partitions;
    if (count === partitions) continue;
    const what = `Topic "${name}" has ${count} partitions, but needs ${partitions}`;
    throw partitionsChanged(plan, what, count);
  }
  return internal.map((topic) => ({ ...topic, partitions }));
}

/** Undefined if all inputs are repartition topics without a declared count. */
function requiredPartitions(
  { inputs }: PlannedSubtopology,
  found: TopicLayout["topics"],
): number | undefined {
  const counts = inputs.flatMap(({ name, topic }) => {
    const count = (isRepartition(topic) ? topic.repartition : found.get(name))?.partitions;
    return count === undefined ? [] : { name, count };
  });
  if (new Set(counts.map(({ count }) => count)).size <= 1) return counts[0]?.count;
  const list = counts.map(({ name, count }) => `"${name}" has ${count}`).join(", ");
  const what = `Topics that are joined or share state need equal partition counts, but ${list}`;
  throw new Fault("configuration", `${what}. Send the records of one through repartition()`);
}

function tasksOf(
  plan: ExecutionPlan,
  definition: PlannedSubtopology,
  topics: TopicLayout["topics"],
): TaskSpec[] {
  const names = definition.inputs.map(({ name }) => name);
  const [first = ""] = names.toSorted();
  const stores = definition.operators.map(
    ({ name, kind }) => [name, kind, Number.MAX_SAFE_INTEGER] as const,
  );
  // This is at least as long as any `CommittedTime`.
  const awaited = new Set(plan.aligned.flatMap((one) => one.awaited));
  const time = [
    " ".repeat(150),
    ...Array.from(awaited, ({ name }) => name + Number.MAX_SAFE_INTEGER),
  ];
  const { metadata } = encodeCommitMetadata({ plan, subtopology: definition }, { stores, time });
  if (metadata.length > METADATA_BYTES_MAX) {
    const what = `The names of the state of "${first}" exceed ${METADATA_BYTES_MAX} bytes`;
    throw new Fault("configuration", `${what}. Use fewer stores or shorter names`);
  }
  return Array.from({ length: topics.get(first)?.partitions ?? 0 }, (_, partition) => ({
    id: `${first}-${partition}`,
    subtopology: plan.subtopologies.indexOf(definition),
    isStateful: definition.operators.length > 0,
    isAdded: names.every((name) => partition >= (topics.get(name) as TopicFacts).firstPartitions),
    definition,
    partition,
    inputs: names.map((topic) => ({ topic, partition })),
  }));
}

async function createInternalTopics(
  { cluster, signal }: TopicContext,
  topics: readonly NewTopic[],
): Promise<void> {
  signal.throwIfAborted();
  for (const [{ name }, outcome] of await cluster.admin.createTopics(topics)) {
    const hasFailed = outcome instanceof BrokerRefused && outcome.error !== "TOPIC_ALREADY_EXISTS";
    if (hasFailed) throw topicError("create", name, outcome);
  }
}

/** Returns the lowest `delete.retention.ms`. */
async function checkChangelogs({ cluster: { admin }, plan }: TopicContext): Promise<number> {
  const names = plan.operators.map((operator) => plan.changelogOf(operator));
  const resources = names.map((name) => ({ type: "topic", name }) as const);
  let lowestMs = Number.POSITIVE_INFINITY;
  for (const [{ name }, outcome] of await admin.describeConfigs(resources)) {
    if (outcome instanceof BrokerRefused)
      throw topicError("describe the configs of", name, outcome);
    const configs = new Map(outcome.map((entry) => [entry.name, entry.value]));
    const policy = configs.get("cleanup.policy") ?? "compact";
    if (policy !== "compact") {
      const what = `Changelog "${name}" has cleanup.policy=${policy}, which deletes state`;
      throw new Fault("configuration", `${what}. Set it to compact`);
    }
    const retentionMs = configs.get("delete.retention.ms") ?? DEFAULT_TOMBSTONE_RETENTION_MS;
    lowestMs = Math.min(lowestMs, Number(retentionMs));
  }
  return lowestMs;
}

function topicError(
  action: string,
  name: string,
  { error, message }: BrokerRefused,
): BrokerRefused {
  const remedy = error.endsWith("AUTHORIZATION_FAILED") ? ". Add an ACL that allows it" : "";
  return new BrokerRefused(error, `Cannot ${action} topic "${name}": ${message}${remedy}`);
}
