// Creates the topics that a queue writes to, and verifies that they can keep its jobs.

import { Fault } from "@odradek/base";
import { Metadata } from "@odradek/protocol/messages/metadata";
import { RUNG_COUNT } from "@odradek/protocol/queues/names";
import { describeConfigs } from "../../admin/configs.ts";
import { createTopics, type NewTopic } from "../../admin/topics.ts";
import type { Connections } from "../../cluster/connections.ts";
import { BrokerRefused, mayRetry, noAnswer, refusalOf, throwIfRefused } from "../../refused.ts";

export interface OwnTopic extends NewTopic {
  readonly needs: readonly (keyof typeof OPERATION_BITS)[];
  /** Replication factors, of which the first that the cluster can satisfy is used. */
  readonly factors?: readonly number[];
}

export interface FoundTopic {
  readonly name: string;
  readonly partitions: number;
  /** Whether the user may read its configs, which a dead-letter topic does not require. */
  readonly isDescribable: boolean;
}

const OPERATION_BITS = { READ: 1 << 3, WRITE: 1 << 4, DELETE: 1 << 6, DESCRIBE_CONFIGS: 1 << 10 };
/** The authorized operations of a broker that does not report them. */
const UNKNOWN_OPERATIONS = -0x8000_0000;
const DENIED = "TOPIC_AUTHORIZATION_FAILED";
export const ACCEPTS_LETTERS = "errors.deadletterqueue.group.enable";
const REPLICAS_MAX = 3;

/** The configs without which a topic deletes jobs by itself. */
const KEEPS_JOBS = { "cleanup.policy": "delete", "retention.ms": "-1", "retention.bytes": "-1" };
/** A job that fits its own topic must also fit these, decompressed and with more headers. */
const COMMON = { ...KEEPS_JOBS, "max.message.bytes": String(32 * 1024 * 1024) };
/** The scheduler deletes finished records. Small segments free the space soon after. */
const TRIMMED = { ...COMMON, "segment.bytes": String(64 * 1024 * 1024) };
/** Without DESCRIBE_CONFIGS, a retention that deletes waiting jobs would go unnoticed. */
const TRIMMED_NEEDS = ["READ", "WRITE", "DELETE", "DESCRIBE_CONFIGS"] as const;

export function delayTopic(name: string): OwnTopic {
  const configs = { ...TRIMMED, "message.timestamp.type": "CreateTime" };
  return { name, partitions: RUNG_COUNT, configs, needs: TRIMMED_NEEDS };
}

export function dueTopic(name: string): OwnTopic {
  return { name, partitions: 1, configs: TRIMMED, needs: TRIMMED_NEEDS };
}

/** Brokers that write no dead letters themselves reject the config that allows it. */
export function deadLetterTopic(name: string, hasBrokerLetters: boolean): OwnTopic {
  const configs = hasBrokerLetters ? { ...COMMON, [ACCEPTS_LETTERS]: "true" } : COMMON;
  return { name, configs, needs: ["WRITE"] };
}

/**
 * Creates the topic if it is missing, and adds it to `created`. Throws BrokerRefused, which
 * is retriable while a new topic is not in the metadata yet.
 */
export async function ensureTopic(
  cluster: Connections,
  own: OwnTopic,
  created: Set<string>,
): Promise<FoundTopic> {
  const { needs, factors = [], ...topic } = own;
  const denied = (what: string): BrokerRefused =>
    new BrokerRefused(DENIED, `the user needs ${what} on topic "${topic.name}"`);
  let found = await lookUp(cluster, topic.name);
  if (refusalOf(found.errorCode)?.error === "UNKNOWN_TOPIC_OR_PARTITION") {
    const outcome = await create(cluster, topic, factors);
    if (outcome instanceof BrokerRefused && outcome.error !== "TOPIC_ALREADY_EXISTS") {
      if (outcome.error.endsWith("AUTHORIZATION_FAILED")) throw denied("CREATE");
      const what = `cannot create topic "${topic.name}"`;
      throw new BrokerRefused(outcome.error, `${what}: ${outcome.message}`);
    }
    if (!(outcome instanceof Error)) created.add(topic.name);
    found = await lookUp(cluster, topic.name);
  }
  if (refusalOf(found.errorCode)?.error === DENIED) throw denied(["CREATE", ...needs].join(", "));
  throwIfRefused(found.errorCode);
  const allowed = found.topicAuthorizedOperations;
  const may = (operation: keyof typeof OPERATION_BITS): boolean =>
    allowed === UNKNOWN_OPERATIONS || (allowed & OPERATION_BITS[operation]) !== 0;
  const lacking = needs.filter((operation) => !may(operation));
  if (lacking.length > 0) throw denied(lacking.join(", "));
  const partitions = found.partitions.length;
  return { name: topic.name, partitions, isDescribable: may("DESCRIBE_CONFIGS") };
}

/** Throws Fault "configuration" if an existing delay topic would lose jobs or cannot hold them. */
export async function checkDelayTopic(cluster: Connections, found: FoundTopic): Promise<void> {
  const { name, partitions } = found;
  if (partitions < RUNG_COUNT) {
    const what = `Topic "${name}" has ${partitions} partitions, and a queue needs ${RUNG_COUNT}`;
    throw new Fault("configuration", `${what}: add partitions, or delete it if it is empty`);
  }
  await checkRetention(cluster, found);
}

/** Throws Fault "configuration" if an existing topic would delete jobs that wait. */
export async function checkRetention(cluster: Connections, found: FoundTopic): Promise<void> {
  const values = await topicConfigs(cluster, found, Object.keys(KEEPS_JOBS));
  for (const [key, value] of Object.entries(KEEPS_JOBS)) {
    if ((values.get(key) ?? value) === value) continue;
    const what = `Topic "${found.name}" has ${key}=${values.get(key)}`;
    throw new Fault("configuration", `${what}, which can delete delayed jobs: set ${key}=${value}`);
  }
}

/** Whether brokers may write dead letters to the topic; undefined: the user cannot find out. */
export async function acceptsBrokerLetters(
  cluster: Connections,
  found: FoundTopic,
): Promise<boolean | undefined> {
  const value = (await topicConfigs(cluster, found, [ACCEPTS_LETTERS])).get(ACCEPTS_LETTERS);
  return value === undefined ? undefined : value === "true";
}

/**
 * The `factors` of a queue's topics: the highest of its job topics, or up to three if none is
 * known. Empty: the brokers' default.
 */
export async function replicationOf(
  cluster: Connections,
  names: readonly string[],
): Promise<number[]> {
  const topics = await Promise.all(names.map((name) => lookUp(cluster, name)));
  // A partition that is being reassigned has more replicas than the others.
  const factors = topics
    .filter(({ partitions }) => partitions.length > 0)
    .map(({ partitions }) => partitions.map(({ replicaNodes }) => replicaNodes.length))
    .map((counts) => counts.reduce((a, b) => Math.min(a, b)));
  if (factors.length > 0) return [Math.max(...factors)].filter((factor) => factor > 1);
  const { brokers } = await cluster.ask("any", Metadata, { topics: [] });
  // The metadata omits a broker that is down, which can still be assigned a replica.
  return brokers.length > 1 ? [REPLICAS_MAX, REPLICAS_MAX - 1] : [];
}

async function create(
  cluster: Connections,
  topic: NewTopic,
  [replicationFactor, ...lower]: readonly number[],
): Promise<unknown> {
  const request = { ...topic, replicationFactor };
  const outcome = (await createTopics(cluster, [request])).get(request);
  const code = outcome instanceof BrokerRefused ? outcome.error : undefined;
  const isTooHigh = code === "INVALID_REPLICATION_FACTOR" && lower.length > 0;
  return isTooHigh ? await create(cluster, topic, lower) : outcome;
}

async function lookUp(cluster: Connections, name: string) {
  const { topics } = await cluster.ask("any", Metadata, {
    topics: [{ name }],
    allowAutoTopicCreation: false,
    includeTopicAuthorizedOperations: true,
  });
  if (topics[0] === undefined) throw noAnswer();
  return topics[0];
}

/** Empty without the permission to read them. */
async function topicConfigs(
  cluster: Connections,
  { name, isDescribable }: FoundTopic,
  keys: readonly string[],
): Promise<Map<string, string | null>> {
  if (!isDescribable) return new Map();
  const topic = { type: "topic", name } as const;
  const entries = (await describeConfigs(cluster, [topic], { keys })).get(topic);
  if (Array.isArray(entries)) return new Map(entries.map((one) => [one.name, one.value]));
  if (mayRetry(entries)) throw entries;
  return new Map();
}
