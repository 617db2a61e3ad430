// Assesses what a link will do to existing mirrors and ACLs once it runs with given settings.

import type { Cluster } from "@odradek/client";
import { type AclContent, isDeny, prefixOf } from "@odradek/metadata/access/acl_patterns";
import { ACL_OPERATIONS, ACL_RESOURCE_TYPES, aclCodeName } from "@odradek/protocol/acls";
import type { AclPlan } from "@odradek/protocol/messages/odradek/mirror_sync";
import type {
  CheckMirror,
  LinkSettings,
  LinkStatus,
  MirrorPartitionStatus,
  MirrorResult,
  SourceTopic,
} from "@odradek/protocol/messages/odradek/mirrors";
import { assessChange } from "../assessment/assess.ts";
import type { Consequence } from "../assessment/change.ts";
import { RETENTION_KEYS } from "../assessment/effective_configs.ts";
import { type RecordExposure, noAuthorizer, openWithoutAcls } from "../assessment/exposure.ts";
import { counted, placeName } from "../texts.ts";

export interface RunningChange {
  /** The link as it is, with the mirrors that the change reaches. */
  readonly before: Pick<LinkStatus, "settings" | "partitions">;
  readonly settings: LinkSettings;
  /** The result of a check with `settings`. */
  readonly check: Pick<MirrorResult<typeof CheckMirror>, "topics" | "mirrors">;
  /** Whether the change ends a pause or halt, during which the source may have changed. */
  readonly resumes?: boolean;
}

type MirrorPreview = NonNullable<RunningChange["check"]["mirrors"]>[number];

/** A plan has one step for each, and its JSON has every ACL. */
const PRINCIPALS_SHOWN = 20;

/** A mirror may have the only copy of its records, so every deletion needs the flag. */
export async function assessMirrors(
  cluster: Cluster,
  change: RunningChange,
): Promise<Consequence[]> {
  const { before, settings, resumes = false } = change;
  const mirrors = previewsOf(change);
  if (mirrors.size === 0) return [];
  const partitions = before.partitions.filter(({ topic }) => mirrors.has(topic));
  const alterConfig = [...mirrors.values()]
    .filter(({ configs }) => configs.length > 0)
    .map(({ name, configs }) => ({ type: "topic", name, set: retentionOf(configs) }) as const);
  const startsFollowing = settings.followsLogStart && (resumes || !before.settings.followsLogStart);
  const starts = (startsFollowing ? partitions : []).map((one) => {
    const reported = one.state === "mirroring" ? one.sourceStartOffset : -1;
    const offset = mirrors.get(one.topic)?.startOffsets[one.partition] ?? reported;
    return { ...one, offset: one.highWatermark < 0 ? -1 : offset };
  });
  const deleteRecords = starts
    .filter((one) => one.offset > one.startOffset)
    .map((one) => ({ ...one, offset: Math.min(one.offset, one.highWatermark) }));
  const found = await assessChange(cluster, { alterConfig, deleteRecords }, { isPreview: true });
  const [old, next] = [before.settings, settings].map((one) => retentionOf(one.topicConfigs));
  const isDirect =
    resumes || startsFollowing || RETENTION_KEYS.some((key) => old?.[key] !== next?.[key]);
  const risks = [...found.unknown.map(({ message }) => message), ...logStartRisks(starts)];
  const unread = partitions
    .filter((one) => one.highWatermark < 0 || one.startOffset < one.highWatermark)
    .flatMap(({ topic }) => (mirrors.get(topic)?.configs.length === 0 ? topic : []));
  if (unread.length > 0) {
    const names = counted("topic", [...new Set(unread)]);
    risks.push(
      `Cannot read the source's retention of ${names}, which may delete records here: ` +
        "odradek mirror check names the cause",
    );
  }
  return [
    ...found.consequences.map((one) => ({ ...one, needsOverride: one.kind === "data-loss" })),
    ...risks.map((message) => ({ kind: "data-loss", needsOverride: isDirect, message }) as const),
  ];
}

/** By topic. If the source is unreachable, each mirror has a preview without configs. */
function previewsOf({ before, check }: RunningChange): Map<string, MirrorPreview> {
  const mirrored = new Set(before.partitions.map(({ topic }) => topic));
  const all: readonly MirrorPreview[] =
    check.mirrors ?? [...mirrored].map((name) => ({ name, configs: [], startOffsets: [] }));
  return new Map(all.filter(({ name }) => mirrored.has(name)).map((one) => [one.name, one]));
}

/** `offset` is the source's log start; -1 if unknown. */
function logStartRisks(starts: readonly (MirrorPartitionStatus & { offset: number })[]): string[] {
  const named = (some: typeof starts): string => counted("partition", some.map(placeName));
  const unknown = starts.filter(({ offset }) => offset < 0);
  const skipping = starts.filter((one) => one.offset > one.highWatermark);
  const count = skipping.reduce((sum, one) => sum + one.offset - one.highWatermark, 0);
  const risks = [
    unknown.length > 0 &&
      `--follow-log-start deletes what the source has deleted meanwhile in ${named(unknown)}`,
    count > 0 &&
      `--follow-log-start skips ${count} offsets of ${named(skipping)} that were never copied`,
  ];
  return risks.filter((risk) => risk !== false);
}

function retentionOf(configs: SourceTopic["configs"]): Record<string, string> {
  const own = configs.filter(({ name }) => RETENTION_KEYS.includes(name));
  return Object.fromEntries(own.map(({ name, value }) => [name, value]));
}

/** Brokers can differ in their settings, and each serves the mirrors that it leads. */
export function exposuresOf(
  checks: readonly Pick<MirrorResult<typeof CheckMirror>, "exposure">[],
): RecordExposure[] {
  const found = checks.flatMap(({ exposure }) => exposure ?? []);
  if (found.some(({ hasAuthorizer }) => !hasAuthorizer)) return [noAuthorizer("source")];
  const topicsOf = (field: "openTopics" | "undeniedTopics"): string[] =>
    [...new Set(found.flatMap((one) => one[field]))].sort();
  const [open, undenied] = [topicsOf("openTopics"), topicsOf("undeniedTopics")];
  const risks = [
    open.length > 0 && openWithoutAcls(counted("topic", open)),
    undenied.length > 0 &&
      `The source denies Read on ${counted("topic", undenied)} to a principal that has it here`,
  ];
  const remedy = "Copy the source's ACLs with --acls, first create them here";
  return risks.filter((risk) => risk !== false).map((risk) => ({ risk, remedy }));
}

export function aclSteps({ added, removed }: AclPlan): string[] {
  const stepsOf = (verb: string, acls: readonly AclContent[]): string[] => {
    const byPrincipal = [...Map.groupBy(acls, ({ principal }) => principal)];
    const steps = byPrincipal.slice(0, PRINCIPALS_SHOWN).map(([principal, own]) => {
      return `${verb} for ${principal}: ${counted("ACL", own.map(aclSummary))}`;
    });
    const rest = byPrincipal.slice(PRINCIPALS_SHOWN).flatMap(([, own]) => own).length;
    return rest === 0 ? steps : [...steps, `${verb} ${rest} more ACLs, which --json lists`];
  };
  return [...stepsOf("Create", added), ...stepsOf("Delete", removed)];
}

export function aclWarnings({ narrowed, abandoned }: AclPlan): string[] {
  const named = (acls: readonly AclContent[]): string =>
    counted(
      "ACL",
      acls.map((acl) => `${acl.principal} ${aclSummary(acl)}`),
    );
  const texts = [
    narrowed.length > 0 &&
      `Literal ACLs replace ${named(narrowed)}, whose patterns match more than the link selects. ` +
        "Create the patterns here if applications will need them for new names",
    abandoned.length > 0 &&
      `The link keeps ${named(abandoned)} of promoted or unselected resources, of which only the ` +
        "unselected ones follow the source's revocations",
  ];
  return texts.filter((text) => text !== false);
}

/** Such as `allow READ on topic orders*`. */
function aclSummary(acl: AclContent): string {
  const type = aclCodeName(ACL_RESOURCE_TYPES, acl.resourceType).toLowerCase();
  const name = prefixOf(acl) ? `${acl.resourceName}*` : acl.resourceName;
  const operation = aclCodeName(ACL_OPERATIONS, acl.operation);
  return `${isDeny(acl) ? "deny" : "allow"} ${operation} on ${type} ${name}`;
}
