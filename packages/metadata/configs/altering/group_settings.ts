// Which settings a group may be given: within the bounds of its broker.

import { Refusal } from "@odradek/protocol/refusal";
import { problemOfTopicName } from "../../topic_names.ts";
import {
  GROUP_CONFIGS,
  type GroupConfigName,
  groupDefinition,
  topicDefinition,
} from "../catalogue.ts";
import { nearest } from "../nearest.ts";
import { parseConfig, textOf } from "../parse.ts";
import type { ResolvedConfig } from "../resolved_config.ts";

/** A key of groups, and those of brokers that bound it. */
interface Bounds {
  readonly name: GroupConfigName;
  readonly min?: string;
  readonly max?: string;
}

const KINDS = ["consumer", "share", "streams"] as const;

const BOUNDS: readonly Bounds[] = [
  ...KINDS.flatMap((kind) => [
    bounds(kind, "session.timeout.ms"),
    bounds(kind, "heartbeat.interval.ms"),
    bounds(kind, "assignment.interval.ms"),
  ]),
  bounds("share", "record.lock.duration.ms"),
  bounds("share", "delivery.count.limit"),
  bounds("share", "partition.max.record.locks"),
  { name: "streams.num.standby.replicas", max: "group.streams.max.standby.replicas" },
  { name: "streams.num.warmup.replicas", max: "group.streams.max.warmup.replicas" },
  { name: "streams.task.offset.interval.ms", min: "group.streams.min.task.offset.interval.ms" },
];

/** The keys of brokers that bound what a group may be set to. */
export function boundsOfGroups(): string[] {
  return BOUNDS.flatMap(({ min, max }) => [min, max]).filter((name) => name !== undefined);
}

/** Refuses with INVALID_CONFIG: unknown keys, values that cannot be read, what is out of bounds. */
export function checkGroupSettings(
  settings: ReadonlyMap<string, string>,
  config: ResolvedConfig,
): void {
  for (const [name, text] of settings) checkValue(name, text);
  for (const { name, min, max } of BOUNDS) {
    const text = settings.get(name);
    if (text === undefined) continue;
    const value = Number(text);
    const limit = (key: string): number => Number(config.read(key).value);
    const outOfRange = (relation: string, key: string): Refusal =>
      invalid(`${name} must be ${relation} or equal to ${key} (${limit(key)}), but is ${value}`);
    if (min !== undefined && value < limit(min)) throw outOfRange("greater than", min);
    if (max !== undefined && value > limit(max)) throw outOfRange("less than", max);
  }
  for (const kind of KINDS) checkBeats(kind, settings, config);
  checkStreamsSettings(settings);
  checkDeadLetterTopic(settings.get("errors.deadletterqueue.topic.name")?.trim() ?? "");
}

/** The prefix is a dynamic config of each broker, so only brokers check it. */
function checkDeadLetterTopic(name: string): void {
  if (name === "") return;
  const problem = name.startsWith("__")
    ? "names that start with two underscores are reserved for internal topics"
    : problemOfTopicName(name);
  if (problem === undefined) return;
  throw invalid(`Invalid errors.deadletterqueue.topic.name "${name}": ${problem}`);
}

function checkStreamsSettings(settings: ReadonlyMap<string, string>): void {
  const assignor = settings.get("streams.assignor.name")?.trim() ?? "sticky";
  if (assignor !== "sticky") {
    throw invalid(`Invalid streams.assignor.name "${assignor}": expected sticky`);
  }
  const tags = settings.get("streams.rack.aware.assignment.tags")?.split(",") ?? [];
  if (tags.length > 1 && tags.some((tag) => tag.trim() === "")) {
    throw invalid(`streams.rack.aware.assignment.tags has an empty tag: ${tags.join()}`);
  }
  if (new Set(tags.map((tag) => tag.trim())).size < tags.length) {
    throw invalid(`streams.rack.aware.assignment.tags lists a tag twice: ${tags.join()}`);
  }
}

function checkValue(name: string, text: string): void {
  const definition = groupDefinition(name);
  if (definition === undefined) throw invalid(`Unknown group config name: ${name}${hint(name)}`);
  const parsed = parseConfig(definition, text);
  if (!parsed.ok) throw invalid(parsed.problem);
}

/** The remedy for an unknown name, which is appended to Kafka's message. */
function hint(unknown: string): string {
  if (topicDefinition(unknown) !== undefined) return ". Set it on a topic";
  const names = Object.keys(GROUP_CONFIGS);
  const prefixed = names.filter((name) => name.endsWith(`.${unknown}`)).sort();
  const meant = prefixed.length > 0 ? prefixed.join(" or ") : nearest(unknown, names);
  return meant === undefined ? "" : `. Did you mean ${meant}?`;
}

/** A session without a heartbeat in it would end at once. */
function checkBeats(
  kind: (typeof KINDS)[number],
  settings: ReadonlyMap<string, string>,
  config: ResolvedConfig,
): void {
  const session = `${kind}.session.timeout.ms` as const;
  const heartbeat = `${kind}.heartbeat.interval.ms` as const;
  if (!settings.has(session) && !settings.has(heartbeat)) return;
  const valueFor = (name: GroupConfigName) =>
    Number(settings.get(name) ?? inheritedOfGroup(name, config));
  if (valueFor(session) > valueFor(heartbeat)) return;
  throw invalid(`${session} must be greater than ${heartbeat}`);
}

/** What counts for a key while the group sets nothing. */
export function inheritedOfGroup(name: string, config: ResolvedConfig): string | null {
  const definition = groupDefinition(name);
  if (definition === undefined) return null;
  const broker = definition.broker && config.effective(definition.broker).text;
  return broker ?? textOf(definition.type, definition.default);
}

/** A numeric config that a group may override within the broker's range. */
export interface OverridableSetting {
  readonly name: GroupConfigName;
  /** The value for groups that do not override it. */
  readonly inherited: number;
  readonly min: number;
  readonly max: number;
}

export function overridableSetting(
  name: GroupConfigName,
  config: ResolvedConfig,
): OverridableSetting {
  const { min, max } = BOUNDS.find((one) => one.name === name) ?? {};
  return {
    name,
    inherited: Number(inheritedOfGroup(name, config)),
    min: min === undefined ? -Infinity : Number(config.read(min).value),
    max: max === undefined ? Infinity : Number(config.read(max).value),
  };
}

function bounds(kind: (typeof KINDS)[number], key: string): Bounds {
  const [min, max] = [`group.${kind}.min.${key}`, `group.${kind}.max.${key}`];
  return { name: `${kind}.${key}` as GroupConfigName, min, max };
}

function invalid(message: string): Refusal {
  return new Refusal("INVALID_CONFIG", message);
}
