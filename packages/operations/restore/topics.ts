// Plans and creates the topics of a restore: their names, replicas and configs. The controller
// validates each, and reports whether an earlier run has created or completed it.

import { type Uuid, ZERO_UUID } from "@odradek/base";
import { BrokerRefused, type Cluster, OFFSET_TIMES, unwrap } from "@odradek/client";
import { isTieredConfig, storedTopicConfigs } from "@odradek/metadata";
import { ignoredTopicConfigs } from "@odradek/metadata/compatibility";
import { topicDefinition } from "@odradek/metadata/configs/catalogue";
import { isHiddenKey } from "@odradek/metadata/extensions/keys";
import { isStateTopic } from "@odradek/metadata/guards/state_topics";
import { implicitConfigsOf } from "@odradek/metadata/mirroring/inheritance";
import { CreateCopy } from "@odradek/protocol/messages/odradek/copies";
import { SCHEMAS_TOPIC } from "@odradek/protocol/messages/odradek/schema_log";
import type { Request } from "@odradek/protocol/schema/mod";
import type { BackedUpTopic } from "@odradek/protocol/schemas/backup";
import { readTopicDefaults } from "../assessment/effective_configs.ts";
import type { OperationContext } from "../operation.ts";
import { counted } from "../texts.ts";
import { persist, send } from "./requests.ts";
import { planResumedConfigs, type ResumedConfigs } from "./resumed_configs.ts";
import { isSelected } from "./selection.ts";
import type { RestoreFindings, RestoreRequest } from "./source.ts";

export interface TopicRestore extends ResumedConfigs {
  readonly name: string;
  readonly stored: BackedUpTopic;
  readonly sizeBytes: number;
  readonly creation: Request<typeof CreateCopy>;
  readonly state: "new" | "incomplete" | "complete" | "rejected";
}

export interface TopicsRequest extends RestoreRequest {
  /** The cluster-wide broker configs that the restore sets. */
  readonly clusterConfigs: Readonly<Record<string, string>>;
  /** The original names of the topics that get `retention.ms=-1`. */
  readonly unlimited: ReadonlySet<string>;
}

interface Planning extends TopicsRequest, RestoreFindings {
  readonly brokerCount: number;
  readonly defaultFactor: number;
  readonly defaults: ReadonlyMap<string, string>;
}

/** Throttles name the old brokers, and without uploads a tiered topic might fill the disks. */
const DROPPED_KEYS = /\.throttled\.replicas$|^remote\.log\.copy\.disable$/;

export async function planTopics(
  context: OperationContext,
  request: TopicsRequest,
  findings: RestoreFindings,
): Promise<TopicRestore[]> {
  const { cluster } = context;
  // Consumers of the other topics need the schemas.
  const selected = request.source.point.topics
    .filter(({ name }) => isSelected(request, name))
    .sort((a, b) => Number(b.name === SCHEMAS_TOPIC) - Number(a.name === SCHEMAS_TOPIC));
  const keys = new Set(selected.flatMap((one) => [...inheritedOf(one, request).keys()]));
  const brokers = await cluster.persist(() => cluster.nodes());
  const planning = {
    ...request,
    ...findings,
    brokerCount: brokers.length,
    defaultFactor: await cluster.persist(() => readDefaultFactor(cluster, brokers[0]?.id)),
    defaults: await cluster.persist(() => readTopicDefaults(cluster, [...keys])),
  };
  const topics: TopicRestore[] = [];
  for (const stored of selected) {
    const { creation, state } = await validated(context, creationOf(stored, planning), planning);
    const sizeBytes = stored.partitions.reduce((sum, one) => sum + one.sizeBytes, 0);
    const { name } = creation;
    const planned = new Map(creation.configs.map((one) => [one.name, one.value]));
    const overrides = overridesOf(stored, request);
    const configs =
      state === "incomplete"
        ? await planResumedConfigs(cluster, { name, planned, overrides }, findings)
        : { configs: planned, changes: new Map() };
    topics.push({ name, stored, sizeBytes, creation, state, ...configs });
  }
  assessReplicas(topics, planning);
  return topics;
}

function creationOf(stored: BackedUpTopic, planning: Planning): TopicRestore["creation"] {
  const { source, as: name = stored.name, replicationFactor } = planning;
  const { clusterId, summary } = source.point;
  const isCluster = planning.topic === undefined;
  const point = `point ${summary.id} of cluster ${clusterId}`;
  const asOf = source.asOfMs === undefined ? "" : ` as of ${new Date(source.asOfMs).toJSON()}`;
  return {
    name,
    source: isCluster ? point : `topic ${stored.name} in ${point}${asOf}`,
    sourceTopic: stored.name,
    sourceEpoch: stored.partitions.reduce((max, one) => Math.max(max, one.leaderEpoch), 0),
    nextProducerId: BigInt(isCluster ? source.image.nextProducerId : -1),
    // In a running cluster, a stopped broker may still have replicas with the old id.
    topicId: isCluster ? stored.topicId : ZERO_UUID,
    replacedId: ZERO_UUID,
    numPartitions: stored.partitions.length,
    replicationFactor: replicationFactor ?? restoredFactor(stored, planning),
    configs: Array.from(configsOf(stored, planning), ([key, value]) => ({ name: key, value })),
    validateOnly: false,
    pauseEntry: "",
  };
}

/** Without DescribeConfigs on the cluster, a restore keeps the original replication factors. */
async function readDefaultFactor({ admin }: Cluster, brokerId = 0): Promise<number> {
  const broker = { type: "broker", name: `${brokerId}` } as const;
  const keys = ["default.replication.factor"];
  const outcome = (await admin.describeConfigs([broker], { keys })).get(broker);
  const isDenied = outcome instanceof BrokerRefused && !outcome.isRetriable;
  return isDenied ? 1 : Number(unwrap(outcome)[0]?.value ?? 1);
}

/** A topic that had a replica on every broker was limited by its cluster, not by its owner. */
function restoredFactor(stored: BackedUpTopic, planning: Planning): number {
  const { source, brokerCount, defaultFactor } = planning;
  const original = replicasOf(stored, planning);
  const wasLimited = original >= source.image.brokers.size;
  return Math.min(wasLimited ? Math.max(original, defaultFactor) : original, brokerCount);
}

function replicasOf({ topicId }: BackedUpTopic, { source }: RestoreRequest): number {
  const partitions = source.image.topics.get(topicId)?.partitions ?? [];
  return Math.max(1, ...partitions.map((one) => one.replicas.length - one.removing.length));
}

function configsOf(stored: BackedUpTopic, planning: Planning): Map<string, string> {
  const { source, defaults, clusterConfigs, warnings } = planning;
  const own = [...(storedTopicConfigs(source.image, stored.name) ?? [])];
  const configs = new Map(own.filter(([key]) => !isHiddenKey(key) && !DROPPED_KEYS.test(key)));
  for (const { name, problem } of ignoredTopicConfigs(configs)) {
    warnings.push(`Topic ${stored.name} is restored without its config ${name}: ${problem}`);
    configs.delete(name);
  }
  // Another default in this cluster could delete the restored records.
  for (const [name, value] of inheritedOf(stored, planning)) {
    const current = defaults.get(name);
    const restored = clusterConfigs[topicDefinition(name)?.broker ?? ""] ?? current;
    // The limits of a tiered topic are validated before the cluster's configs are restored.
    const differs = restored !== value || (isTieredConfig(configs) && current !== value);
    if (differs) configs.set(name, value);
    else configs.delete(name);
  }
  return new Map([...configs, ...overridesOf(stored, planning)]);
}

/** The values that a topic had from its brokers, or as a mirror from those of its source. */
function inheritedOf(stored: BackedUpTopic, { source }: RestoreRequest): Map<string, string> {
  const own = storedTopicConfigs(source.image, stored.name) ?? new Map<string, string>();
  const implicit = implicitConfigsOf(source.image, stored.name);
  return new Map([
    ...stored.inheritedConfigs.flatMap(({ name, value }) =>
      own.has(name) ? [] : [[name, value] as const],
    ),
    ...own.entries().filter(([key]) => implicit.includes(key)),
  ]);
}

function overridesOf({ name }: BackedUpTopic, request: TopicsRequest): Map<string, string> {
  const overrides = new Map(name === SCHEMAS_TOPIC ? [] : request.topicConfigs);
  return request.unlimited.has(name) ? overrides.set("retention.ms", "-1") : overrides;
}

async function validated(
  context: OperationContext,
  creation: TopicRestore["creation"],
  planning: Planning,
): Promise<Pick<TopicRestore, "creation" | "state">> {
  const { cluster, signal } = context;
  const { name } = creation;
  const validate = (sourceTopic: string) => {
    const request = { ...creation, sourceTopic, validateOnly: true };
    return cluster.persist(() => send(context, CreateCopy, request), { signal });
  };
  try {
    const { isNew, isComplete } = await validate(creation.sourceTopic);
    // Committing offsets needs Read on the new name, which the controller checks for a source.
    if (planning.withOffsets === true && name !== creation.sourceTopic) await validate(name);
    return { creation, state: isNew ? "new" : isComplete ? "complete" : "incomplete" };
  } catch (error) {
    if (!(error instanceof BrokerRefused) || error.isRetriable) throw error;
    if (["CLUSTER_AUTHORIZATION_FAILED", "UNSUPPORTED_VERSION"].includes(error.error)) throw error;
    const replacedId = planning.replace
      ? await existingId(cluster, creation, error)
      : await replaceableId(cluster, creation, error);
    if (replacedId) return await validated(context, { ...creation, replacedId }, planning);
    const problem = error.message.replace(/\.$/, "");
    planning.obstacles.push(`Cannot restore topic ${name}: ${problem}${remedyOf(error, planning)}`);
    return { creation, state: "rejected" };
  }
}

/** Returns the id of the incomplete topic, which may exist already. */
export async function createCopy(
  context: OperationContext,
  creation: TopicRestore["creation"],
): Promise<Uuid> {
  try {
    return (await persist(context, () => send(context, CreateCopy, creation))).topicId;
  } catch (error) {
    const replacedId = await replaceableId(context.cluster, creation, error);
    if (replacedId === undefined) throw error;
    return await createCopy(context, { ...creation, replacedId });
  }
}

/** The id of the topic that has caused the error. */
async function existingId(
  cluster: Cluster,
  { name, replacedId }: TopicRestore["creation"],
  { error }: BrokerRefused,
): Promise<Uuid | undefined> {
  if (error !== "TOPIC_ALREADY_EXISTS" || replacedId !== ZERO_UUID || isStateTopic(name)) {
    return undefined;
  }
  cluster.invalidate();
  return (await cluster.persist(() => cluster.topic(name))).topicId;
}

/**
 * The id of an empty `_schemas` that has caused the error. The registry of a new cluster creates
 * that topic when it starts, which may be after the plan.
 */
async function replaceableId(
  cluster: Cluster,
  { name, replacedId }: TopicRestore["creation"],
  error: unknown,
): Promise<Uuid | undefined> {
  const exists = error instanceof BrokerRefused && error.error === "TOPIC_ALREADY_EXISTS";
  if (!exists || name !== SCHEMAS_TOPIC || replacedId !== ZERO_UUID) return undefined;
  const { topicId, partitions } = await cluster.persist(() => cluster.topic(SCHEMAS_TOPIC));
  const query = { topic: SCHEMAS_TOPIC, partition: 0, timestamp: OFFSET_TIMES.latest };
  const end = (await cluster.admin.listOffsets([query])).get(query);
  const isEmpty = partitions.length === 1 && !(end instanceof BrokerRefused) && end?.offset === 0;
  return isEmpty ? topicId : undefined;
}

function remedyOf(
  { error, message }: BrokerRefused,
  { topic, as, replace }: RestoreRequest,
): string {
  if (error === "TOPIC_ALREADY_EXISTS") {
    if (as !== undefined && isStateTopic(as)) return ". Choose another name with --as";
    if (topic === undefined)
      return ". A restore never overwrites a topic: delete it, or --exclude it";
    if (message.includes("incomplete copy")) return ". Delete it, or use --as NAME";
    if (replace) return ". This topic, or the controller's release, does not support --replace";
    return ". A restore never overwrites a topic unasked: use --as NAME, or --replace";
  }
  if (error !== "INVALID_CONFIG") return "";
  const config = /tier/i.test(message) ? "remote.storage.enable=false" : "KEY=VALUE";
  return `. To restore it anyway, add --topic-config ${config}`;
}

function assessReplicas(topics: readonly TopicRestore[], planning: Planning): void {
  const reduced = topics
    .filter(({ state }) => state === "new")
    .filter(({ creation, stored }) => creation.replicationFactor < replicasOf(stored, planning))
    .map(({ name }) => name);
  if (reduced.length === 0) return;
  planning.warnings.push(`${counted("topic", reduced)} will have fewer replicas than before`);
}
