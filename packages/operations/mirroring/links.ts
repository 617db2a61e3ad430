// Plans the creation and the deletion of a link.

import { unlessAborted } from "@odradek/base";
import { UPGRADE_RULE } from "@odradek/metadata/compatibility";
import { rollbackNotice } from "@odradek/metadata/extensions/messages";
import { EXTENSION_STATE } from "@odradek/metadata/extensions/table";
import { KEPT_OVERRIDE } from "@odradek/metadata/mirroring/overrides";
import { isLostLink } from "@odradek/metadata/mirroring/state";
import type { AclPlan } from "@odradek/protocol/messages/odradek/mirror_sync";
import {
  CheckMirror,
  type LinkSettings,
  type LinkStatus,
} from "@odradek/protocol/messages/odradek/mirrors";
import { assessAclChange } from "../assessment/access_changes.ts";
import { judgeConsequences, type OverrideOptions } from "../assessment/change.ts";
import { type AccessOverride, addExposure } from "../assessment/exposure.ts";
import type { OperationContext, OperationPlan } from "../operation.ts";
import { counted } from "../texts.ts";
import { capacityOf, capacitySteps, capacityWarnings, type LinkCapacity } from "./capacity.ts";
import { aclSteps, aclWarnings, assessMirrors, exposuresOf } from "./link_effects.ts";
import { describeLink, describeLinks, findingsOf, send, sendToAll } from "./requests.ts";

export interface LinkPlan extends OperationPlan {
  readonly settings: LinkSettings;
  readonly topics: readonly string[];
  readonly capacity: LinkCapacity;
  /** Null unless the link copies ACLs. */
  readonly acls: AclPlan | null;
}

/** `topicConfigs` are added to those of an existing link. */
export interface LinkChange extends Partial<LinkSettings>, OverrideOptions, AccessOverride {
  readonly deletedConfigs?: readonly string[];
}

export const DEFAULT_SETTINGS: LinkSettings = {
  sourceClusterId: "",
  topicPattern: ".*",
  excludedTopicPattern: "",
  groupPattern: ".*",
  excludedGroupPattern: "",
  startTimeMs: -1,
  copiesAcls: false,
  copiesQuotas: false,
  followsLogStart: false,
  bytesPerSecond: 0,
  replicationFactor: -1,
  topicConfigs: [],
};

export const FROZEN_ACLS_TEXT = "Permissions that the source revokes now stay in force here";
const OUTDATED_TEXT = `A broker runs a release before 0.5.0: ${UPGRADE_RULE}`;
const KEPT_TEXT = "although excluded, or deleted or denied at the source, until a failover";
const STALLED_TEXT = "Overrides do not reach halted or paused mirrors: use odradek configs alter";
const SETTING_FLAGS = {
  topics: "topicPattern",
  "exclude-topics": "excludedTopicPattern",
  groups: "groupPattern",
  "exclude-groups": "excludedGroupPattern",
  "start-time": "startTimeMs",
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
  { deletedConfigs = [], allowDataLoss, allowLockout, allowAccess, ...given }: LinkChange,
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
  const acls = reached.find((one) => one.acls !== null)?.acls ?? null;
  const consequences = acls ? await assessAclChange(cluster, acls) : [];
  if (existing && reached[0]) {
    const change = { before: existing, settings, check: reached[0] };
    consequences.push(...(await assessMirrors(cluster, change)));
  }
  const losses = judgeConsequences(consequences, { allowDataLoss, allowLockout });
  const isAccepted = allowAccess || (existing !== undefined && !mayExposeMore(existing, settings));
  for (const one of exposuresOf(checks)) addExposure(one, { allowAccess: isAccepted }, losses);
  const capacity = capacityOf(checks);
  const notes = existing
    ? changeNotes(existing, settings, reached[0] && topics)
    : [rollbackNotice(EXTENSION_STATE.link.rollback, [link])];
  if (acls) notes.push(...aclWarnings(acls));
  if (reached.some((one) => one.mirrors === null)) losses.obstacles.push(OUTDATED_TEXT);
  const mixed = `The brokers reach different sources (${ids.join(", ")}): compare their configs`;
  const selected = topics.length === 0 ? "no topic yet" : counted("topic", topics);
  const step = `${existing ? "Change" : "Create"} link ${link}, which selects ${selected}`;
  const steps = [`${step} of cluster ${sourceClusterId}`, ...changesOf(before, settings)];
  steps.push(...(acls ? aclSteps(acls) : []), ...capacitySteps(capacity));
  return {
    clusterId: cluster.view.clusterId,
    settings: { ...settings, sourceClusterId },
    topics,
    capacity,
    acls,
    steps: ids.length === 1 ? steps : [],
    warnings: [...notes, ...losses.warnings, ...warnings, ...capacityWarnings(capacity)],
    obstacles: [...(ids.length > 1 ? [mixed] : []), ...obstacles, ...losses.obstacles],
  };
}

/** Other changes of a running link expose nothing that it does not copy already. */
function mayExposeMore({ settings: before, isClosed }: LinkStatus, after: LinkSettings): boolean {
  const keys = ["topicPattern", "excludedTopicPattern", "copiesAcls"] as const;
  return isClosed || keys.some((key) => before[key] !== after[key]);
}

/** `topics` are the selected ones; undefined if the source is unreachable. */
function changeNotes(
  { settings: before, partitions, isClosed }: LinkStatus,
  after: LinkSettings,
  topics: readonly string[] | undefined,
): string[] {
  const mirrored = new Set(partitions.map(({ topic }) => topic));
  const kept = topics ? [...mirrored.difference(new Set(topics))] : [];
  const changesConfigs = JSON.stringify(before.topicConfigs) !== JSON.stringify(after.topicConfigs);
  const isTiered = (one: LinkSettings) =>
    one.topicConfigs.some(({ name }) => name === KEPT_OVERRIDE);
  const notes = [
    kept.length > 0 && `It still mirrors ${counted("topic", kept)}, ${KEPT_TEXT}`,
    changesConfigs && partitions.some(({ state }) => state !== "mirroring") && STALLED_TEXT,
    isTiered(before) && !isTiered(after) && `Existing mirrors keep their ${KEPT_OVERRIDE}`,
    before.copiesAcls && !after.copiesAcls && FROZEN_ACLS_TEXT,
    isClosed && "The link was cut over, and copies new topics and ACLs again",
  ];
  return notes.filter((note) => note !== false);
}

/** Mirrors get the source's retention again, which an administrator may have raised meanwhile. */
export async function planResume(
  context: OperationContext,
  link: string,
  overrides: OverrideOptions = {},
): Promise<Pick<OperationPlan, "warnings" | "obstacles">> {
  const status = await describeLink(context, link);
  const { settings, isPaused } = status;
  const partitions = status.partitions.filter(({ state }) => isPaused || state === "halted");
  if (partitions.length === 0 || isLostLink(status)) return { warnings: [], obstacles: [] };
  const onlyTopics = { ...settings, groupPattern: "", copiesAcls: false, copiesQuotas: false };
  const check = await send(context, CheckMirror, { link, settings: onlyTopics });
  const change = { before: { settings, partitions }, settings, check, resumes: true };
  return judgeConsequences(await assessMirrors(context.cluster, change), overrides);
}

function changesOf(before: LinkSettings, after: LinkSettings): string[] {
  const valuesOf = (settings: LinkSettings) =>
    new Map([
      ...Object.entries(SETTING_FLAGS).map(
        ([flag, key]) => [flag, settingText(key, settings[key])] as const,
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

function settingText(key: keyof LinkSettings, value: unknown): string {
  if (key !== "startTimeMs") return JSON.stringify(value);
  return Number(value) >= 0 ? new Date(Number(value)).toISOString() : "none";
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
