// Reads topics, dynamic configs, users, ACLs and quotas from a cluster, with Kafka's APIs only.

import { keyOf } from "@odradek/base";
import {
  BrokerRefused,
  type Cluster,
  type ConfigEntry,
  type QuotaFilter,
  type TopicView,
  unwrap,
} from "@odradek/client";
import { CONFIG_SOURCES } from "@odradek/metadata/configs/describe";
import { OperationFailed } from "../operation.ts";
import { ifResponding } from "../snapshot/responding.ts";
import {
  type ClusterState,
  type ConfiguredType,
  type QuotaState,
  type ResourceState,
  resourceLabel,
  type Section,
  type UserState,
} from "./state.ts";

export interface StateSelection {
  readonly sections: ReadonlySet<Section>;
  /** Also reads users, ACLs and quotas, as far as the caller may describe them. */
  readonly withAccess?: boolean;
  /**
   * Limits the configs that are read to those of these resources, so that the caller needs no
   * permissions on others. Default: those of all resources except internal topics.
   */
  readonly declared?: readonly Resource[];
}

type Resource = Pick<ResourceState, "type" | "name">;

const RESOURCES_PER_REQUEST = 200;

/** DescribeClientQuotas matches one combination of entity types at a time. */
const QUOTA_FILTERS: readonly QuotaFilter[] = [
  { user: undefined },
  { "client-id": undefined },
  { user: undefined, "client-id": undefined },
  { ip: undefined },
];

export async function readState(
  cluster: Cluster,
  selection: StateSelection,
): Promise<ClusterState> {
  const { sections } = selection;
  const { admin } = cluster;
  const topics = sections.has("topics") ? await admin.listTopics() : [];
  const brokers = sections.has("brokers") ? await readBrokers(cluster) : undefined;
  const others = [
    ...(brokers?.resources ?? []),
    ...(sections.has("groups") ? await readListed(cluster, "group", selection) : []),
    ...(sections.has("clientMetrics")
      ? await readListed(cluster, "client-metrics", selection)
      : []),
  ];
  const deniedSections: Section[] = [];
  const read = async <T>(section: Section, call: () => Promise<T>): Promise<T | undefined> => {
    if (sections.has(section)) return await call();
    if (selection.withAccess !== true) return undefined;
    return await call().catch((error: unknown) => {
      deniedSections.push(section);
      return ignoring("CLUSTER_AUTHORIZATION_FAILED")(error);
    });
  };
  return {
    users: (await read("users", () => readUsers(cluster))) ?? [],
    acls: await read("acls", () => admin.describeAcls().catch(ignoring("SECURITY_DISABLED"))),
    quotas: (await read("quotas", () => readQuotas(cluster))) ?? [],
    deniedSections,
    // Topics come last: without a quorum, the request for reassignments blocks its connection.
    resources: [...(await readTopics(cluster, topics, selection)), ...others],
    internalTopics: new Set(topics.filter((one) => one.isInternal).map(({ name }) => name)),
    unavailableBrokers: brokers?.unavailable ?? [],
  };
}

function ignoring(...errors: readonly string[]): (error: unknown) => undefined {
  return (error) => {
    if (error instanceof BrokerRefused && errors.includes(error.error)) return undefined;
    throw error;
  };
}

async function readTopics(
  cluster: Cluster,
  topics: readonly TopicView[],
  { declared }: StateSelection,
): Promise<ResourceState[]> {
  const labels = declared && new Set(declared.map(resourceLabel));
  const described = topics
    .filter(({ name, isInternal }) => labels?.has(`topic ${name}`) ?? !isInternal)
    .map(({ name }) => ({ type: "topic" as const, name }));
  if (topics.length === 0) return [];
  const configs = new Map((await readConfigs(cluster, described)).map((one) => [one.name, one]));
  const reassignments = await ifResponding(cluster, cluster.admin.listReassignments("all")).catch(
    ignoring("CLUSTER_AUTHORIZATION_FAILED"),
  );
  const removing = new Map(reassignments?.map((one) => [keyOf(one), one.removing.length]));
  return topics.map(({ name, partitions }) => ({
    type: "topic",
    name,
    config: configs.get(name)?.config ?? new Map(),
    partitions: partitions.length,
    // During a reassignment a partition lists its old and its new replicas.
    replicationFactor: partitions.reduce((least, { partition, replicas }) => {
      const leaving = removing.get(keyOf({ topic: name, partition })) ?? 0;
      return Math.min(least, replicas.length - leaving);
    }, Number.POSITIVE_INFINITY),
  }));
}

async function readBrokers(
  cluster: Cluster,
): Promise<{ resources: ResourceState[]; unavailable: number[] }> {
  const { nodes } = await cluster.admin.describeCluster({ includeFenced: true });
  const resources = await readConfigs(cluster, [{ type: "broker", name: "" }]);
  const unavailable: number[] = [];
  const read = async (id: number): Promise<void> => {
    const reading = readConfigs(cluster, [{ type: "broker", name: `${id}` }]);
    const found = await ifResponding(cluster, reading);
    if (found === undefined) unavailable.push(id);
    else resources.push(...found);
  };
  await Promise.all(nodes.map(({ id, isFenced }) => (isFenced ? unavailable.push(id) : read(id))));
  return { resources, unavailable: unavailable.sort((a, b) => a - b) };
}

/** Brokers before Kafka 4.1 do not list groups with configs; only declared ones are read then. */
async function readListed(
  cluster: Cluster,
  type: ConfiguredType,
  { declared = [] }: StateSelection,
): Promise<ResourceState[]> {
  const listed = await cluster.admin
    .listConfigResources([type])
    .catch(ignoring("UNSUPPORTED_VERSION"));
  const wanted = [...(listed ?? []), ...declared.filter((one) => one.type === type)];
  const names = [...new Set(wanted.map(({ name }) => name))];
  const all = await readConfigs(
    cluster,
    names.map((name) => ({ type, name })),
  );
  return all.filter(({ config }) => config.size > 0);
}

/** A topic that was deleted meanwhile is left out. */
async function readConfigs(
  cluster: Cluster,
  resources: readonly Resource[],
): Promise<ResourceState[]> {
  const states: ResourceState[] = [];
  for (let at = 0; at < resources.length; at += RESOURCES_PER_REQUEST) {
    const some = resources.slice(at, at + RESOURCES_PER_REQUEST);
    const outcomes = await cluster.admin.describeConfigs(some);
    for (const resource of some) {
      const outcome = outcomes.get(resource);
      if (!(outcome instanceof BrokerRefused)) {
        states.push({ ...resource, config: ownConfig(resource, unwrap(outcome)) });
      } else if (outcome.error !== "UNKNOWN_TOPIC_OR_PARTITION") {
        const what = `Cannot read the config of ${resourceLabel(resource)}`;
        throw new OperationFailed(`${what}: ${outcome.message}`);
      }
    }
  }
  return states;
}

function ownConfig({ type, name }: Resource, entries: readonly ConfigEntry[]) {
  const source = {
    topic: CONFIG_SOURCES.topic,
    broker: name === "" ? CONFIG_SOURCES.cluster : CONFIG_SOURCES.broker,
    group: CONFIG_SOURCES.group,
    "client-metrics": CONFIG_SOURCES.clientMetrics,
  }[type];
  const own = entries.filter((entry) => entry.source === source);
  return new Map(own.map((entry) => [entry.name, entry.value]));
}

async function readUsers({ admin }: Cluster): Promise<UserState[]> {
  const users = await admin.describeScramUsers().catch(ignoring("UNSUPPORTED_VERSION"));
  return (users ?? []).map(({ user: name, credentials }) => ({
    name,
    credentials: new Map(
      credentials.flatMap(({ mechanism, iterations }) =>
        mechanism === "UNKNOWN" ? [] : [[mechanism, iterations] as const],
      ),
    ),
  }));
}

async function readQuotas({ admin }: Cluster): Promise<QuotaState[]> {
  const found = await Promise.all(QUOTA_FILTERS.map((filter) => admin.describeQuotas(filter)));
  return found.flat().map(({ entity, values }) => ({ entity, limits: values }));
}
