// Near misses in security settings: valid settings, which Kafka accepts too, that probably do not
// do what their author meant. Each gets a warning with its key and origin, never with its value.

import { principalNearMiss } from "../../access/near_misses.ts";
import { hasAuthorizer, superUsersOf } from "../../access/settings.ts";
import { brokerDefinition, withoutListener } from "../catalogue.ts";
import type { NodeConfig } from "../node_config.ts";
import { rulesWithMissingGroups } from "./mapping_rules.ts";
import { quotingNearMiss } from "./misspelt_properties.ts";
import { isSaslMechanism, isUnused, readJaas } from "./sasl.ts";

/** A setting, with its name taken apart: `listener.name.<listener>.<mechanism>.<key>`. */
interface Subject {
  readonly key: string;
  readonly listener: string | undefined;
  readonly mechanism: string | undefined;
  readonly text: string;
}

/** Returns what is wrong with a setting, and the remedy. */
type Check = (subject: Subject, node: NodeConfig) => string | readonly string[] | undefined;

const ACL_KEYS = ["authorizer.class.name", "super.users", "allow.everyone.if.no.acl.found"];
const JAAS_KEY = "sasl.jaas.config";
const CHECKS: readonly Check[] = [
  superUsers,
  withoutAuthorizer,
  misplacedPrefix,
  unusedMechanism,
  unusedByProtocol,
  missingGroups,
  ({ key, text }) => quotingNearMiss(key, text),
];

/** One warning for each near miss. The node's SASL settings must have passed `checkLogins`. */
export function securityNearMisses(node: NodeConfig): string[] {
  const ofSettings = [...node.config.settings.values()].flatMap(({ name, text, origin }) => {
    if (brokerDefinition(name) === undefined) return [];
    const key = withoutListener(name);
    const [, , listener, mechanism] = name.slice(0, -key.length - 1).split(".");
    const subject = { key, listener, mechanism, text: text.trim() };
    const problems = CHECKS.flatMap((check) => check(subject, node) ?? []);
    return problems.map((problem) => `${name} (${origin}) ${problem}`);
  });
  return [...ofSettings, ...ofJaasUsers(node)];
}

function superUsers({ key, listener }: Subject, { config }: NodeConfig): string[] {
  if (key !== "super.users" || listener !== undefined || !hasAuthorizer(config)) return [];
  return superUsersOf(config).flatMap((principal, i) => {
    const problem =
      principal === "User:*" ? "is User:*, a wildcard only in ACLs" : principalNearMiss(principal);
    if (problem === undefined) return [];
    const remedy = problem.endsWith("list") ? "; separate principals with semicolons" : "";
    return `may match no client: entry ${i + 1} ${problem}${remedy}`;
  });
}

function withoutAuthorizer({ key, text }: Subject, { config }: NodeConfig): string | undefined {
  if (key !== "super.users" || text === "" || hasAuthorizer(config)) return undefined;
  return "has no effect, and every client has all permissions; set authorizer.class.name";
}

function misplacedPrefix(subject: Subject, { config }: NodeConfig): string | undefined {
  const { key, listener, mechanism, text } = subject;
  if (listener !== undefined && (ACL_KEYS.includes(key) || key.startsWith("delegation."))) {
    return `has no effect: it applies to all listeners, so write ${key}`;
  }
  if (key !== JAAS_KEY || mechanism !== undefined || text === "") return undefined;
  const offered = config.valueFor(listener ?? "", "sasl.enabled.mechanisms");
  const example = offered.length === 1 ? offered.join().toLowerCase() : "<mechanism>";
  return `has no effect; write listener.name.${listener ?? "<listener>"}.${example}.${key}`;
}

function unusedMechanism(subject: Subject, node: NodeConfig): string | undefined {
  const { listener = "", mechanism } = subject;
  if (mechanism === undefined) return undefined;
  const name = mechanism.toUpperCase();
  if (mechanism !== mechanism.toLowerCase()) {
    return "has no effect; write the mechanism in lower case";
  }
  const protocol = protocolOf(node, listener);
  if (protocol === undefined) return undefined;
  if (!protocol.startsWith("SASL_")) return lacks(listener, protocol, "SASL");
  const offered = node.config.valueFor(listener, "sasl.enabled.mechanisms");
  if (offered.includes(name)) return undefined;
  return `has no effect: sasl.enabled.mechanisms of that listener is ${offered.join(",")}`;
}

/** Settings that seem to require authentication, where the security protocol has none. */
function unusedByProtocol(subject: Subject, node: NodeConfig): string | undefined {
  const { key, listener, text } = subject;
  const isTls = key === "ssl.client.auth" && text !== "none";
  if (!isTls && (key !== "sasl.enabled.mechanisms" || text === "")) return undefined;
  const layer = isTls ? "SSL" : "SASL";
  if (listener !== undefined) {
    const protocol = protocolOf(node, listener);
    return protocol?.includes(layer) === false ? lacks(listener, protocol, layer) : undefined;
  }
  // A controller often shares its settings with the brokers.
  const protocols = [...node.listeners.map(({ protocol }) => protocol), node.controllerProtocol];
  if (!node.roles.broker || protocols.some((protocol) => protocol.includes(layer)))
    return undefined;
  return `has no effect: no listener uses ${layer}; see listener.security.protocol.map`;
}

function missingGroups({ key, text }: Subject): string[] {
  if (key !== "ssl.principal.mapping.rules") return [];
  return rulesWithMissingGroups(text).map(
    (rule) =>
      `may give different clients the same principal: the replacement of rule ${rule} names a ` +
      "group that its pattern lacks, so that $n stays literal text; correct the number",
  );
}

function lacks(listener: string, protocol: string, layer: string): string {
  const why = `listener ${listener.toUpperCase()} is ${protocol}, without ${layer}`;
  return `has no effect: ${why}; see listener.security.protocol.map`;
}

/** Undefined: the listener belongs to other nodes. */
function protocolOf({ listeners }: NodeConfig, listener: string): string | undefined {
  return listeners.find(({ name }) => name.toLowerCase() === listener)?.protocol;
}

/** `user_<name>` options define the users of PLAIN, and of no other mechanism. */
function ofJaasUsers({ config, listeners, loginSources }: NodeConfig): string[] {
  const secured = listeners.filter(({ protocol }) => protocol.startsWith("SASL_"));
  return secured.flatMap(({ name: listener }) =>
    config.valueFor(listener, "sasl.enabled.mechanisms").flatMap((mechanism) => {
      if (!isSaslMechanism(mechanism)) return [];
      const sources = { ...loginSources, config };
      if (isUnused(sources, { listener, mechanism })) {
        const key = `listener.name.${listener.toLowerCase()}.sasl.enabled.mechanisms`;
        return `Listener ${listener} omits ${mechanism}, which has no JAAS entry; set ${key}`;
      }
      const { options } = readJaas(sources, { listener, mechanism });
      const problem = problemOfUsers(mechanism, [...options.keys()]);
      if (problem === undefined) return [];
      return `The JAAS entry of ${mechanism} on listener ${listener} ${problem}`;
    }),
  );
}

function problemOfUsers(mechanism: string, options: readonly string[]): string | undefined {
  const hasUsers = options.some((option) => option.startsWith("user_"));
  if (mechanism.startsWith("SCRAM") && hasUsers) {
    return "has user_ options, which SCRAM ignores; create its users with odradek configs";
  }
  if (mechanism !== "PLAIN") return undefined;
  const remedy = `write each user as user_<name>="<password>"`;
  if (options.some((option) => /^users?[_.-]/i.test(option) && !option.startsWith("user_"))) {
    return `has an option that looks like a user but is ignored; ${remedy}`;
  }
  return hasUsers ? undefined : `has no users, so no client can authenticate; ${remedy}`;
}
