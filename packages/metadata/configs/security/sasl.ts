// How clients of a listener log in: its mechanisms, each with its JAAS entry (KIP-85, KIP-103). A
// doubt closes: what cannot be honoured keeps the node from starting.

import type { KeytabCredentials } from "@odradek/base/gss";
import { type BrokerConfigName, type BrokerConfigValue, withoutListener } from "../catalogue.ts";
import { nonAsciiWarnings, problemOfJaasEntry, unusableCredential } from "../credentials/checks.ts";
import { withJavaProperties } from "../credentials/jaas_properties.ts";
import { refuseKeys } from "../node/refuse.ts";
import type { ResolvedConfig } from "../resolved_config.ts";
import { JAAS_FILE } from "../sources/java_properties.ts";
import {
  type JaasEntry,
  type JaasFile,
  JaasSyntax,
  parseJaasEntry,
  parseJaasFile,
} from "./jaas.ts";
import { KERBEROS_MODULE, readKeytab } from "./kerberos/login_module.ts";
import {
  type KerberosMapping,
  NAME_RULES,
  problemOfNameRules,
  readNameRules,
} from "./kerberos/name_rules.ts";
import { readTokens, type TokenConfig } from "./oauth.ts";
import { securityRefusal } from "./refusal.ts";

export type SaslMechanism = keyof typeof MODULES;

const JAAS_CONFIG = "sasl.jaas.config";
const HANDLER = "sasl.server.callback.handler.class";
const PACKAGE = "org.apache.kafka.common.security";
const KERBEROS_BY_DEFAULT =
  "Without Kerberos, set sasl.enabled.mechanisms, sasl.mechanism.inter.broker.protocol and " +
  "sasl.mechanism.controller.protocol, whose default is GSSAPI";
/** The login module that stands for each mechanism. */
const MODULES = {
  "PLAIN": `${PACKAGE}.plain.PlainLoginModule`,
  "SCRAM-SHA-256": `${PACKAGE}.scram.ScramLoginModule`,
  "SCRAM-SHA-512": `${PACKAGE}.scram.ScramLoginModule`,
  "OAUTHBEARER": `${PACKAGE}.oauthbearer.OAuthBearerLoginModule`,
  "GSSAPI": KERBEROS_MODULE,
} as const;
const PASSWORD_MODULES: readonly string[] = [MODULES.PLAIN, MODULES["SCRAM-SHA-512"]];

export interface SaslMechanismConfig {
  readonly name: SaslMechanism;
  /** Those of PLAIN, by user. */
  readonly passwords: ReadonlyMap<string, string>;
  /** `connections.max.reauth.ms`; 0: a login lasts as long as its credentials. */
  readonly sessionMsMax: number;
  /** Those that OAUTHBEARER takes. */
  readonly tokens?: TokenConfig;
  /** The service key and the name rules of GSSAPI. */
  readonly kerberos?: KeytabCredentials & { readonly userOf: KerberosMapping };
}

export interface SaslSources {
  readonly config: ResolvedConfig;
  readonly jaasFile: JaasFile | undefined;
  /** URLs from which keys that sign tokens may be read. */
  readonly allowedUrls: readonly string[];
}

/** How clients of a listener log in. */
export interface ListenerLogins {
  readonly mechanisms: readonly SaslMechanismConfig[];
  readonly failureDelayMs: number;
}

/** Undefined: clients of the listener do not log in. Throws Fault "configuration". */
export function readLogins(
  sources: SaslSources,
  { name, securityProtocol }: { readonly name: string; readonly securityProtocol: string },
): ListenerLogins | undefined {
  if (!securityProtocol.startsWith("SASL_")) return undefined;
  return {
    mechanisms: readMechanisms(sources, name),
    failureDelayMs: sources.config.value("connection.failed.authentication.delay.ms"),
  };
}

/**
 * Reads the logins of all listeners, so that a node with one that it cannot honour does not start.
 * Returns warnings of one line each. Throws Fault "configuration".
 */
export function checkLogins(
  sources: SaslSources,
  listeners: readonly { readonly name: string; readonly protocol: string }[],
): string[] {
  const unusable = unusableCredential(sources.config);
  if (unusable !== undefined) throw securityRefusal(unusable.name, unusable.problem);
  return listeners.flatMap(({ name, protocol }) => {
    const logins = readLogins(sources, { name, securityProtocol: protocol });
    const plain = logins?.mechanisms.find((mechanism) => mechanism.name === "PLAIN");
    return plain === undefined ? [] : nonAsciiWarnings(name, plain.passwords);
  });
}

function readMechanisms(sources: SaslSources, listener: string): SaslMechanismConfig[] {
  const { config } = sources;
  const key = "sasl.enabled.mechanisms";
  const names = new Set(config.valueFor(listener, key));
  const known = Object.keys(MODULES).join(", ");
  if (names.size === 0) {
    refuseKeys(config, [key], `listener ${listener} needs a SASL mechanism; set one of ${known}`);
  }
  const places = [...names].map((name) => {
    if (isSaslMechanism(name)) return { listener, mechanism: name };
    return refuseKeys(config, [key], `"${name}" is not a SASL mechanism; expected one of ${known}`);
  });
  const served = places.filter((place) => !isUnused(sources, place));
  // Without any usable mechanism, reading the first one names what it lacks.
  return (served.length > 0 ? served : places).map((place) => readMechanism(sources, place));
}

/**
 * Whether a mechanism is enabled only because listeners share `sasl.enabled.mechanisms`: this
 * one's JAAS section has other modules, and the mechanism cannot work without its own.
 */
export function isUnused(sources: SaslSources, place: MechanismPlace): boolean {
  const { config, jaasFile } = sources;
  const { listener, mechanism } = place;
  if (jaasFile === undefined || PASSWORD_MODULES.includes(MODULES[mechanism])) return false;
  const hasKey = (name: string): boolean =>
    config.read(`${prefixOf(place)}.${name}`).value !== null;
  if (hasKey(JAAS_CONFIG) || hasKey(HANDLER)) return false;
  const entries = entriesFor(listener, jaasFile);
  return entries.length > 0 && entries.every(({ module }) => module !== MODULES[mechanism]);
}

function readMechanism(sources: SaslSources, place: MechanismPlace): SaslMechanismConfig {
  const { config, allowedUrls } = sources;
  const { mechanism: name } = place;
  const { options } = readJaas(sources, place);
  const sessionMsMax = valueFor(config, place, "connections.max.reauth.ms");
  const handler = readHandler(config, place);
  const read = { name, passwords: passwordsOf(options), sessionMsMax };
  if (name === "OAUTHBEARER") {
    const value: <N extends BrokerConfigName>(key: N) => BrokerConfigValue<N> = (key) =>
      valueFor(config, place, key);
    return { ...read, tokens: readTokens({ ...handler, value, options, allowedUrls }) };
  }
  if (handler.handler !== null) {
    throw securityRefusal(handler.handlerKey, "Java classes cannot be loaded; remove the key");
  }
  if (name !== "GSSAPI") return read;
  const keytab = readKeytab(options, (why) => securityRefusal(jaasSource(sources, place), why));
  const rules = valueFor(config, place, "sasl.kerberos.principal.to.local.rules");
  const problem = problemOfNameRules(rules);
  if (problem !== undefined) throw securityRefusal(NAME_RULES, problem);
  return { ...read, kerberos: { ...keytab, userOf: readNameRules(rules) } };
}

/** The key or the file that has the JAAS entry of a mechanism. */
export function jaasSource({ config, jaasFile }: SaslSources, place: MechanismPlace): string {
  const key = `${prefixOf(place)}.${JAAS_CONFIG}`;
  return config.read(key).source === "default" ? (jaasFile?.path ?? key) : key;
}

/** The class that would check credentials. Without the prefix of a mechanism Kafka ignores it. */
function readHandler(config: ResolvedConfig, place: MechanismPlace) {
  const handlerKey = `${prefixOf(place)}.${HANDLER}`;
  const general = [HANDLER, `listener.name.${place.listener.toLowerCase()}.${HANDLER}`];
  const ignored = general.find((key) => config.read(key).value !== null);
  if (ignored !== undefined) throw securityRefusal(ignored, `it has no effect; set ${handlerKey}`);
  return { handler: config.read(handlerKey).value as string | null, handlerKey };
}

export function isSaslMechanism(name: string): name is SaslMechanism {
  return Object.hasOwn(MODULES, name);
}

/** What is wrong with a value that is set while nodes run; undefined: nothing. */
export function problemOfLogin(name: string, text: string): string | undefined {
  const key = withoutListener(name);
  if (key === "sasl.enabled.mechanisms") {
    const unknown = text.split(",").find((one) => one !== "" && !isSaslMechanism(one.trim()));
    return (
      unknown &&
      `"${unknown}" is not a SASL mechanism; expected one of ${Object.keys(MODULES).join(", ")}`
    );
  }
  if (key === NAME_RULES) return problemOfNameRules(text.split(",").map((rule) => rule.trim()));
  if (key !== JAAS_CONFIG) return undefined;
  try {
    parseJaasEntry(text);
    return undefined;
  } catch (error) {
    if (error instanceof JaasSyntax) return error.message;
    throw error;
  }
}

const USER_PREFIX = "user_";

function isUser(option: string): boolean {
  return option.startsWith(USER_PREFIX);
}

/** The users of PLAIN, from options such as `user_alice="secret"`. */
export function passwordsOf(options: ReadonlyMap<string, string>): ReadonlyMap<string, string> {
  return new Map(
    [...options]
      .filter(([key]) => isUser(key))
      .map(([key, password]) => [key.slice(USER_PREFIX.length), password]),
  );
}

export interface MechanismPlace {
  readonly listener: string;
  readonly mechanism: SaslMechanism;
}

/** The value for a mechanism of a listener, else for that listener, else for all. */
export function valueFor<N extends BrokerConfigName>(
  config: ResolvedConfig,
  { listener, mechanism }: MechanismPlace,
  name: N,
): BrokerConfigValue<N> {
  const own = config.read(`${prefixOf({ listener, mechanism })}.${name}`);
  if (own.source === "default") return config.valueFor(listener, name);
  return own.value as BrokerConfigValue<N>;
}

function prefixOf({ listener, mechanism }: MechanismPlace): string {
  return `listener.name.${listener.toLowerCase()}.${mechanism.toLowerCase()}`;
}

/** The entry of the listener's own key, else of its section in the file, else of KafkaServer. */
export function readJaas(sources: SaslSources, place: MechanismPlace): JaasEntry {
  const { config, jaasFile } = sources;
  const key = `${prefixOf(place)}.${JAAS_CONFIG}`;
  const module = MODULES[place.mechanism];
  const text = config.read(key).value;
  if (typeof text === "string") {
    const entry = parsed(key, () => parseJaasEntry(text));
    if (entry.module === module) return checked(key, entry, config);
    throw securityRefusal(key, `the login module of ${place.mechanism} is ${module}`);
  }
  const entries = jaasFile === undefined ? [] : entriesFor(place.listener, jaasFile);
  const found = entryAmong(entries, module);
  if (jaasFile !== undefined && found !== undefined && !isUnused(sources, place)) {
    const { path, properties = new Map() } = jaasFile;
    const entry = parsed(path, () => withJavaProperties(found, properties));
    return checked(path, entry, config);
  }
  const why = `listener ${place.listener} enables ${place.mechanism} and has no JAAS entry for it`;
  const inFile =
    jaasFile === undefined
      ? `name a JAAS file with -D${JAAS_FILE}=… in KAFKA_OPTS`
      : `add that entry to the section of ${jaasFile.path} that the listener reads`;
  const remedy = `set the key to "${module} required …;", or ${inFile}`;
  const hint = place.mechanism === "GSSAPI" ? `. ${KERBEROS_BY_DEFAULT}` : "";
  throw securityRefusal(key, `${why}; ${remedy}${hint}`);
}

/**
 * As in Kafka, a section with other modules suffices, and the users of all PLAIN entries count. A
 * node's own name and password may be in the entry of either password mechanism.
 */
function entryAmong(entries: readonly JaasEntry[], module: string): JaasEntry | undefined {
  const own = entries.filter((entry) => entry.module === module);
  const [first = entries[0], ...later] = own;
  if (first === undefined) return undefined;
  if (own.length > 0) {
    const users = later.flatMap(({ options }) => [...options]).filter(([name]) => isUser(name));
    const added = users.filter(([name]) => !first.options.has(name)).reverse();
    return { ...first, options: new Map([...first.options, ...added]) };
  }
  const hasPassword = (name: string): boolean => PASSWORD_MODULES.includes(name);
  const other = entries.find((entry) => hasPassword(module) && hasPassword(entry.module));
  const identity = [...(other?.options ?? [])].filter(([name]) =>
    /^(username|password)$/.test(name),
  );
  return { ...first, module, options: new Map(identity) };
}

function checked(source: string, entry: JaasEntry, config: ResolvedConfig): JaasEntry {
  const problem = problemOfJaasEntry(entry, config);
  if (problem !== undefined) throw securityRefusal(source, problem);
  return entry;
}

function entriesFor(listener: string, { path, text, problem }: JaasFile): readonly JaasEntry[] {
  if (problem !== undefined) throw securityRefusal(JAAS_FILE, problem);
  const sections = parsed(path, () => parseJaasFile(text));
  const own = sections.get(`${listener.toLowerCase()}.KafkaServer`);
  return own ?? sections.get("KafkaServer") ?? [];
}

function parsed<T>(name: string, parse: () => T): T {
  try {
    return parse();
  } catch (error) {
    if (error instanceof JaasSyntax) throw securityRefusal(name, error.message);
    throw error;
  }
}
