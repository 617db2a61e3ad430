// Describes configurations for DescribeConfigs and CreateTopics: each key with its value, the
// value's source, and the values that it overrides. Request handlers select the keys and make the
// answer.

import { COPY_SOURCE_KEY, copySourceOf } from "../copies.ts";
import { isHiddenKey } from "../extensions/keys.ts";
import { listState, type ListingSources } from "../extensions/listing.ts";
import { ROLE_KEYS, roleValue } from "../extensions/topic_role.ts";
import type { ClusterImage } from "../image.ts";
import { defaultReplicationFactor } from "../redundancy.ts";
import {
  BROKER_CONFIGS,
  brokerDefinition,
  CLIENT_METRICS_CONFIGS,
  clientMetricsDefinition,
  GROUP_CONFIGS,
  groupDefinition,
  TOPIC_CONFIGS,
  topicDefinition,
} from "./catalogue.ts";
import type { ConfigDefinition, ConfigType } from "./definition.ts";
import { parseConfig, textOf } from "./parse.ts";
import { mayBeSecretName } from "./redaction/stray_lines.ts";
import type { Effective, Entry, ResolvedConfig } from "./resolved_config.ts";

/** The sources of values, with their numbers in DescribeConfigs (from version 1 on). */
export const CONFIG_SOURCES = {
  topic: 1,
  broker: 2,
  cluster: 3,
  static: 4,
  default: 5,
  brokerLogger: 6,
  clientMetrics: 7,
  group: 8,
} as const;

/** The types of keys, with their numbers in DescribeConfigs (from version 3 on). */
const TYPES: Readonly<Record<ConfigType, number>> = {
  boolean: 1,
  string: 2,
  int: 3,
  short: 4,
  long: 5,
  double: 6,
  list: 7,
  class: 8,
  password: 9,
};
const UNKNOWN_TYPE = 0;

/** One of the places that may set a value. */
export interface Synonym {
  readonly name: string;
  readonly value: string | null;
  /** A number of {@link CONFIG_SOURCES}. */
  readonly source: number;
}

/** The description of one key. A sensitive value is null. */
export interface DescribedConfig {
  readonly name: string;
  readonly value: string | null;
  readonly readOnly: boolean;
  readonly source: number;
  readonly sensitive: boolean;
  /** All places that set the value, in order of precedence. */
  readonly synonyms: readonly Synonym[];
  readonly type: number;
  readonly documentation: string | null;
}

/** All keys of a broker, sorted by name, with unknown ones unless their names may be secrets. */
export function describeBroker(config: ResolvedConfig, image?: ClusterImage): DescribedConfig[] {
  const shown = [...config.settings].filter(([name, { text }]) => !mayBeSecretName(name, text));
  const set = [new Map(shown), config.dynamic.cluster, config.dynamic.broker];
  const listed = Object.values(BROKER_CONFIGS).filter(({ internal }) => !internal)
    .map(({ name }) => name);
  const names = new Set<string>([...listed, ...set.flatMap((values) => [...values.keys()])]);
  const visible = [...names].filter((name) => !isHiddenKey(name));
  return visible.sort().map((name) => {
    const described = describeBrokerKey(name, config);
    if (name !== "default.replication.factor" || !image || config.isSet(name)) return described;
    const value = `${defaultReplicationFactor(image, config)}`;
    return { ...described, value, synonyms: described.synonyms.map((one) => ({ ...one, value })) };
  });
}

/** The keys that are set for all brokers, which clients ask for with an empty broker id. */
export function describeCluster(config: ResolvedConfig): DescribedConfig[] {
  const visible = [...config.dynamic.cluster].filter(([name]) => !isHiddenKey(name));
  return visible.sort(byName).map(([name, text]) => {
    const definition = brokerDefinition(name);
    const value = definition && !definition.sensitive ? text : null;
    const source = CONFIG_SOURCES.cluster;
    return { ...head(name, definition), value, source, synonyms: [{ name, value, source }] };
  });
}

/** The keys of a topic, sorted by name. `overrides`: the values that are set for the topic. */
export function describeTopic(
  overrides: ReadonlyMap<string, string>,
  config: ResolvedConfig,
  isWanted: (name: string) => boolean = () => true,
): DescribedConfig[] {
  return listed(Object.values(TOPIC_CONFIGS), overrides).filter(isWanted).map((name) => {
    const own = ownEntry(topicDefinition(name), overrides, "topic");
    return describeChild(name, topicDefinition(name), { own, config });
  });
}

/** Only requests that name this key get it, so that tools do not copy it to other topics. */
export function describeCopySource(
  overrides: ReadonlyMap<string, string>,
  keys: readonly string[] | null,
): DescribedConfig[] {
  const value = copySourceOf(overrides);
  if (value === undefined || !keys?.includes(COPY_SOURCE_KEY)) return [];
  const key = { name: COPY_SOURCE_KEY, type: TYPES.string, readOnly: true, sensitive: false };
  return [{ ...key, value, source: CONFIG_SOURCES.topic, synonyms: [], documentation: null }];
}

/** Only requests that name these keys get them: see extensions/topic_role.ts. */
export function describeRole(
  image: ClusterImage,
  topic: string,
  keys: readonly string[] | null,
): DescribedConfig[] {
  const traits = { type: TYPES.string, readOnly: true, sensitive: false, documentation: null };
  const source = CONFIG_SOURCES.topic;
  const names = Object.values(ROLE_KEYS).filter((name) => keys?.includes(name));
  return names.map((name) => {
    return { ...traits, name, value: roleValue(image, topic, name), source, synonyms: [] };
  });
}

/** Only requests that name a listing key get its entries: see extensions/listing.ts. */
export function describeExtensionState(
  image: ClusterImage,
  keys: readonly string[] | null,
  sources: ListingSources,
): DescribedConfig[] {
  const traits = { type: TYPES.string, readOnly: true, sensitive: false, documentation: null };
  const source = CONFIG_SOURCES.cluster;
  const entries = listState(image, keys, sources);
  return entries.map((entry) => ({ ...entry, ...traits, source, synonyms: [] }));
}

/** All keys of a group, sorted by name. `overrides`: the values that are set for the group. */
export function describeGroup(
  overrides: ReadonlyMap<string, string>,
  config: ResolvedConfig,
): DescribedConfig[] {
  return listed(Object.values(GROUP_CONFIGS), overrides).map((name) => {
    const definition = groupDefinition(name);
    const own = ownEntry(definition, overrides, "group");
    const described = describeChild(name, definition, { own, config });
    const value = definition ? textOf(definition.type, definition.default) : null;
    if (value === null || definition?.broker !== undefined) return described;
    // Without a broker's key behind it, Kafka shows the group's own default in the chain.
    const last = { name, value, source: CONFIG_SOURCES.default };
    return { ...described, synonyms: [...described.synonyms, last] };
  });
}

/** All keys of a subscription of client metrics, sorted by name. They take no broker's default. */
export function describeClientMetrics(overrides: ReadonlyMap<string, string>): DescribedConfig[] {
  return listed(Object.values(CLIENT_METRICS_CONFIGS), overrides).map((name) => {
    const definition = clientMetricsDefinition(name);
    const own = ownEntry(definition, overrides, "clientMetrics");
    return {
      ...head(name, definition),
      readOnly: false,
      value: own?.value ?? (definition ? textOf(definition.type, definition.default) : null),
      source: own?.source ?? CONFIG_SOURCES.default,
      synonyms: own ? [own] : [],
    };
  });
}

/**
 * The keys of a new topic for the answer to CreateTopics (KIP-525): without synonyms, and with the
 * text that the request has set.
 */
export function describeNewTopic(
  overrides: ReadonlyMap<string, string>,
  config: ResolvedConfig,
): DescribedConfig[] {
  return describeTopic(overrides, config).map((described) => ({
    ...described,
    value: overrides.get(described.name) ?? described.value,
    synonyms: [],
  }));
}

function describeBrokerKey(name: string, config: ResolvedConfig): DescribedConfig {
  const definition = brokerDefinition(name);
  const entries = config.entries(name);
  // As in Kafka, a key does not list substitutes that override it.
  const own = entries.slice(indexOr(entries.findIndex((entry) => entry.name === name), entries));
  const hidden = definition?.sensitive ?? true;
  return {
    ...head(name, definition),
    readOnly: definition?.name !== name || definition.scope === "read-only",
    value: hidden ? null : config.read(name).text,
    source: CONFIG_SOURCES[own[0]?.source ?? "default"],
    synonyms: own.map((entry) => synonym(entry, hidden)),
  };
}

interface Parent {
  /** The value that is set for the topic or group itself. */
  readonly own: Synonym | undefined;
  readonly config: ResolvedConfig;
}

/** Describes a key of a topic or group, whose default is the value of a broker's key. */
function describeChild(
  name: string,
  definition: ConfigDefinition | undefined,
  { own, config }: Parent,
): DescribedConfig {
  const broker = definition?.broker;
  const inherited = broker === undefined ? undefined : config.effective(broker);
  const fallback = definition ? textOf(definition.type, definition.default) : null;
  const chain = broker === undefined ? [] : inheritedChain(broker, inherited, config);
  return {
    ...head(name, definition),
    readOnly: false,
    value: own ? own.value : inherited?.text ?? fallback,
    source: own?.source ?? CONFIG_SOURCES[inherited?.source ?? "default"],
    synonyms: own ? [own, ...chain] : chain,
  };
}

/**
 * Kafka leaves out the broker's keys if a substitute has the value, as hours for ms. We do so for
 * defaults only, since a value that was set is worth showing.
 */
function inheritedChain(
  broker: string,
  inherited: Effective | undefined,
  config: ResolvedConfig,
): Synonym[] {
  const entries = config.entries(broker);
  const first = entries[0];
  if (first?.name !== broker && inherited?.source === "default") return [];
  return entries.map((entry) => synonym(entry, false));
}

function head(
  name: string,
  definition: ConfigDefinition | undefined,
): Pick<DescribedConfig, "name" | "readOnly" | "sensitive" | "type" | "documentation"> {
  return {
    name,
    readOnly: definition === undefined || definition.scope === "read-only",
    sensitive: definition?.sensitive ?? true,
    type: definition ? TYPES[definition.type] : UNKNOWN_TYPE,
    documentation: definition?.documentation ?? null,
  };
}

function synonym({ name, text, source }: Entry, hidden: boolean): Synonym {
  return { name, value: hidden ? null : text, source: CONFIG_SOURCES[source] };
}

/** The value that is set for a resource. An invalid one in the metadata log counts as not set. */
function ownEntry(
  definition: ConfigDefinition | undefined,
  overrides: ReadonlyMap<string, string>,
  source: "topic" | "group" | "clientMetrics",
): Synonym | undefined {
  const text = definition && overrides.get(definition.name);
  if (definition === undefined || text === undefined) return undefined;
  const parsed = parseConfig(definition, text);
  if (!parsed.ok) return undefined;
  return { name: definition.name, value: parsed.text, source: CONFIG_SOURCES[source] };
}

function listed(
  definitions: readonly ConfigDefinition[],
  overrides: ReadonlyMap<string, string>,
): string[] {
  return definitions.filter(({ name, internal }) => !internal || overrides.has(name))
    .map(({ name }) => name).sort();
}

function indexOr(index: number, entries: readonly unknown[]): number {
  return index < 0 ? entries.length : index;
}

function byName([a]: readonly [string, string], [b]: readonly [string, string]): number {
  return a < b ? -1 : 1;
}
