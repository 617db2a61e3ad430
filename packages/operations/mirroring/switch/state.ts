// Derives the progress of a switch from both clusters. Nothing else stores it:
//
// | new primary | old primary | next step                    |
// |-------------|-------------|------------------------------|
// | mirror      | writable    | fence                        |
// | mirror      | fenced      | drain and promote            |
// | promoted    | writable    | fence; there was a failover  |
// | promoted    | fenced      | save, truncate, and demote   |
// | promoted    | mirror      | none                         |

import { unlessAborted, type Uuid } from "@odradek/base";
import type { Cluster } from "@odradek/client";
import { topicFilter } from "@odradek/metadata/mirroring/selection";
import { isLostLink, lostLinkMessage } from "@odradek/metadata/mirroring/state";
import {
  CheckMirror,
  type LinkSettings,
  type LinkStatus,
  type SourceTopic,
} from "@odradek/protocol/messages/odradek/mirrors";
import type { LogComparison, SwitchTopic } from "@odradek/protocol/messages/odradek/switches";
import { type OperationContext, OperationFailed } from "../../operation.ts";
import { DEFAULT_SETTINGS } from "../links.ts";
import { describeLinks, findLink, send } from "../requests.ts";
import { differenceOf, type TopicDifference } from "./difference.ts";
import { compareTopic, readSwitchTopics } from "./requests.ts";

export interface ReversalRequest {
  /** The link of the new primary, whose source is the old one. */
  readonly link: string;
  /** The old primary, with the operator's credentials. */
  readonly source: Cluster;
  /** The link with which the old primary reaches the new one. Default: `link`. */
  readonly sourceLink?: string | undefined;
  /** Allows saving and truncating the records that only the old primary has. */
  readonly saveDiverged?: boolean | undefined;
  readonly allowDataLoss?: boolean | undefined;
  readonly allowLockout?: boolean | undefined;
  readonly allowAccess?: boolean | undefined;
  /** How long the producers may stay fenced before the promotion. */
  readonly timeoutMs?: number | undefined;
}

export interface Reversal extends ReversalRequest {
  readonly sourceLink: string;
  readonly old: OperationContext;
  readonly next: OperationContext;
  /** The old primary's topics that this run has copied to their ends, and promoted. */
  readonly drained: Set<Uuid>;
}

export interface TopicPair {
  readonly name: string;
  readonly next: SwitchTopic;
  readonly old: SwitchTopic | undefined;
}

export interface ComparedTopic extends TopicPair, TopicDifference {
  readonly old: SwitchTopic;
  /** The new primary's topic, as the old one's link reads it. */
  readonly source: SourceTopic;
  readonly logs: readonly LogComparison[];
}

export interface ReversalState {
  readonly link: LinkStatus;
  /** The settings that the opposite link needs. */
  readonly settings: LinkSettings;
  /** The topics that the new primary still mirrors. */
  readonly mirrored: readonly TopicPair[];
  /** The topics that it has promoted, and that the old primary does not mirror yet. */
  readonly promoted: readonly TopicPair[];
  /** The other selected topics of the old primary, except for mirrors. */
  readonly unrelated: readonly SwitchTopic[];
  readonly isComplete: boolean;
}

export function reversalOf(next: OperationContext, request: ReversalRequest): Reversal {
  const { source: cluster, link, sourceLink = link } = request;
  return { ...request, sourceLink, next, old: { ...next, cluster }, drained: new Set() };
}

export function oldTopics(pairs: readonly TopicPair[]): SwitchTopic[] {
  return pairs.flatMap(({ old }) => old ?? []);
}

/** Throws OperationFailed unless the two clusters are those of the link. */
export async function readReversal({
  old,
  next,
  link: name,
  sourceLink,
}: Reversal): Promise<ReversalState> {
  const { link, oldLinks } = await readBothLinks(old, next, name);
  const [expected, found] = [link.settings.sourceClusterId, old.cluster.view.clusterId];
  if (found !== expected) {
    const remedy = "correct --source-bootstrap-server or --source-profile";
    throw new OperationFailed(`Link ${name} mirrors cluster ${expected}, not ${found}: ${remedy}`);
  }
  const sourceClusterId = next.cluster.view.clusterId ?? "";
  const opposite = oldLinks.find((one) => one.name === sourceLink && !isLostLink(one));
  if (opposite !== undefined && opposite.settings.sourceClusterId !== sourceClusterId) {
    throw new OperationFailed(
      `Link ${sourceLink} of cluster ${found} has another source: correct --source-link`,
    );
  }
  const [before, after] = [
    await readSwitchTopics(old, sourceLink),
    await readSwitchTopics(next, name),
  ];
  const isSelected = topicFilter(link.settings);
  const pairs = [...after]
    .map(([name, one]) => ({ name, next: one, old: before.get(name) }))
    .sort((a, b) => (a.name < b.name ? -1 : 1));
  const mirrored = pairs.filter((one) => one.next.mirrorLink === name);
  const promoted = pairs.filter(
    (one) =>
      one.next.isPromoted &&
      one.next.mirrorLink === null &&
      isSelected(one.name) &&
      one.old?.mirrorLink !== sourceLink,
  );
  const switched = new Set(oldTopics([...mirrored, ...promoted]));
  const unrelated = [...before.values()].filter(
    (one) => isSelected(one.name) && one.mirrorLink === null && !switched.has(one),
  );
  const replicationFactor = [...switched].reduce(
    (max, one) => Math.max(max, one.replicationFactor),
    -1,
  );
  const own = opposite?.settings ?? { ...DEFAULT_SETTINGS, replicationFactor };
  const settings = { ...own, ...selectionOf(link.settings), sourceClusterId };
  const isLinked =
    link.isClosed &&
    opposite?.isClosed === false &&
    !pairs.some((one) => one.next.endOffsetSum >= 0);
  const isComplete = isLinked && mirrored.length + promoted.length === 0;
  return { link, settings, mirrored, promoted, unrelated, isComplete };
}

async function readBothLinks(old: OperationContext, next: OperationContext, name: string) {
  const links = await unlessAborted(describeLinks(next.cluster), next.signal);
  const oldLinks = await unlessAborted(describeLinks(old.cluster), old.signal);
  const { clusterId } = next.cluster.view;
  const opposite = oldLinks.find(({ settings }) => settings.sourceClusterId === clusterId);
  if (opposite !== undefined && !links.some((one) => one.name === name)) {
    throw new OperationFailed(
      `Link ${name} does not exist in cluster ${clusterId}, but the source has link ` +
        `${opposite.name} to it: exchange the two clusters in this command, or correct --link`,
    );
  }
  const link = findLink(links, name);
  if (isLostLink(link)) throw new OperationFailed(lostLinkMessage(name));
  return { link, oldLinks };
}

/** Both directions copy the same things. Throttles, replicas and overrides belong to a site. */
function selectionOf(settings: LinkSettings): Partial<LinkSettings> {
  const { topicPattern, excludedTopicPattern, groupPattern, excludedGroupPattern = "" } = settings;
  const { copiesAcls, copiesQuotas, followsLogStart } = settings;
  return {
    topicPattern,
    excludedTopicPattern,
    groupPattern,
    excludedGroupPattern,
    copiesAcls,
    copiesQuotas,
    followsLogStart,
  };
}

/** Returns a lookup of the new primary's topics, which throws OperationFailed for a hidden one. */
export async function readSources(
  { old, sourceLink: link }: Reversal,
  { settings }: ReversalState,
): Promise<(name: string) => SourceTopic> {
  const { topics, problems } = await send(old, CheckMirror, {
    link,
    settings: { ...settings, groupPattern: "" },
  });
  const byName = new Map(topics.map((one) => [one.name, one]));
  return (name) => {
    const source = byName.get(name);
    if (source !== undefined) return source;
    const cause = problems.find((one) => !one.isWarning && ["", name].includes(one.topic))?.message;
    const remedy = "check the link's --topics and --exclude-topics, and the ACLs of its principal";
    throw new OperationFailed(
      `The old primary cannot read topic ${name} of the new one: ${cause ?? remedy}`,
    );
  };
}

export async function comparePair(
  { old: context, next: { cluster }, sourceLink: link, drained }: Reversal,
  pair: TopicPair & { readonly old: SwitchTopic },
  source: SourceTopic,
): Promise<ComparedTopic> {
  const logs = await compareTopic(context, pair.old, {
    link,
    sourceClusterId: cluster.view.clusterId ?? "",
  });
  const apartMs = cluster.clock.now() - pair.next.cutoverMs;
  const { endOffsetSum, wasCompacted, deleteRetentionMsMin } = pair.next;
  const isDrained = drained.has(pair.old.topicId);
  const cutover = { apartMs, endOffsetSum, wasCompacted, deleteRetentionMsMin, isDrained };
  return { ...pair, source, logs, ...differenceOf(source, logs, cutover) };
}
