// Lists and alters the configuration of a topic or a broker.

import { type Cluster, type ConfigEntry, type ConfigResource, unwrap } from "@odradek/client";
import { brokerDefinition } from "@odradek/metadata/configs/catalogue";
import { CONFIG_SOURCES } from "@odradek/metadata/configs/describe";
import { HIDDEN } from "@odradek/metadata/configs/parse";
import { mayBeSecretName } from "@odradek/metadata/configs/redaction/stray_lines";
import { shownConfigName, shownConfigValue } from "@odradek/metadata/configs/redaction/audit_view";
import { CLUSTER_WIDE_KEYS, OPERATION_KEYS } from "@odradek/metadata/guards/cluster_wide_keys";
import { MIN_ISR_KEY } from "@odradek/metadata/redundancy";
import { checkBrokerName } from "@odradek/operations/assessment/broker_name";
import { object } from "../input.ts";
import { PAGING, pageOf } from "../paging.ts";
import { type NeededAcl, route } from "../route.ts";
import {
  CONFIG_INPUT,
  CONFIG_RESOURCE,
  CONFIRMATION,
  checkChange,
  configChangeOf,
} from "./assessment.ts";

/** By Kafka's number of the source. */
const SOURCES = ["unknown", "topic", "broker", "cluster", "static", "default"];

function aclFor(
  operation: string,
  resource: { type: "topic" | "broker"; name: string },
): NeededAcl[] {
  return [resource.type === "topic" ? [operation, "topic", resource.name] : [operation, "cluster"]];
}

/** Brokers withhold sensitive values. Names are masked as in a report. */
function rowOf(entry: ConfigEntry, { type, name }: ConfigResource) {
  const { value, isSensitive, documentation = "" } = entry;
  const source = SOURCES[entry.source] ?? "unknown";
  const key = isSensitive && mayBeSecretName(entry.name, HIDDEN) ? HIDDEN : entry.name;
  const isOverride = source === (name === "" ? "cluster" : type);
  // Eligible leader replicas need one minimum for all brokers, which must stay set.
  const isMinIsr = type === "broker" && key === MIN_ISR_KEY;
  const isReadOnly = entry.isReadOnly || OPERATION_KEYS.includes(key);
  return {
    ...{ key, value, source, isOverride, isSensitive, isReadOnly, documentation },
    isClusterWide: isMinIsr || CLUSTER_WIDE_KEYS.includes(key),
    canReset: isOverride && !(name === "" && (isMinIsr || isReadOnly)),
    // Overrides come first, and defaults last.
    rank: isOverride ? 0 : source === "default" ? 2 : 1,
  };
}

async function describe(
  cluster: Cluster,
  resource: ConfigResource,
): Promise<readonly ConfigEntry[]> {
  const described = await cluster.admin.describeConfigs([resource], { withDocumentation: true });
  return unwrap(described.get(resource));
}

/** The default resource lists only the keys that are set, so one broker describes the others. */
async function describeDefaults(cluster: Cluster, nodeId: number): Promise<ConfigEntry[]> {
  const entries = await describe(cluster, { type: "broker", name: `${nodeId}` });
  return entries.flatMap((entry) => {
    const isShared = brokerDefinition(entry.name)?.scope === "both" && !entry.isReadOnly;
    const inherited = entry.synonyms.find(
      ({ name, source }) => name === entry.name && source !== CONFIG_SOURCES.broker,
    );
    if (!isShared && inherited?.source !== CONFIG_SOURCES.cluster) return [];
    if (entry.source !== CONFIG_SOURCES.broker) return entry;
    const { value = null, source = CONFIG_SOURCES.default } = inherited ?? {};
    return { ...entry, value, source };
  });
}

const listConfigs = route({
  input: object({ ...PAGING, ...CONFIG_RESOURCE }),
  needs: (input) => aclFor("DescribeConfigs", input),
  async run(input, { cluster, nodeId }) {
    const resource = { type: input.type, name: input.name };
    checkBrokerName(resource);
    const entries =
      input.type === "broker" && input.name === ""
        ? await describeDefaults(cluster, nodeId)
        : await describe(cluster, resource);
    const rows = entries.map((entry) => rowOf(entry, resource));
    return pageOf(rows, input, ({ key }) => [key]);
  },
});

const alterConfig = route({
  input: object({ ...CONFIG_INPUT, ...CONFIRMATION }),
  needs: (input) => aclFor("AlterConfigs", input),
  change({ key, value, ...resource }) {
    const config = `${shownConfigName(key)} of ${resource.type} ${resource.name || "(default)"}`;
    return value === null ? `reset ${config}` : `set ${config} to ${shownConfigValue(key, value)}`;
  },
  async run({ isConfirmed, ...input }, { cluster }) {
    const result = await checkChange(cluster, { alterConfig: input }, isConfirmed);
    const change = configChangeOf(input);
    unwrap((await cluster.admin.alterConfigs([change])).get(change));
    return result;
  },
});

export const CONFIG_ROUTES = { "configs.list": listConfigs, "configs.alter": alterConfig };
