// Reads configuration keys from environment variables, and decides when they are a configuration of
// their own. The launcher, the container and the node share it.

import { CREDENTIALS, SECRETS_FOLDER } from "./references.ts";

/** Options of Java, which have no effect here. */
const OF_JAVA = new Set([
  "KAFKA_HEAP_OPTS",
  "KAFKA_JVM_PERFORMANCE_OPTS",
  "KAFKA_GC_LOG_OPTS",
  "KAFKA_OPTS",
  "KAFKA_JMX_OPTS",
  "KAFKA_JMX_PORT",
  "KAFKA_JMX_HOSTNAME",
  "KAFKA_LOG4J_OPTS",
  "KAFKA_LOG4J_CMD_OPTS",
  "KAFKA_DEBUG",
  "KAFKA_JMX_EXPORTER_ENABLED",
]);

/** Variables of Kafka's tools and of images, and the levels of loggers. */
const OF_OTHERS = new Set([
  "KAFKA_HOME",
  "KAFKA_CLUSTER_NAME",
  "KAFKA_ENABLE_KRAFT",
  "KAFKA_VERSION",
  "KAFKA_LOG4J_ROOT_LOGLEVEL",
  "KAFKA_LOG4J_LOGGERS",
  "KAFKA_TOOLS_LOG4J_LOGLEVEL",
]);

/** Variables that Kubernetes sets in each container if a service is called kafka. */
const OF_KUBERNETES = /^KAFKA_([A-Z0-9_]+_)?(SERVICE_(HOST|PORT)(_\w+)?|PORT(_\d+_(TCP|UDP)\w*)?)$/;

/** Variables with the cluster id in several images; the last one that is set takes precedence. */
const CLUSTER_IDS = ["KAFKA_KRAFT_CLUSTER_ID", "CLUSTER_ID"];

/** The path at which a configuration can be mounted into a container. */
export const MOUNTED_PROPERTIES = "/mnt/shared/config/server.properties";

/** Variables with the name of a file that has a password, and the key that takes it. */
const CREDENTIAL_KEYS = new Map([
  ["KAFKA_SSL_KEY_CREDENTIALS", "ssl.key.password"],
  ["KAFKA_SSL_KEYSTORE_CREDENTIALS", "ssl.keystore.password"],
  ["KAFKA_SSL_TRUSTSTORE_CREDENTIALS", "ssl.truststore.password"],
]);

/** Keys that identify a node and its quorum. With one of them, the variables configure a node. */
const IDENTITY = [
  "node.id",
  "broker.id",
  "process.roles",
  "controller.listener.names",
  "controller.quorum.voters",
  "controller.quorum.bootstrap.servers",
  "zookeeper.connect",
];

type Environment = Readonly<Record<string, string | undefined>>;

interface Variable {
  readonly variable: string;
  /** The configuration key. */
  readonly name: string;
  readonly text: string;
}

/** The keys that are set, sorted by name. */
export function keysIn(environment: Environment): Variable[] {
  const found = new Map<string, Variable>();
  const names = Object.keys(environment).filter(isKey);
  const sorted = names.sort((a, b) => precedence(a, environment) - precedence(b, environment));
  for (const variable of [...sorted, ...CLUSTER_IDS]) {
    const text = environment[variable];
    // A compose file passes on an unset variable as an empty text.
    if (text === undefined || (text === "" && CLUSTER_IDS.includes(variable))) continue;
    const key = keyAndText(variable, text);
    found.set(key.name, { variable, ...key });
  }
  return [...found.values()].sort((a, b) => (a.name < b.name ? -1 : 1));
}

/**
 * Whether a variable names a file with a password, so that its key has a reference to that file.
 */
export function namesPasswordFile(variable: string): boolean {
  return CREDENTIAL_KEYS.has(variable);
}

/**
 * Whether these keys are the whole configuration of a node. Others are added to the default one.
 */
export function isConfiguration(keys: readonly { readonly name: string }[]): boolean {
  return keys.some(({ name }) => IDENTITY.includes(name));
}

/** Strimzi sets these without being asked: a heap that begins small, and no exporter. */
function asksForSomething(name: string, text: string): boolean {
  if (name === "KAFKA_HEAP_OPTS") return text !== "" && !/^\s*-Xms\S+\s*$/.test(text);
  return text !== "" && text !== "false";
}

/** The names of variables that only Java would use. */
export function javaOptionsIn(environment: Environment): string[] {
  return Object.keys(environment)
    .filter((name) => OF_JAVA.has(name) && asksForSomething(name, environment[name] ?? ""))
    .sort();
}

/**
 * The key that a variable names: `_` is a dot, `__` an underscore, `___` a dash.
 *
 * @example
 * keyOf("KAFKA_LISTENER_NAME_SASL___SSL_SSL_CLIENT_AUTH")
 * // "listener.name.sasl-ssl.ssl.client.auth"
 */
export function keyOf(variable: string): string {
  return variable
    .replace(/^KAFKA_(CFG_)?/, "")
    .toLowerCase()
    .replaceAll("_", ".")
    .replaceAll("...", "-")
    .replaceAll("..", "_");
}

/** The inverse of `keyOf`. */
export function variableOf(key: string): string {
  const name = key.replaceAll("_", "__").replaceAll("-", "___").replaceAll(".", "_");
  return `KAFKA_${name.toUpperCase()}`;
}

function isKey(variable: string): boolean {
  return (
    /^KAFKA_(CFG_)?[^_]/.test(variable) &&
    !OF_JAVA.has(variable) &&
    !OF_OTHERS.has(variable) &&
    !OF_KUBERNETES.test(variable) &&
    !CLUSTER_IDS.includes(variable)
  );
}

/**
 * The highest applies among the variables of one key. The script of apache/kafka derives keys from
 * file names only for a listener named *SSL, and those of the truststore only with client auth.
 */
function precedence(variable: string, environment: Environment): number {
  if (variable.startsWith("KAFKA_CFG_")) return 0;
  if (!/^KAFKA_SSL_\w+_(FILENAME|CREDENTIALS)$/.test(variable)) return 2;
  const hasSsl = environment["KAFKA_ADVERTISED_LISTENERS"]?.includes("SSL://");
  const hasClientAuth = /required|requested/.test(environment["KAFKA_SSL_CLIENT_AUTH"] ?? "");
  return hasSsl && (hasClientAuth || !variable.includes("TRUSTSTORE")) ? 3 : 1;
}

/**
 * The key and value of a variable. Those for TLS stores, and for the passwords of these, name a
 * file in the folder of secrets.
 */
function keyAndText(variable: string, text: string): Omit<Variable, "variable"> {
  if (CLUSTER_IDS.includes(variable)) return { name: "cluster.id", text };
  const password = CREDENTIAL_KEYS.get(variable);
  if (password !== undefined) {
    return { name: password, text: `\${${CREDENTIALS}:${SECRETS_FOLDER}:${text}}` };
  }
  const store = /^KAFKA_SSL_(KEYSTORE|TRUSTSTORE)_FILENAME$/.exec(variable)?.[1];
  if (store === undefined) return { name: keyOf(variable), text };
  return { name: `ssl.${store.toLowerCase()}.location`, text: `${SECRETS_FOLDER}/${text}` };
}
