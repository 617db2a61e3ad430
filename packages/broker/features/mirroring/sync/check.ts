// Reads from a source what a link would copy, and names missing permissions and what it cannot
// copy. It changes nothing on either side.

import { addressText, onAbort, ZERO_UUID } from "@odradek/base";
import { topicNamed } from "@odradek/metadata";
import { defaultReplicationFactor } from "@odradek/metadata/redundancy";
import { hasAuthorizer } from "@odradek/metadata/access/live_authorizer";
import {
  checkLinkSettings,
  isSkippedVendorTopic,
  patternFilter,
  topicFilter,
} from "@odradek/metadata/mirroring/selection";
import {
  detachedTopics,
  isSameTopic,
  linkNamed,
  mirroredTopics,
  mirrorOf,
} from "@odradek/metadata/mirroring/state";
import { ConnectionEnded } from "@odradek/network/outgoing/peer_faults";
import type {
  CheckMirror,
  LinkSettings,
  MirrorProblem,
  MirrorResult,
} from "@odradek/protocol/messages/odradek/mirrors";
import { SCHEMAS_TOPIC } from "@odradek/protocol/messages/odradek/schema_log";
import { Refusal } from "@odradek/protocol/refusal";
import { failureText, type MirrorContext, problem, problemsOf, warning } from "../context.ts";
import { lacks, RECORD_APIS } from "../source/connection.ts";
import { readOffsets, scanGroups, type SourceGroup } from "../source/groups.ts";
import { SourceCluster, type SourceMetadata } from "../source/source_cluster.ts";
import { readQuotas, readTopics } from "../source/topics.ts";
import { liveBrokers } from "../status.ts";
import { estimateBytes, readFreeBytes, type SizeQuery } from "./sizes.ts";
import { previewAcls } from "./access_sync.ts";
import { findExposure } from "./exposure.ts";
import { previewMirrors } from "./mirror_preview.ts";
import { conflictText, hasConflict } from "./topic_sync.ts";

type Result = MirrorResult<typeof CheckMirror>;

const UNKNOWN_SIZES = { bytesToCopy: -1, freeBytes: -1, replicationFactor: -1 };

export async function checkSource(
  context: MirrorContext,
  name: string,
  settings: LinkSettings,
): Promise<Result> {
  checkLinkSettings(name, settings);
  const closing = new AbortController();
  const unlink = onAbort(context.signal, () => closing.abort());
  const scoped = { ...context, signal: closing.signal };
  try {
    return await inspect(
      scoped,
      new SourceCluster(scoped, name, settings.sourceClusterId),
      settings,
    );
  } catch (error) {
    const hint =
      error instanceof ConnectionEnded
        ? `. Its listener may require TLS or SASL: check odradek.mirror.${name}.security.protocol`
        : "";
    const message = `Broker ${context.nodeId} cannot read the source: ${failureText(error)}${hint}`;
    return {
      sourceClusterId: "",
      topics: [],
      problems: [problem(message)],
      acls: null,
      mirrors: null,
      exposure: null,
      ...UNKNOWN_SIZES,
    };
  } finally {
    unlink();
    closing.abort();
  }
}

async function inspect(
  context: MirrorContext,
  cluster: SourceCluster,
  settings: LinkSettings,
): Promise<Result> {
  const metadata = await cluster.metadata(null, { withPermissions: true });
  await cluster.onAny(async (connection) => RECORD_APIS.map((api) => connection.versionOf(api)));
  const { brokers, unreachable } = await checkBrokers(context, cluster, metadata);
  const isSelected = topicFilter(settings);
  const selected = metadata.topics.filter(({ name }) => isSelected(name ?? ""));
  const { topics, problems, skippedConfigs } = await readTopics(
    cluster,
    { brokers, topics: selected },
    settings,
  );
  const sourceClusterId = metadata.clusterId ?? "";
  if (["", context.reactor.broker.clusterId].includes(sourceClusterId)) {
    problems.push(problem("The source must have another cluster id than this cluster"));
  }
  const detached = detachedTopics(context.metadata.image, cluster.name);
  let groupCount = 0;
  const visit = (group: SourceGroup) => checkGroup(group).finally(() => groupCount++);
  const conflicts = topics
    .filter(({ name }) => !detached.get(name)?.isPromoted)
    .filter(({ name }) => hasConflict(context.metadata.image, cluster.name, name))
    .map(({ name }) => warning(conflictText(context.metadata.image, name), name));
  const { sizes, notes } = await readSizes(context, cluster, { metadata, topics, settings });
  const { acls, aclProblems } = await previewAcls(context, cluster, { settings, metadata });
  const all = [
    unreachable,
    problems,
    checkLostSource(context, cluster.name, metadata),
    missingPermissions({ ...metadata, topics: selected }, settings),
    await scanGroups(cluster, { metadata: { ...metadata, brokers }, settings, visit }),
    groupCount > 0 || settings.groupPattern === ""
      ? []
      : [warning(`No group matches the regular expression "${settings.groupPattern}"`)],
    checkReplicas(context, settings),
    aclProblems,
    settings.copiesQuotas ? await problemsOf("copy the quotas", checkQuotas(cluster)) : [],
    conflicts,
    skippedConfigs,
    notes,
    checkStartTime(context, settings),
    vendorNotes(metadata, settings),
    limitations(context, topics, settings),
  ];
  const mirrors = await previewMirrors(context, cluster, { brokers, settings, topics });
  const exposure = await findExposure(context, cluster, { settings, topics });
  return { sourceClusterId, topics, problems: all.flat(), acls, mirrors, exposure, ...sizes };
}

async function checkQuotas(cluster: SourceCluster): Promise<[]> {
  await readQuotas(cluster);
  return [];
}

async function checkBrokers(
  context: MirrorContext,
  cluster: SourceCluster,
  { brokers }: SourceMetadata,
): Promise<{ brokers: SourceMetadata["brokers"]; unreachable: MirrorProblem[] }> {
  const checks = brokers.map(async (broker) => {
    try {
      await cluster.broker(broker.nodeId);
      return [];
    } catch (error) {
      const target = `the source's broker ${broker.nodeId} at ${addressText(broker)}`;
      const cause = `Broker ${context.nodeId} cannot reach ${target}: ${failureText(error)}`;
      return [problem(`${cause}. Check the network and the source's advertised.listeners`)];
    }
  });
  const found = await Promise.all(checks);
  return { brokers: brokers.filter((_, i) => found[i]?.length === 0), unreachable: found.flat() };
}

/** Every broker runs a check, but only the first samples the source. */
async function readSizes(
  context: MirrorContext,
  cluster: SourceCluster,
  query: SizeQuery,
): Promise<{ sizes: typeof UNKNOWN_SIZES; notes: MirrorProblem[] }> {
  const { metadata, config, nodeId } = context;
  const notes: MirrorProblem[] = [];
  const unknown = (error: unknown): number => {
    notes.push(warning(`Cannot estimate whether the mirrors fit: ${failureText(error)}`));
    return -1;
  };
  const topics = query.topics.filter(({ name }) => topicNamed(metadata.image, name) === undefined);
  const isFirst = liveBrokers(context)[0] === nodeId;
  const { replicationFactor: given } = query.settings;
  const sizes = {
    bytesToCopy: isFirst ? await estimateBytes(cluster, { ...query, topics }).catch(unknown) : -1,
    freeBytes: await readFreeBytes(context).catch(unknown),
    replicationFactor: given > 0 ? given : defaultReplicationFactor(metadata.image, config()),
  };
  return { sizes, notes };
}

function checkStartTime(
  { clock }: MirrorContext,
  { startTimeMs = -1 }: LinkSettings,
): MirrorProblem[] {
  if (startTimeMs < 0) return [];
  if (startTimeMs > clock.now()) return [problem("Invalid --start-time: it is in the future")];
  const time = new Date(startTimeMs).toISOString();
  return [warning(`New mirrors omit the records before ${time}, unless they are compacted`)];
}

function vendorNotes(
  { clusterId, topics }: SourceMetadata,
  settings: LinkSettings,
): MirrorProblem[] {
  const skipped = topics
    .map(({ name }) => name ?? "")
    .filter((name) => isSkippedVendorTopic(name, settings))
    .filter(patternFilter(settings));
  const notes = [
    skipped.length > 0 &&
      `Internal topics are copied only if --topics names them: ${skipped.sort().join(", ")}`,
    clusterId?.startsWith("redpanda.") === true &&
      !settings.topicConfigs.some(({ name }) => name === "retention.ms") &&
      "Redpanda may count retention from a record's arrival, but a mirror uses its timestamp: " +
        "to keep records with old timestamps, set --topic-config retention.ms=-1",
  ];
  return notes.filter((note) => note !== false).map((note) => warning(note));
}

/** A lost link no longer has its source's cluster id, so its mirrors identify the source. */
function checkLostSource(
  { metadata: { image } }: MirrorContext,
  link: string,
  { clusterId, topics }: SourceMetadata,
): MirrorProblem[] {
  if (linkNamed(image, link) !== undefined || mirroredTopics(image, link).length === 0) return [];
  const isSource = topics.some(({ name, topicId }) => {
    const mirror = mirrorOf(image, name ?? "");
    return mirror?.link === link && isSameTopic(mirror, topicId);
  });
  if (isSource) return [];
  const cause = `Cluster ${clusterId} has none of the topics that link ${link} has mirrored`;
  return [problem(`${cause}: configure their source, or first run odradek mirror failover`)];
}

function checkReplicas(
  { metadata, config }: MirrorContext,
  { replicationFactor }: LinkSettings,
): MirrorProblem[] {
  const { size } = metadata.image.brokers;
  if (replicationFactor > size) {
    return [problem(`Invalid replication factor ${replicationFactor}: expected at most ${size}`)];
  }
  const isSingle =
    replicationFactor < 0 && defaultReplicationFactor(metadata.image, config()) === 1;
  return isSingle && size > 1
    ? [warning("New mirrors get one replica: set --replication-factor")]
    : [];
}

export function missingPermissions(
  metadata: SourceMetadata,
  settings: LinkSettings,
): MirrorProblem[] {
  const missing = metadata.topics
    .filter(({ topicAuthorizedOperations }) => lacks(topicAuthorizedOperations, "Read"))
    .map(({ name }) => problem(needs(`Read on topic ${name}`), name ?? ""));
  const onCluster = metadata.clusterAuthorizedOperations;
  if (lacks(onCluster, "Describe")) {
    const message = needs("Describe on the cluster, to list ACLs and all groups");
    missing.push((settings.copiesAcls ? problem : warning)(message));
  }
  if (settings.copiesQuotas && lacks(onCluster, "DescribeConfigs")) {
    missing.push(problem(needs("DescribeConfigs on the cluster, to read quotas")));
  }
  return missing;
}

async function checkGroup(group: SourceGroup): Promise<MirrorProblem[]> {
  try {
    await readOffsets(group);
    return [];
  } catch (error) {
    if (!(error instanceof Refusal) || error.error !== "GROUP_AUTHORIZATION_FAILED") throw error;
    return [problem(needs(`Describe on group ${group.groupId}`))];
  }
}

function hasShortLivedTombstones({ configs }: Result["topics"][number]): boolean {
  const value = (key: string) => configs.find(({ name }) => name === key)?.value ?? "";
  return (
    value("cleanup.policy").includes("compact") && Number(value("delete.retention.ms")) < 3.6e6
  );
}

function needs(permission: string): string {
  return `The source's principal needs ${permission}`;
}

function limitations(
  { config }: MirrorContext,
  topics: Result["topics"],
  { copiesAcls, topicConfigs }: LinkSettings,
): MirrorProblem[] {
  const notes = [
    topicConfigs.some(({ name }) => name === "cleanup.policy" || name === "delete.retention.ms") &&
      "With cleanup.policy or delete.retention.ms overridden, missed tombstones go undetected",
    ...topics.filter(hasShortLivedTombstones).map(({ name }) => {
      return `Topic ${name} halts if it lags by its delete.retention.ms, which is below an hour`;
    }),
    config().value("auto.create.topics.enable") &&
      "Disable auto.create.topics.enable: a topic that a client creates first is not mirrored",
    topics.length === 0 && "No topic matches, or the source's principal may not describe any",
    topics.some(({ topicId }) => topicId === ZERO_UUID) &&
      "The source has no topic ids, so a recreated topic is detected only by its records",
    !topics.some(({ name }) => name === SCHEMAS_TOPIC) &&
      `Schemas are not copied, because ${SCHEMAS_TOPIC} is not among the topics`,
    !hasAuthorizer(config()) && "This cluster has no authorizer: every client can read the mirrors",
    !copiesAcls && "ACLs are not copied, so only this cluster's own protect the mirrors",
    "Credentials, ACLs on the cluster, IAM policies, roles and group configs are never copied",
  ];
  return notes.filter((note) => note !== false).map((note) => warning(note));
}
