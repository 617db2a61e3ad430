// Configurations as brokers describe them: each key with its value and the value's source.

import { DescribeConfigs } from "@odradek/protocol/messages/describe_configs";
import type { Response } from "@odradek/protocol/schema/mod";
import type { Connections, Target } from "../cluster/connections.ts";
import type { DraftFor } from "../cluster/link.ts";
import { checkOptions, type OptionNames } from "../options/check_options.ts";
import { BrokerRefused, refusalOf } from "../refused.ts";
import { isNotYetDone, type Outcome, settle } from "./outcome.ts";

/** The types of resources that have a configuration, with their numbers in the protocol. */
export const RESOURCE_TYPES = {
  topic: 2,
  broker: 4,
  "broker-logger": 8,
  "client-metrics": 16,
  group: 32,
} as const;

export interface ConfigResource {
  readonly type: keyof typeof RESOURCE_TYPES;
  /** For a broker, its id; the empty string means the cluster-wide default. */
  readonly name: string;
}

export interface ConfigEntry {
  readonly name: string;
  /** Null if the value is sensitive or not set. */
  readonly value: string | null;
  readonly isReadOnly: boolean;
  readonly isSensitive: boolean;
  /** Whether the value is the key's built-in default. */
  readonly isDefault: boolean;
  /** Kafka's config source: 1 topic, 2 broker, 3 cluster default, 4 static broker, 5 default. */
  readonly source: number;
  /** Every source of the value, in order of precedence. */
  readonly synonyms: readonly ConfigSynonym[];
  /** The key's description, if `withDocumentation` is set and the broker has one. */
  readonly documentation?: string;
}

export interface DescribeConfigsOptions {
  /** The keys to describe. Default: all. */
  readonly keys?: readonly string[];
  /** Includes the description of each key. Default: false. */
  readonly withDocumentation?: boolean;
}

const DESCRIBE_CONFIGS_NAMES: OptionNames<DescribeConfigsOptions> = {
  of: "describeConfigs()",
  known: { keys: true, withDocumentation: true },
  foreign: { configNames: "keys", includeDocumentation: "withDocumentation" },
};

export interface ConfigSynonym {
  readonly name: string;
  readonly value: string | null;
  /** Kafka's config source; see `ConfigEntry.source`. */
  readonly source: number;
}

const DEFAULT_SOURCE = 5;
/** The first version of the request with documentation. */
const DOCUMENTATION_SINCE = 3;
/** Brokers limit the keys of a request and the size of its results. */
const RESOURCES_PER_REQUEST = 1000;

export function describeConfigs(
  cluster: Connections,
  resources: readonly ConfigResource[],
  options: DescribeConfigsOptions = {},
): Promise<Map<ConfigResource, Outcome<ConfigEntry[]>>> {
  checkOptions(options, DESCRIBE_CONFIGS_NAMES);
  const ask = async (items: readonly ConfigResource[]) => {
    const outcomes = new Map<ConfigResource, Outcome<ConfigEntry[]>>();
    for (const [target, all] of Map.groupBy(items, targetKey)) {
      for (let at = 0; at < all.length; at += RESOURCES_PER_REQUEST) {
        const some = all.slice(at, at + RESOURCES_PER_REQUEST);
        const draft = draftOf(some, options);
        const response = await cluster.ask(targetOf(cluster, target), DescribeConfigs, draft);
        for (const item of some) outcomes.set(item, outcomeOf(response, item));
      }
    }
    return outcomes;
  };
  return settle(cluster, { items: resources, ask, passes: isNotYetDone });
}

/** The id of the broker that must be asked; empty: all brokers know the answer. */
export function targetKey({ type, name }: ConfigResource): string {
  return (type === "broker" || type === "broker-logger") && name !== "" ? name : "";
}

/** The node to ask. Among controllers, the active one answers for brokers, too. */
export function targetOf({ settings }: Pick<Connections, "settings">, key: string): Target {
  return key === "" || settings.ofControllers ? "any" : { node: Number(key) };
}

function draftOf(
  items: readonly ConfigResource[],
  { keys, withDocumentation = false }: DescribeConfigsOptions,
): DraftFor<typeof DescribeConfigs> {
  const resources = items.map(({ type, name }) => ({
    resourceType: RESOURCE_TYPES[type],
    resourceName: name,
    configurationKeys: keys ?? null,
  }));
  return (version) => ({
    resources,
    includeSynonyms: true,
    ...(version < DOCUMENTATION_SINCE ? {} : { includeDocumentation: withDocumentation }),
  });
}

function outcomeOf(
  { results }: Response<typeof DescribeConfigs>,
  { type, name }: ConfigResource,
): Outcome<ConfigEntry[]> {
  const told = results.find(({ resourceType, resourceName }) =>
    resourceType === RESOURCE_TYPES[type] && resourceName === name
  );
  if (told === undefined) return new BrokerRefused("RESOURCE_NOT_FOUND");
  return refusalOf(told.errorCode, told.errorMessage) ?? told.configs.map((config) => ({
    name: config.name,
    value: config.value,
    isReadOnly: config.readOnly,
    isSensitive: config.isSensitive,
    isDefault: config.configSource === DEFAULT_SOURCE,
    source: config.configSource,
    synonyms: config.synonyms,
    ...(config.documentation ? { documentation: config.documentation } : {}),
  }));
}
