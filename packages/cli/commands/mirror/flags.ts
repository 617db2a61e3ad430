// The flags that the subcommands of odradek mirror share.

import { withLiteralNames } from "@odradek/base/patterns/literal_names";
import type { OverrideOptions } from "@odradek/operations/assessment/change";
import type { AccessOverride } from "@odradek/operations/assessment/exposure";
import type { LinkChange } from "@odradek/operations/mirroring/links";
import type { OperationContext } from "@odradek/operations/operation";
import { type Command, InvalidArgumentError } from "commander";
import { ALLOW_ACCESS } from "../../flags/access.ts";
import { connection } from "../../flags/connection.ts";
import { byteCount, gatherConfig } from "../../flags/units.ts";
import { gather, integer } from "../../flags/values.ts";
import { OperationDisplay } from "../../operations/operation_display.ts";
import type { OperationFlags } from "../../operations/run_operation.ts";
import type { Terminal } from "../../terminal.ts";

export interface LinkFlags extends OperationFlags, OverrideOptions {
  readonly link: string;
}

export interface TopicFlags extends LinkFlags {
  readonly topic?: readonly string[];
}

export interface SettingFlags extends LinkFlags, AccessOverride {
  readonly topics?: string;
  readonly excludeTopics?: string;
  readonly groups?: string;
  readonly excludeGroups?: string;
  readonly startTime?: number;
  readonly acls?: boolean;
  readonly quotas?: boolean;
  readonly followLogStart?: boolean;
  readonly throttle?: number;
  readonly replicationFactor?: number;
  readonly topicConfig?: ReadonlyMap<string, string>;
  readonly deleteTopicConfig?: readonly string[];
}

const REPLICAS_MAX = 2 ** 15 - 1;

export function addSettingFlags(command: Command): Command {
  return command
    .option("--topics <regex>", "the topics to mirror (default: all)", single)
    .option("--exclude-topics <regex>", "the topics to leave out", single)
    .option("--groups <regex>", "the groups whose offsets are copied (default: all)", single)
    .option("--exclude-groups <regex>", "the groups to leave out", single)
    .option("--start-time <time>", "copy new mirrors from this ISO 8601 time, or none", startTime)
    .option("--acls", "copy the ACLs of the selected topics and groups")
    .option("--no-acls", "stop copying ACLs")
    .option("--quotas", "copy the quotas of users and client ids")
    .option("--no-quotas", "stop copying quotas")
    .option("--follow-log-start", "delete records when the source does")
    .option("--no-follow-log-start", "delete records only by retention")
    .option("--throttle <bytes>", "limit each broker's bytes per second; 0: no limit", byteCount)
    .option("--replication-factor <n>", "for new mirrors (default: the cluster's)", replicas)
    .option("--topic-config <key=value>", "override a config of the mirrors", gatherConfig)
    .option("--delete-topic-config <key>", "stop overriding a config", gather)
    .option(...ALLOW_DATA_LOSS)
    .option("--allow-lockout", "proceed although clients would lose access")
    .option(...ALLOW_ACCESS);
}

export const ALLOW_DATA_LOSS = [
  "--allow-data-loss",
  "proceed although records or group offsets would be lost",
] as const;

/** Parses a flag that looks repeatable, but is not. */
export function single(text: string, previous: string | undefined): string {
  if (previous === undefined) return text;
  throw new InvalidArgumentError("The flag may be given only once.");
}

function startTime(text: string): number {
  if (text === "none") return -1;
  const timeMs = /^\d{4}-\d\d-\d\d(T.+(Z|[+-]\d\d:\d\d))?$/.test(text) ? Date.parse(text) : -1;
  if (timeMs >= 0) return timeMs;
  throw new InvalidArgumentError("Expected none, or a time such as 2026-01-31T12:00:00Z.");
}

function replicas(text: string): number {
  const count = integer(text);
  if (count >= 1 && count <= REPLICAS_MAX) return count;
  throw new InvalidArgumentError(`Expected 1 to ${REPLICAS_MAX}.`);
}

/** The settings whose flags are given. */
export function settingsOf(flags: SettingFlags): LinkChange {
  const { topicConfig } = flags;
  const patternOf = (text: string | undefined) => text && withLiteralNames(text);
  const settings: { [Key in keyof LinkChange]?: LinkChange[Key] | undefined } = {
    topicPattern: patternOf(flags.topics),
    excludedTopicPattern: patternOf(flags.excludeTopics),
    groupPattern: patternOf(flags.groups),
    excludedGroupPattern: patternOf(flags.excludeGroups),
    startTimeMs: flags.startTime,
    allowDataLoss: flags.allowDataLoss,
    allowLockout: flags.allowLockout,
    allowAccess: flags.allowAccess,
    copiesAcls: flags.acls,
    copiesQuotas: flags.quotas,
    followsLogStart: flags.followLogStart,
    bytesPerSecond: flags.throttle,
    replicationFactor: flags.replicationFactor,
    deletedConfigs: flags.deleteTopicConfig,
    topicConfigs: topicConfig && [...topicConfig].map(([name, value]) => ({ name, value })),
  };
  return Object.fromEntries(Object.entries(settings).filter(([, value]) => value !== undefined));
}

/** Connects for a subcommand that has no plan, and so nothing to report when it is interrupted. */
export async function withContext<T>(
  flags: OperationFlags,
  terminal: Terminal,
  use: (context: OperationContext) => Promise<T>,
): Promise<T> {
  await using cluster = (await connection({ ...flags }, { terminal })).cluster;
  using display = new OperationDisplay(terminal, { isJson: flags.json === true });
  return await use({ cluster, signal: new AbortController().signal, report: display.report });
}
