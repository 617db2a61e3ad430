// Lists and alters the configuration of a topic or a broker.

import { type ConfigEntry, unwrap } from "@odradek/client";
import { HIDDEN } from "@odradek/metadata/configs/parse";
import { mayBeSecretName } from "@odradek/metadata/configs/redaction/stray_lines";
import { shownConfigName, shownConfigValue } from "@odradek/metadata/configs/redaction/audit_view";
import { checkBrokerName } from "@odradek/operations/assessment/broker_name";
import { name, object, oneOf } from "../input.ts";
import { PAGING, pageOf } from "../paging.ts";
import { type NeededAcl, route } from "../route.ts";
import { CONFIG_INPUT, CONFIRMATION, checkChange, configChangeOf } from "./assessment.ts";

const RESOURCE = { type: oneOf(["topic", "broker"]), name };
/** By Kafka's number of the source. */
const SOURCES = ["unknown", "topic", "broker", "cluster", "static", "default"];

function aclFor(
  operation: string,
  resource: { type: "topic" | "broker"; name: string },
): NeededAcl[] {
  return [resource.type === "topic" ? [operation, "topic", resource.name] : [operation, "cluster"]];
}

/** Brokers withhold sensitive values. Names are masked as in a report. */
function rowOf(entry: ConfigEntry, type: string) {
  const { value, isSensitive, isReadOnly, documentation = "" } = entry;
  const source = SOURCES[entry.source] ?? "unknown";
  const key = isSensitive && mayBeSecretName(entry.name, HIDDEN) ? HIDDEN : entry.name;
  const isOverride = source === type;
  // Overrides come first, and defaults last.
  const rank = isOverride ? 0 : source === "default" ? 2 : 1;
  return { key, value, source, isOverride, rank, isSensitive, isReadOnly, documentation };
}

const listConfigs = route({
  input: object({ ...PAGING, ...RESOURCE }),
  needs: (input) => aclFor("DescribeConfigs", input),
  async run(input, { cluster }) {
    const resource = { type: input.type, name: input.name };
    checkBrokerName(resource);
    const described = await cluster.admin.describeConfigs([resource], { withDocumentation: true });
    const rows = unwrap(described.get(resource)).map((entry) => rowOf(entry, input.type));
    return pageOf(rows, input, ({ key }) => [key]);
  },
});

const alterConfig = route({
  input: object({ ...CONFIG_INPUT, ...CONFIRMATION }),
  needs: (input) => aclFor("AlterConfigs", input),
  change({ key, value, ...resource }) {
    const config = `${shownConfigName(key)} of ${resource.type} ${resource.name}`;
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
