// Settings that brokers store but do not apply. The protocol has no warnings, so this reads the
// documentation of each key, which also keeps it silent about keys that Kafka does apply.

import { type Admin, BrokerRefused, type ConfigEntry, type ConfigResource } from "@odradek/client";
import {
  hasPlainUsers,
  unknownKeyProblem,
} from "@odradek/metadata/configs/altering/dynamic_warnings";
import { brokerDefinition, withoutListener } from "@odradek/metadata/configs/catalogue";
import { DELAYED_EFFECTS } from "@odradek/metadata/configs/definition";
import {
  LISTENER_KEYS,
  listenerNames,
  listenerPrefixProblem,
} from "@odradek/metadata/configs/node/listener_prefixes";
import type { Terminal } from "../terminal.ts";

const NO_EFFECT = /^No effect\./;

type Describer = Pick<Admin, "describeConfigs" | "describeCluster">;

export interface ChangedKeys {
  readonly set: readonly string[];
  readonly deleted?: readonly string[];
}

/** Warns about the keys of a completed change that are not in effect. */
export async function warnWithoutEffect(
  { admin, terminal }: { readonly admin: Describer; readonly terminal: Pick<Terminal, "remark"> },
  resource: ConfigResource,
  { set, deleted = [] }: ChangedKeys,
): Promise<void> {
  const isBroker = resource.type === "broker";
  const changed = isBroker ? [...set, ...deleted] : set;
  if (changed.length === 0) return;
  const keys = isBroker ? [...changed.map(withoutListener), ...LISTENER_KEYS] : changed;
  // The change is stored, so a failure to describe it does not fail the command.
  const entries = await describeKeys(admin, resource, keys).catch(() => undefined);
  if (entries === undefined) return;
  const warn = (line: string): void => terminal.remark(line, "warning");
  const meaning = (key: string): string => entries.get(withoutListener(key))?.documentation ?? "";
  const idle = set.filter((key) => NO_EFFECT.test(meaning(key)));
  if (idle.length > 0) warn(`Set, but has no effect: ${idle.join(", ")}`);
  if (!isBroker) return;
  const listeners = listenerNames(LISTENER_KEYS.map((key) => entries.get(key)?.value));
  for (const key of changed) {
    const problem = problemOf(key, meaning(key), listeners);
    if (problem !== undefined) {
      if (set.includes(key)) warn(`Set, but has no effect: ${key}: ${problem}`);
    } else if (meaning(key).includes(DELAYED_EFFECTS.restart) && !hasPlainUsers(key)) {
      warn(`Not in effect yet: broker ${resource.name} uses the old ${key} until you restart it`);
    }
  }
}

function problemOf(key: string, meaning: string, listeners: readonly string[]): string | undefined {
  if (meaning === "" && brokerDefinition(key) === undefined) return unknownKeyProblem(key);
  if (meaning.includes(DELAYED_EFFECTS.never)) return "only the static configuration can set it";
  return listenerPrefixProblem(key, listeners);
}

async function describeKeys(
  admin: Describer,
  resource: ConfigResource,
  keys: readonly string[],
): Promise<Map<string, ConfigEntry> | undefined> {
  const asked = await documenting(admin, resource);
  const described = await admin.describeConfigs([asked], { keys, withDocumentation: true });
  const entries = described.get(asked);
  if (entries === undefined || entries instanceof BrokerRefused) return undefined;
  return new Map(entries.map((entry) => [entry.name, entry]));
}

/** The cluster default describes only keys that are set; a single broker describes all. */
async function documenting(admin: Describer, resource: ConfigResource): Promise<ConfigResource> {
  if (resource.type !== "broker" || resource.name !== "") return resource;
  const [node] = (await admin.describeCluster()).nodes;
  return node === undefined ? resource : { ...resource, name: `${node.id}` };
}
