// Reads what the mirrors of a source's topics must look like, and the source's ACLs and quotas.

import { type ClusterImage, CONFIG_RESOURCE, storedTopicConfigs } from "@odradek/metadata";
import { validateTopicConfig } from "@odradek/metadata/configs/topic_config";
import { COPIED_CONFIGS, withOverrides } from "@odradek/metadata/mirroring/selection";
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
import type { SourceConnection } from "./connection.ts";
import type { SourceCluster, SourceMetadata } from "./source_cluster.ts";

export interface SourceTopics {
  readonly topics: SourceTopic[];
  readonly problems: MirrorProblem[];
  /** Configs that a topic sets at the source, but that its mirror does not get. */
  readonly skippedConfigs: MirrorProblem[];
  /** Topics whose high watermark may hide acknowledged records. */
  readonly stalled: MirrorProblem[];
}

export interface TopicsQuery extends Pick<SourceMetadata, "topics" | "brokers"> {
  /** Its mirrors keep a longer retention while a broker that may have it does not respond. */
  readonly image?: ClusterImage;
}

type Described = Response<typeof DescribeConfigs>["results"][number];

const TOPICS_PER_REQUEST = 200;
const SET_FOR_TOPIC = 1;

/**
 * A topic without readable configs is left out: this cluster's retention could delete its data.
 * The defaults of all `brokers` count; without any, those of an arbitrary one.
 */
export async function readTopics(
  cluster: SourceCluster,
  { topics: selected, brokers, image }: TopicsQuery,
  settings: LinkSettings,
): Promise<SourceTopics> {
  const result: SourceTopics = { topics: [], problems: [], skippedConfigs: [], stalled: [] };
  const { described, responsive } = await describeConfigs(cluster, selected, brokers);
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
    const copied = configs.filter(isCopied).map((one) => {
      const value = (one.configSource === SET_FOR_TOPIC ? null : kept?.get(one.name)) ?? one.value;
      return { name: one.name, value: isLongerRetention(value, one) ? value : one.value };
    });
    const skipped = configs.filter((one) => one.configSource === SET_FOR_TOPIC && !isCopied(one));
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
    result.topics.push({
      name,
      topicId,
      partitionCount: partitions.length,
      leaderEpoch: partitions.reduce((max, one) => Math.max(max, one.leaderEpoch), 0),
      configs: withOverrides(name, copied, settings),
    });
  }
  return result;
}

function isCopied<Config extends Described["configs"][number]>(
  config: Config,
): config is Config & { readonly value: string } {
  const { name, value } = config;
  return COPIED_CONFIGS.includes(name) && value !== null && !validateTopicConfig(name, value);
}

async function describeConfigs(
  cluster: SourceCluster,
  topics: SourceMetadata["topics"],
  brokers: SourceMetadata["brokers"],
): Promise<{ described: Map<string, Described>; responsive: Set<number> }> {
  const ids = brokers.map(({ nodeId }) => nodeId).sort((a, b) => a - b);
  const responsive = new Set(ids);
  const described = new Map<string, Described>();
  for (let first = 0; first < topics.length; first += TOPICS_PER_REQUEST) {
    const resources = topics.slice(first, first + TOPICS_PER_REQUEST).map(({ name }) => ({
      resourceType: CONFIG_RESOURCE.topic,
      resourceName: name ?? "",
      configurationKeys: null,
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

function isLongerRetention(value: string | null, config: Described["configs"][number]): boolean {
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
