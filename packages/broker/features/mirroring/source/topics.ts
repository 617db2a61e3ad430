// Reads what the mirrors of a source's topics must look like, and the source's ACLs and quotas.

import { type ClusterImage, CONFIG_RESOURCE, storedTopicConfigs } from "@odradek/metadata";
import { ROLE_KEYS } from "@odradek/metadata/extensions/topic_role";
import { withOverrides } from "@odradek/metadata/mirroring/selection";
import { ACL_PATTERN_TYPES } from "@odradek/protocol/acls";
import { errorName } from "@odradek/protocol/errors";
import { DescribeAcls } from "@odradek/protocol/messages/describe_acls";
import { DescribeClientQuotas } from "@odradek/protocol/messages/describe_client_quotas";
import { DescribeConfigs } from "@odradek/protocol/messages/describe_configs";
import type {
  LinkSettings,
  MirrorProblem,
  MirrorUpdate,
  SourceTopic,
} from "@odradek/protocol/messages/odradek/mirrors";
import type { Response } from "@odradek/protocol/schema/mod";
import { problem, warning } from "../context.ts";
import { TRANSLATED_CONFIGS, translateConfigs } from "./configs.ts";
import type { SourceConnection } from "./connection.ts";
import type { SourceCluster, SourceMetadata } from "./source_cluster.ts";

export interface SourceTopics {
  readonly topics: SourceTopic[];
  readonly problems: MirrorProblem[];
  /** Configs of the source that a mirror does not get. */
  readonly skippedConfigs: MirrorProblem[];
  /** Topics whose high watermark may hide acknowledged records. */
  readonly stalled: MirrorProblem[];
  /** Topics that a switch or a resync has fenced at the source. Only a poll finds them. */
  readonly fenced: string[];
}

export interface TopicsQuery extends Pick<SourceMetadata, "topics" | "brokers"> {
  /** Its mirrors keep a longer retention while a broker that may have it does not respond. */
  readonly image?: ClusterImage;
  /** Whether configs from earlier polls will do, so that the load on the source is limited. */
  readonly isPoll?: boolean;
}

type Described = Response<typeof DescribeConfigs>["results"][number];

const TOPICS_PER_REQUEST = 200;
const SET_FOR_TOPIC = 1;
const TOPICS_PER_POLL = 100;
const POLLED_KEYS = [...TRANSLATED_CONFIGS, "min.insync.replicas", ROLE_KEYS.fenced];

/** The results of each link's polls by topic, oldest first. */
const polled = new WeakMap<SourceCluster, Map<string, Described>>();

/**
 * A topic without readable configs is left out: this cluster's retention could delete its data.
 * The defaults of all `brokers` count; without any, those of an arbitrary one.
 */
export async function readTopics(
  cluster: SourceCluster,
  { topics: selected, brokers, image, isPoll }: TopicsQuery,
  settings: LinkSettings,
): Promise<SourceTopics> {
  const result: SourceTopics = {
    topics: [],
    problems: [],
    skippedConfigs: [],
    stalled: [],
    fenced: [],
  };
  const { described, responsive } = isPoll
    ? await pollConfigs(cluster, selected)
    : await describeConfigs(cluster, { topics: selected, brokers });
  const noted: { readonly note: string; readonly name: string }[] = [];
  for (const { topicId, partitions, ...topic } of selected) {
    const name = topic.name ?? "";
    const { configs = [], errorCode = -1 } = described.get(name) ?? {};
    const error = errorName(topic.errorCode || errorCode);
    if (error !== "NONE") {
      const isDenied = error === "TOPIC_AUTHORIZATION_FAILED";
      const cause = isDenied ? "the source's principal needs DescribeConfigs on it" : error;
      result.problems.push(problem(`Cannot describe topic ${name}: ${cause}`, name));
      continue;
    }
    const isPartial = partitions.some((one) => one.replicaNodes.some((id) => !responsive.has(id)));
    const kept = isPartial && image ? storedTopicConfigs(image, name) : undefined;
    const { values, notes } = translateConfigs(configs);
    const own = configs.filter((one) => one.configSource === SET_FOR_TOPIC);
    const copied = [...values].map(([key, value]) => {
      const old = (own.some((one) => one.name === key) ? null : kept?.get(key)) ?? value;
      return { name: key, value: isLongerRetention(old, { name: key, value }) ? old : value };
    });
    noted.push(...notes.map((note) => ({ note, name })));
    const skipped = own.filter((one) => !TRANSLATED_CONFIGS.includes(one.name));
    if (skipped.length > 0) {
      const keys = skipped.map((one) => one.name).join(", ");
      result.skippedConfigs.push(warning(`Configs of ${name} that are not copied: ${keys}`, name));
    }
    const minIsr = Number(configs.find((one) => one.name === "min.insync.replicas")?.value);
    if (partitions.some((one) => one.isrNodes.length < Math.min(minIsr, one.replicaNodes.length))) {
      const cause = `Topic ${name} is below min.insync.replicas at the source`;
      result.stalled.push(
        problem(`${cause}, so its latest records may be unreadable: restore its replicas`, name),
      );
    }
    if (configs.some(isFence)) result.fenced.push(name);
    result.topics.push({
      name,
      topicId,
      partitionCount: partitions.length,
      leaderEpoch: partitions.reduce((max, one) => Math.max(max, one.leaderEpoch), 0),
      configs: withOverrides(name, copied, settings),
      inherited: { keys: inheritedKeys(configs, values) },
    });
  }
  return { ...result, skippedConfigs: [...result.skippedConfigs, ...noteWarnings(noted)] };
}

/** A source that does not report where a value comes from has none. */
function inheritedKeys(configs: Described["configs"], copied: ReadonlyMap<string, string>) {
  return configs
    .filter(({ configSource }) => configSource > SET_FOR_TOPIC)
    .filter(({ name, value }) => copied.get(name) === value)
    .map(({ name }) => name);
}

function noteWarnings(noted: readonly Record<"note" | "name", string>[]): MirrorProblem[] {
  return [...Map.groupBy(noted, (one) => one.note)].map(([note, [first, ...others]]) => {
    const more = others.length > 0 ? ` and ${others.length} more` : "";
    return warning(`${note} (topic ${first?.name}${more})`);
  });
}

function isFence({ name, value }: Described["configs"][number]): boolean {
  return name === ROLE_KEYS.fenced && value === "true";
}

/** Describes the new and failed topics, and a limited number of the others in rotation. */
async function pollConfigs(
  cluster: SourceCluster,
  topics: SourceMetadata["topics"],
): ReturnType<typeof describeConfigs> {
  const names = new Set(topics.map(({ name }) => name));
  const valid = [...(polled.get(cluster) ?? [])].filter(
    ([name, one]) => names.has(name) && one.errorCode === 0,
  );
  const known = new Map(valid.slice(TOPICS_PER_POLL));
  const due = topics.filter(({ name }) => !known.has(name ?? ""));
  const read = await describeConfigs(cluster, { topics: due, brokers: [], isPoll: true });
  const described = new Map([...known, ...read.described]);
  polled.set(cluster, described);
  return { ...read, described };
}

async function describeConfigs(
  cluster: SourceCluster,
  { topics, brokers, isPoll }: TopicsQuery,
): Promise<{ described: Map<string, Described>; responsive: Set<number> }> {
  for (const { name } of topics) polled.get(cluster)?.delete(name ?? "");
  const ids = brokers.map(({ nodeId }) => nodeId).sort((a, b) => a - b);
  const responsive = new Set(ids);
  const described = new Map<string, Described>();
  for (let first = 0; first < topics.length; first += TOPICS_PER_REQUEST) {
    const resources = topics.slice(first, first + TOPICS_PER_REQUEST).map(({ name }) => ({
      resourceType: CONFIG_RESOURCE.topic,
      resourceName: name ?? "",
      configurationKeys: isPoll ? POLLED_KEYS : null,
    }));
    const send = (connection: SourceConnection) => connection.send(DescribeConfigs, { resources });
    const settled = await Promise.allSettled(ids.map((id) => cluster.broker(id).then(send)));
    for (const [i, id] of ids.entries()) {
      if (settled[i]?.status === "rejected") responsive.delete(id);
    }
    const responses = settled.flatMap((one) => (one.status === "fulfilled" ? [one.value] : []));
    if (responses.length === 0) responses.push(await cluster.onAny(send));
    for (const result of responses.flatMap(({ results }) => results)) {
      const known = described.get(result.resourceName);
      described.set(
        result.resourceName,
        known?.errorCode === 0 ? withLongerRetention(known, result) : result,
      );
    }
  }
  return { described, responsive };
}

function withLongerRetention(first: Described, second: Described): Described {
  const configs = first.configs.map((own) => {
    const other = second.configs.find(({ name }) => name === own.name);
    return other && isLongerRetention(other.value, own) ? other : own;
  });
  return { ...first, configs };
}

function isLongerRetention(
  value: string | null,
  config: Pick<Described["configs"][number], "name" | "value">,
): boolean {
  const limit = (text: string | null): number => (Number(text) < 0 ? Infinity : Number(text));
  return config.name.includes("retention.") && limit(value) > limit(config.value);
}

// All four enumerations have the same code for ANY.
const { Any } = ACL_PATTERN_TYPES;
const ALL_ACLS = {
  resourceTypeFilter: Any,
  patternTypeFilter: Any,
  operation: Any,
  permissionType: Any,
  resourceNameFilter: null,
  principalFilter: null,
  hostFilter: null,
};

export async function readAcls(cluster: SourceCluster): Promise<Pick<MirrorUpdate, "acls">> {
  const { resources } = await cluster.onAny((one) => one.send(DescribeAcls, ALL_ACLS));
  const acls = resources.flatMap(({ resourceType, resourceName, patternType, acls }) =>
    acls.map((one) => ({ ...one, resourceType, resourceName, resourcePatternType: patternType })),
  );
  return { acls };
}

/** Quotas of IP addresses belong to the source's network, and are left out. */
export async function readQuotas(cluster: SourceCluster): Promise<Pick<MirrorUpdate, "quotas">> {
  const filter = { components: [], strict: false };
  const { entries } = await cluster.onAny((one) => one.send(DescribeClientQuotas, filter));
  const quotas = (entries ?? [])
    .filter(({ entity }) => entity.every(({ entityType }) => entityType !== "ip"))
    .flatMap(({ entity, values }) => values.map(({ key, value }) => ({ entity, key, value })));
  return { quotas };
}
