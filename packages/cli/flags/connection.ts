// The flags by which commands reach a cluster: Kafka's present spellings, and its old ones.

import { systemClock, systemRandom } from "@odradek/base";
import { type Cluster, type ClusterSettings, parseAddresses } from "@odradek/client";
import {
  misquotedProperties,
  misspeltProperties,
} from "@odradek/metadata/configs/security/misspelt_properties";
import { type Command, Option } from "commander";
import {
  type ClientProperties,
  parseProperties,
  withoutUndefined,
} from "../client_properties/parse.ts";
import { Failure } from "../failure.ts";
import {
  type ConnectionProfile,
  PROFILE_FLAG,
  PROFILE_HELP,
  type ProfileChoice,
  selectProfile,
  SERVER_VARIABLE,
} from "../profiles/selection.ts";
import { ProgressLine } from "../progress.ts";
import type { Terminal } from "../terminal.ts";
import { PatientCluster } from "./patient_cluster.ts";
import { readClientProperties } from "./references.ts";
import { securityOf } from "./security.ts";
import { withTypedPassword } from "./typed_login.ts";
import { gatherProperty } from "./values.ts";

export interface ConnectionFlagsOptions {
  /** Old spellings of `--command-config` and `--command-property` that the command knows. */
  readonly oldConfig?: `--${"producer" | "consumer" | "admin"}.config` | "--consumer-config";
  readonly oldProperty?: "--producer-property" | "--consumer-property";
  /** --bootstrap-controller as well: the command asks nothing that only brokers know. */
  readonly withController?: boolean;
  /** False: --broker-list is something else to the command. */
  readonly withBrokerList?: boolean;
  /** Adds -b, -C and -c, as kafka-cluster has them. */
  readonly withShortFlags?: boolean;
  /** --command-property takes several values, as in kafka-producer-perf-test. */
  readonly withPropertyList?: boolean;
}

const DEFAULT_SERVER = "localhost:9092";
/** Of a command that waits for its cluster. */
const CALL_TIMEOUT_MS = 30_000;

export function addConnectionFlags(
  command: Command,
  options: ConnectionFlagsOptions = {},
): void {
  const { oldConfig = "--admin.config", oldProperty, withBrokerList = true } = options;
  const short = (flag: string): string => (options.withShortFlags === true ? `${flag}, ` : "");
  command.option(
    `${short("-b")}--bootstrap-server <host:port,…>`,
    `bootstrap brokers (default: $${SERVER_VARIABLE}, or ${DEFAULT_SERVER})`,
  );
  if (options.withController === true) {
    const flag = `${short("-C")}--bootstrap-controller <host:port,…>`;
    command.option(flag, "connect to controllers instead of brokers");
  }
  command.option(`${short("-c")}--command-config <file>`, "file with client properties");
  if (options.withPropertyList === true) {
    command.option("--command-property <key=value...>", "client properties", gatherProperty);
  } else {
    command.option("--command-property <key=value>", "one client property", gatherProperty);
  }
  command.option(PROFILE_FLAG, PROFILE_HELP);
  const old = (flag: string) => command.addOption(new Option(flag).hideHelp());
  if (withBrokerList) old("--broker-list <host:port,…>");
  old("--zookeeper <address>");
  command.addOption(new Option(`${oldConfig} <file>`).hideHelp());
  if (oldProperty === undefined) return;
  command.addOption(
    new Option(`${oldProperty} <key=value>`).argParser(gatherProperty).hideHelp(),
  );
}

export interface ConnectedCluster {
  readonly cluster: Cluster;
  /** `host:port,…` */
  readonly servers: string;
  /** All client properties that were given, also by the profile. */
  readonly properties: ReadonlyMap<string, string>;
  readonly profile?: ConnectionProfile | undefined;
}

export interface ConnectionDefaults extends ClusterSettings {
  readonly terminal: Terminal;
  /** The command tells by itself who does not answer. */
  readonly isQuiet?: boolean;
  /** Whether `allow.auto.create.topics` applies. */
  readonly isConsumer?: boolean;
}

/** Nothing is connected before it is used. Failure for what cannot be worked with. */
export async function connection(
  flags: Readonly<Record<string, unknown>>,
  { terminal, isQuiet = false, isConsumer = false, ...settings }: ConnectionDefaults,
): Promise<ConnectedCluster> {
  if (flags["zookeeper"] !== undefined) {
    throw new Failure("--zookeeper is not supported: use --bootstrap-server host:port");
  }
  const given = await clientProperties(flags, terminal);
  const profile = await selectProfile(profileChoice(flags, given), terminal);
  const properties = new Map([...(profile?.properties ?? []), ...given]);
  warnOfNearMisses(properties, terminal);
  if (flags["bootstrapServer"] !== undefined && flags["bootstrapController"] !== undefined) {
    throw new Failure("Only one of --bootstrap-server and --bootstrap-controller can be specified");
  }
  const own = parseProperties("connection", properties);
  const autoCreateTopics = isConsumer
    ? parseProperties("consumer", properties)["allow.auto.create.topics"]
    : undefined;
  const servers = String(
    flags["bootstrapController"] ?? flags["bootstrapServer"] ?? flags["brokerList"] ??
      own["bootstrap.servers"] ?? terminal.environment[SERVER_VARIABLE] ??
      DEFAULT_SERVER,
  );
  const cluster = new PatientCluster({
    callTimeoutMs: CALL_TIMEOUT_MS,
    ...settings,
    ...settingsOf(own),
    ...withoutUndefined({ autoCreateTopics }),
    ofControllers: flags["bootstrapController"] !== undefined,
    ...await securityOf(await withTypedPassword(properties, terminal), terminal),
    bootstrap: parseAddresses(servers),
    clock: systemClock,
    random: systemRandom,
    terminal: isQuiet ? { notice: () => undefined } : terminal,
    servers,
    confirmLostQuorum: isQuiet ? undefined : confirmLostQuorum,
  });
  return { cluster, servers, properties, profile };
}

/** Loads the check only when a command needs it, to keep the start of commands fast. */
async function confirmLostQuorum(cluster: Cluster): Promise<boolean> {
  const check = await import("@odradek/operations/snapshot/lost_quorum");
  return await check.confirmLostQuorum(cluster);
}

export function warnOfNearMisses(
  properties: ReadonlyMap<string, string>,
  terminal: Terminal,
): void {
  const nearMisses = [...misspeltProperties(properties.keys()), ...misquotedProperties(properties)];
  for (const line of nearMisses) terminal.remark(line, "warning");
}

const ADDRESS_FLAGS = Object.entries({
  bootstrapServer: "--bootstrap-server",
  bootstrapController: "--bootstrap-controller",
  brokerList: "--broker-list",
});

function profileChoice(
  flags: Readonly<Record<string, unknown>>,
  given: ReadonlyMap<string, string>,
): ProfileChoice {
  const keys = [...given.keys()];
  const [, flag] = ADDRESS_FLAGS.find(([name]) => flags[name] !== undefined) ?? [];
  return {
    name: typeof flags["profile"] === "string" ? flags["profile"] : undefined,
    ownAddress: flag ?? keys.find((key) => /^bootstrap\.(servers|controllers)$/.test(key)),
    ownSecurity: keys.find((key) => /^(security|ssl|sasl)\./.test(key)),
  };
}

/**
 * For commands that would wait for their broker for ever, as Kafka's clients do: nobody there is
 * told, at once or when they have waited as long as they wait for anything. Fault "network".
 */
export async function reach(
  cluster: Cluster,
  terminal: Terminal,
  timeoutMs = CALL_TIMEOUT_MS,
): Promise<void> {
  const { callTimeoutMs } = cluster.settings;
  using _ = new ProgressLine(terminal, {});
  await cluster.persist(() => cluster.refresh(), {
    timeoutMs: Math.min(timeoutMs, callTimeoutMs),
  });
}

const FILE_FLAGS = [
  "commandConfig",
  "producer.config",
  "consumer.config",
  "consumerConfig",
  "admin.config",
];
const PROPERTY_FLAGS = ["producerProperty", "consumerProperty", "commandProperty"];

async function clientProperties(
  flags: Readonly<Record<string, unknown>>,
  { environment }: Terminal,
): Promise<Map<string, string>> {
  const properties = new Map<string, string>();
  for (const path of FILE_FLAGS.map((name) => flags[name])) {
    if (typeof path !== "string") continue;
    const found = await readClientProperties(path, environment);
    for (const [name, text] of found) properties.set(name, text);
  }
  for (const some of PROPERTY_FLAGS.map((name) => flags[name])) {
    for (const [name, text] of (some as ReadonlyMap<string, string> | undefined) ?? []) {
      properties.set(name, text);
    }
  }
  return properties;
}

function settingsOf(properties: ClientProperties<"connection">): ClusterSettings {
  const callTimeoutMs = properties["default.api.timeout.ms"];
  return withoutUndefined({
    clientId: properties["client.id"],
    clusterCheck: properties["metadata.cluster.check.enable"] === false ? "off" : undefined,
    callTimeoutMs,
    // Brokers hold a request that they cannot forward to a controller until its timeout.
    requestTimeoutMs: properties["request.timeout.ms"] ??
      (callTimeoutMs && Math.min(callTimeoutMs, CALL_TIMEOUT_MS)),
    metadataAgeMsMax: properties["metadata.max.age.ms"],
  });
}
