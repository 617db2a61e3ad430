// Describes and replaces configurations. Each broker answers for its own, any for the others.

import { type Cluster, type Target, throwIfRefused } from "@odradek/client/internal";
import { AlterConfigs } from "@odradek/protocol/messages/alter_configs";
import { DescribeConfigs } from "@odradek/protocol/messages/describe_configs";
import type { ConfigEntries, DescribeConfigResponse } from "../types/admin/configs.ts";
import { ConfigResourceTypes, ConfigSource } from "../types/enums.ts";
import { type AdminCalls, type AdminOptions, controllerOf, isPassing } from "./admin_calls.ts";
import { check, checkNumbers } from "./checks.ts";

interface ConfigResource {
  readonly type: ConfigResourceTypes;
  readonly name: string;
}

export async function describeConfigs(
  calls: AdminCalls,
  { resources, includeSynonyms = false }: AdminOptions<"describeConfigs">,
): Promise<DescribeConfigResponse> {
  checkResources(resources);
  const isList = (names: unknown) => names === undefined || names === null || Array.isArray(names);
  const wrong = resources.find(({ configNames }) => !isList(configNames));
  const what = `Invalid resource configNames ${wrong?.configNames}`;
  check(wrong === undefined, `${what}: ${JSON.stringify(wrong)}`);
  const ask = async (cluster: Cluster, target: Target, some: typeof resources) => {
    const { results } = await cluster.ask(target, DescribeConfigs, {
      resources: some.map(({ type, name, configNames }) => ({
        resourceType: type,
        resourceName: name,
        configurationKeys: configNames?.length ? configNames : null,
      })),
      includeSynonyms,
    });
    return results.map(({ configs, ...resource }) => {
      const { errorCode, errorMessage, resourceType, resourceName } = resource;
      throwIfRefused(errorCode);
      const configEntries = configs.map(configEntry);
      const about = { errorCode, errorMessage: errorMessage ?? "", resourceType, resourceName };
      return { ...about, configEntries };
    });
  };
  const described = await calls.call(
    "describe configs",
    (cluster) => askOwners(cluster, resources, ask),
    isPassing,
  );
  return { resources: described, throttleTime: 0 };
}

interface ToldConfig {
  readonly name: string;
  readonly value: string | null;
  readonly readOnly: boolean;
  readonly configSource: number;
  readonly isSensitive: boolean;
  readonly synonyms: readonly {
    readonly name: string;
    readonly value: string | null;
    readonly source: number;
  }[];
}

function configEntry(told: ToldConfig): ConfigEntries {
  const { name, value, readOnly, configSource, isSensitive, synonyms } = told;
  return {
    configName: name,
    // The types of kafkajs promise a text.
    configValue: value as string,
    readOnly,
    isDefault: configSource === ConfigSource.DEFAULT_CONFIG,
    configSource,
    isSensitive,
    configSynonyms: synonyms.map((one) => ({
      configName: one.name,
      configValue: one.value as string,
      configSource: one.source,
    })),
  };
}

export async function alterConfigs(
  calls: AdminCalls,
  { resources, validateOnly = false }: AdminOptions<"alterConfigs">,
): Promise<{ resources: object[] }> {
  checkResources(resources);
  const noList = resources.find(({ configEntries }) => !Array.isArray(configEntries));
  const what = `Invalid resource configEntries ${noList?.configEntries}`;
  check(noList === undefined, `${what}: ${JSON.stringify(noList)}`);
  const wrong = resources.find(({ configEntries }) =>
    configEntries.some(({ name, value }) => typeof name !== "string" || typeof value !== "string"),
  );
  check(wrong === undefined, `Invalid resource config value: ${JSON.stringify(wrong)}`);
  const ask = async (cluster: Cluster, target: Target, some: typeof resources) => {
    const { responses } = await cluster.ask(target, AlterConfigs, {
      resources: some.map(({ type, name, configEntries }) => ({
        resourceType: type,
        resourceName: name,
        configs: configEntries.map((entry) => ({ name: entry.name, value: entry.value })),
      })),
      validateOnly,
    });
    for (const { errorCode } of responses) throwIfRefused(errorCode);
    return responses.map(({ errorCode, errorMessage, resourceType, resourceName }) => ({
      errorCode,
      errorMessage,
      resourceType,
      resourceName,
    }));
  };
  const altered = await calls.call("alter configs", (cluster) =>
    askOwners(cluster, resources, ask),
  );
  return { resources: altered };
}

function checkResources(resources: readonly ConfigResource[]): void {
  check(Array.isArray(resources), `Invalid resources array ${resources}`);
  check(resources.length > 0, "Resources array cannot be empty");
  checkNumbers(resources, "type", { known: ConfigResourceTypes, what: "resource type" });
  const wrong = resources.find(({ name }) => typeof name !== "string" || name === "");
  check(wrong === undefined, `Invalid resource name ${wrong?.name}: ${JSON.stringify(wrong)}`);
}

/** Asks each broker for what concerns it alone, and the controller for the rest. */
async function askOwners<Resource extends ConfigResource, Told>(
  cluster: Cluster,
  resources: readonly Resource[],
  ask: (cluster: Cluster, target: Target, resources: Resource[]) => Promise<Told[]>,
): Promise<Told[]> {
  const { BROKER, BROKER_LOGGER } = ConfigResourceTypes;
  const ownerOf = ({ type, name }: Resource) =>
    type === BROKER || type === BROKER_LOGGER ? Number(name) : undefined;
  const byOwner = Map.groupBy(resources, ownerOf);
  const asked = [...byOwner].map(async ([node, some]) =>
    ask(cluster, node === undefined ? await controllerOf(cluster) : { node }, some),
  );
  return (await Promise.all(asked)).flat();
}
