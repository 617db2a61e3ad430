// Plans the creation and the deletion of a link, and the resync of a topic.

import { unlessAborted, type Uuid, ZERO_UUID } from "@odradek/base";
import { OFFSET_TIMES, unwrap } from "@odradek/client";
import { rollbackNotice } from "@odradek/metadata/extensions/messages";
import { EXTENSION_STATE } from "@odradek/metadata/extensions/table";
import { isLostLink, lostLinkMessage } from "@odradek/metadata/mirroring/state";
import {
  CheckMirror,
  type LinkSettings,
  type SourceTopic,
} from "@odradek/protocol/messages/odradek/mirrors";
import { SCHEMAS_TOPIC } from "@odradek/protocol/messages/odradek/schema_log";
import type { OperationContext, OperationPlan } from "../operation.ts";
import { counted } from "../texts.ts";
import { failoverRemedy } from "./health.ts";
import { describeLink, describeLinks, findingsOf, send, sendToAll } from "./requests.ts";

export interface LinkPlan extends OperationPlan {
  readonly settings: LinkSettings;
  readonly topics: readonly string[];
}

/** `topicConfigs` are added to those of an existing link. */
export interface LinkChange extends Partial<LinkSettings> {
  readonly deletedConfigs?: readonly string[];
}

export interface ResyncPlan extends OperationPlan {
  /** The local topic to delete; zero if there is none. */
  readonly topicId: Uuid;
  readonly source: SourceTopic | null;
}

export const DEFAULT_SETTINGS: LinkSettings = {
  sourceClusterId: "",
  topicPattern: ".*",
  excludedTopicPattern: "",
  groupPattern: ".*",
  copiesAcls: false,
  copiesQuotas: false,
  followsLogStart: false,
  bytesPerSecond: 0,
  replicationFactor: -1,
  topicConfigs: [],
};

const KEPT_TEXT = "although excluded, or deleted or denied at the source, until a failover";
const STALLED_TEXT = "Overrides do not reach halted or paused mirrors: use odradek configs --alter";
const SETTING_FLAGS = {
  topics: "topicPattern",
  "exclude-topics": "excludedTopicPattern",
  groups: "groupPattern",
  acls: "copiesAcls",
  quotas: "copiesQuotas",
  "follow-log-start": "followsLogStart",
  throttle: "bytesPerSecond",
  "replication-factor": "replicationFactor",
} as const;

/** Every broker checks the source. An existing link keeps the settings that are not given. */
export async function planLink(
  context: OperationContext,
  link: string,
  { deletedConfigs = [], ...given }: LinkChange,
): Promise<LinkPlan> {
  const { cluster, signal } = context;
  const links = await unlessAborted(describeLinks(cluster), signal);
  const existing = links.find((one) => one.name === link && !isLostLink(one));
  const before = existing?.settings ?? DEFAULT_SETTINGS;
  const overrides = new Map(
    [...before.topicConfigs, ...(given.topicConfigs ?? [])].map((one) => [one.name, one]),
  );
  for (const name of deletedConfigs) overrides.delete(name);
  const settings = { ...before, ...given, topicConfigs: [...overrides.values()] };
  const checks = await sendToAll(context, CheckMirror, { link, settings });
  const reached = checks.filter((one) => one.sourceClusterId !== "");
  const ids = [...new Set(reached.map((one) => one.sourceClusterId))];
  const [sourceClusterId = ""] = ids;
  const topics = (reached[0]?.topics ?? []).map(({ name }) => name).sort();
  const { warnings, obstacles } = findingsOf(checks.flatMap(({ problems }) => problems));
  const mirrored = new Set(existing?.partitions.map(({ topic }) => topic));
  const kept = ids.length === 0 ? [] : [...mirrored].filter((name) => !topics.includes(name));
  const stalled = existing?.partitions.filter(({ state }) => state !== "mirroring") ?? [];
  const notes = [
    ...(kept.length > 0 ? [`It still mirrors ${counted("topic", kept)}, ${KEPT_TEXT}`] : []),
    ...(given.topicConfigs && stalled.length > 0 ? [STALLED_TEXT] : []),
    ...(existing?.isClosed ? ["The link was cut over, and copies new topics and ACLs again"] : []),
    ...(existing ? [] : [rollbackNotice(EXTENSION_STATE.link.rollback, [link])]),
  ];
  const mixed = `The brokers reach different sources (${ids.join(", ")}): compare their configs`;
  const selected = topics.length === 0 ? "no topic yet" : counted("topic", topics);
  const step = `${existing ? "Change" : "Create"} link ${link}, which selects ${selected}`;
  return {
    clusterId: cluster.view.clusterId,
    settings: { ...settings, sourceClusterId },
    topics,
    steps:
      ids.length === 1
        ? [`${step} of cluster ${sourceClusterId}`, ...changesOf(before, settings)]
        : [],
    warnings: [...notes, ...warnings],
    obstacles: ids.length > 1 ? [mixed, ...obstacles] : obstacles,
  };
}

function changesOf(before: LinkSettings, after: LinkSettings): string[] {
  const valuesOf = (settings: LinkSettings) =>
    new Map([
      ...Object.entries(SETTING_FLAGS).map(
        ([flag, key]) => [flag, JSON.stringify(settings[key])] as const,
      ),
      ...settings.topicConfigs.map(({ name, value }) => [`topic-config ${name}`, value] as const),
    ]);
  const [old, next] = [valuesOf(before), valuesOf(after)];
  return [...new Set([...old.keys(), ...next.keys()])]
    .filter((flag) => old.get(flag) !== next.get(flag))
    .map(
      (flag) => `Change --${flag} from ${old.get(flag) ?? "none"} to ${next.get(flag) ?? "none"}`,
    );
}

export async function planDeletion(
  context: OperationContext,
  link: string,
): Promise<OperationPlan> {
  const { partitions, problems } = await describeLink(context, link);
  const topics = [...new Set(partitions.map(({ topic }) => topic))];
  const obstacle = `It still mirrors ${counted("topic", topics)}: first run promote or failover`;
  return {
    clusterId: context.cluster.view.clusterId,
    steps: [`Delete link ${link}, and keep its topics, ACLs and quotas`],
    // Nothing reports these once the link is gone.
    warnings: [...new Set(problems.map(({ message }) => message))],
    obstacles: topics.length === 0 ? [] : [obstacle],
  };
}

/** Nothing is deleted unless the source has the topic, and the link may read it. */
export async function planResync(
  context: OperationContext,
  link: string,
  { topic, discardWrites = false }: { readonly topic: string; readonly discardWrites?: boolean },
): Promise<ResyncPlan> {
  const { cluster, signal } = context;
  const { settings, isPaused, partitions, promotedTopics } = await describeLink(context, link);
  const check = await send(context, CheckMirror, {
    link,
    settings: { ...settings, groupPattern: "" },
  });
  const source = check.topics.find(({ name }) => name === topic) ?? null;
  const own = check.problems.filter((one) => one.topic === topic || one.topic === "");
  const obstacles = [...findingsOf(own).obstacles];
  if (isLostLink({ settings })) obstacles.push(lostLinkMessage(link));
  if (isPaused) obstacles.push(`Link ${link} is paused: resume it first`);
  const isMirrored = partitions.some((one) => one.topic === topic);
  if (source === null && obstacles.length === 0) {
    const remedy = isMirrored
      ? "If the source has it, correct the link's --topics and --exclude-topics, and repeat " +
        `the resync, which loses what only this cluster has. ${failoverRemedy(link, [topic])}`
      : "Check the name, and the link's --topics and --exclude-topics";
    obstacles.push(`The source has no topic ${topic} that link ${link} selects. ${remedy}`);
  }
  const topics = await unlessAborted(cluster.admin.listTopics(), signal);
  const local = topics.find(({ name }) => name === topic);
  if (local !== undefined && promotedTopics.includes(topic) && !discardWrites) {
    obstacles.push(`Topic ${topic} was promoted: to lose all writes since, add --discard-writes`);
  }
  const isCopy = local?.topicId === source?.topicId || isMirrored;
  if (topic === SCHEMAS_TOPIC && local !== undefined && !isCopy && (await hasSchemas(context))) {
    const risk = "This cluster has its own schemas, whose ids would then mean the source's";
    obstacles.push(`${risk}: exclude ${topic}, or first delete it with odradek topics`);
  }
  const deletion = `Delete topic ${topic} in this cluster, with its records and group offsets`;
  const loss =
    "Records that only this cluster has are lost. To find where it diverges, run: " +
    `odradek mirror verify --link ${link} --topic ${topic}`;
  return {
    clusterId: cluster.view.clusterId,
    topicId: local?.topicId ?? ZERO_UUID,
    source,
    steps: [...(local ? [deletion] : []), `Mirror ${topic} from the start of the source's log`],
    warnings: local ? [loss] : [],
    obstacles,
  };
}

async function hasSchemas({ cluster }: OperationContext): Promise<boolean> {
  const query = { topic: SCHEMAS_TOPIC, partition: 0, timestamp: OFFSET_TIMES.latest };
  const ends = await cluster.admin.listOffsets([query]);
  return [...ends.values()].some((end) => unwrap(end).offset > 0);
}
