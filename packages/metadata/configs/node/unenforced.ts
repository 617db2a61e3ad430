// Settings that claim to restrict clients but do not. Kafka ignores them. Legitimate clients work
// either way, so only a failed start reveals that the node is open.

import { Fault } from "@odradek/base";
import { hasAuthorizer } from "../../access/settings.ts";
import { named } from "../resolve.ts";
import type { ResolvedConfig } from "../resolved_config.ts";
import type { Setting } from "../sources/setting.ts";
import { authenticates } from "./exposure.ts";
import { LISTENER_KEYS, listenerNames } from "./listener_prefixes.ts";
import type { ListenerConfig } from "./listeners.ts";

const OPEN_KEY = "allow.everyone.if.no.acl.found";

/** Throws Fault "configuration". */
export function checkEnforced(config: ResolvedConfig, listeners: readonly ListenerConfig[]): void {
  for (const setting of config.settings.values()) {
    const problem = problemOf(setting, config, listeners);
    if (problem === undefined) continue;
    throw new Fault("configuration", `Cannot start with ${named(setting)}: ${problem}`);
  }
}

function problemOf(
  { name, text }: Setting,
  config: ResolvedConfig,
  listeners: readonly ListenerConfig[],
): string | undefined {
  const [, prefix, key = name] = /^listener\.name\.([^.]+)\.(.+)$/.exec(name) ?? [];
  const value = text.trim().toLowerCase();
  const deniesByDefault = key === OPEN_KEY && value === "false";
  const expectsAcls = deniesByDefault || (key === "authorizer.class.name" && value !== "");
  if (expectsAcls && !hasAuthorizer(config)) {
    const remedy = "set authorizer.class.name, without a listener prefix, or remove the key";
    return `there is no authorizer, so every client has all permissions; ${remedy}`;
  }
  if (deniesByDefault && config.value(OPEN_KEY)) {
    return `${OPEN_KEY}=true applies to all listeners; remove one of the keys`;
  }
  if (key !== "ssl.client.auth" || value !== "required" || prefix === undefined) return undefined;
  const names = listenerNames(LISTENER_KEYS.map((one) => config.read(one).text));
  const open = listeners.find((one) => one.protocol === "SSL" && !authenticates(config, one));
  if (open === undefined || names.includes(prefix)) return undefined;
  const why = `it applies to no listener, and ${open.name} accepts clients without a certificate`;
  return `${why}; write listener.name.${open.name.toLowerCase()}.${key}, or remove the key`;
}
