// Finds the settings of a node that Odradek accepts, but with which Kafka does not start or work.

import { unicodeSpaceProblem } from "@odradek/metadata";
import { AUTHORIZER_CLASSES } from "@odradek/metadata/access/settings";
import { parseNamedAddress } from "@odradek/metadata/configs/node/endpoints";
import type { Finding } from "../../health/finding.ts";
import { migrationFinding } from "../codes.ts";
import { directoryFindings, nodeIdIn, REPLICATION_FACTOR_KEYS } from "../config_rules.ts";
import type { MigrationFacts, NodeFile } from "../facts.ts";
import type { InspectedNode } from "../nodes.ts";
import { readKafkaFile } from "./kafka_file.ts";

type Settings = ReadonlyMap<string, string>;

interface StartRule {
  readonly isOfBrokers?: true;
  readonly fails: (settings: Settings) => boolean;
  /** Completes "Kafka does not start …". */
  readonly cause: string;
  readonly fix: string;
}

const [STANDARD_AUTHORIZER, ...REMOVED_AUTHORIZERS] = AUTHORIZER_CLASSES;
const KAFKA_INTERNAL_REPLICAS = 3;

const START_RULES: readonly StartRule[] = [
  {
    isOfBrokers: true,
    fails: (settings) =>
      textOf(settings, "remote.log.storage.system.enable").toLowerCase() === "true" &&
      textOf(settings, "remote.log.storage.manager.class.name") === "",
    cause:
      "with remote.log.storage.system.enable=true and no plugin. The failed start resets log " +
      "start offsets, so deleted records return",
    fix: "Once no topic is tiered, remove that key and odradek.backup.enable",
  },
  {
    fails: (settings) => textOf(settings, "process.roles") === "",
    cause: "without process.roles",
    fix: "Set process.roles=broker,controller",
  },
  {
    fails: (settings) =>
      ["voters", "bootstrap.servers"].every((key) => !textOf(settings, `controller.quorum.${key}`)),
    cause: "without a configured controller quorum",
    fix: "Write a server.properties with the node's id, roles, listeners, directories and quorum",
  },
  {
    fails: (settings) =>
      REMOVED_AUTHORIZERS.some((name) => name === textOf(settings, "authorizer.class.name")),
    cause: "with ZooKeeper's authorizer in authorizer.class.name",
    fix: `Set it to ${STANDARD_AUTHORIZER}`,
  },
  {
    isOfBrokers: true,
    fails: (settings) =>
      textOf(settings, "advertised.listeners") === "" &&
      clientListeners(settings).some(({ host }) => host === "0.0.0.0"),
    cause: "with a listener on 0.0.0.0 and no advertised.listeners",
    fix: "Set advertised.listeners",
  },
  {
    isOfBrokers: true,
    fails: (settings) => {
      const protocol = textOf(settings, "security.inter.broker.protocol") || "PLAINTEXT";
      const isImplied = clientListeners(settings).some(
        ({ name }) => name === protocol.toUpperCase(),
      );
      return !isImplied && textOf(settings, "inter.broker.listener.name") === "";
    },
    cause: "without inter.broker.listener.name, since no listener has the name of its protocol",
    fix: "Set it, in place of security.inter.broker.protocol",
  },
];

/** A file replaces the static configuration of its running node, since Kafka will read it. */
export function settingFindings(facts: MigrationFacts): Finding[] {
  const files = facts.files.map((file) => checkKafkaFile(file, facts));
  const running = facts.nodes
    .filter(({ id, software }) => software === "odradek" && !files.some((one) => one.id === id))
    .flatMap((node) => (node.details ? nodeFindings(node, node.details.staticConfigs, facts) : []))
    .map((one) => ({
      ...one,
      remedy: `${one.remedy}. Then pass the changed file to this command`,
    }));
  return [...files.flatMap(({ findings }) => findings), ...running];
}

/** A file that matches no node may be meant for the next one, so it blocks every step. */
export function checkKafkaFile(
  file: NodeFile,
  facts: MigrationFacts,
): { id?: number; findings: Finding[] } {
  const { path } = file;
  const unmatched = (cause: string, remedy: string) => {
    const message = `Cannot check ${path}: ${cause}`;
    return { findings: [migrationFinding("rejected-config", { message, remedy })] };
  };
  if ("problem" in file) {
    return unmatched(file.problem, "Correct it, or pass a copy with values in place of references");
  }
  const { settings, errors } = readKafkaFile(file.sources);
  const id = nodeIdIn(settings);
  const node = facts.nodes.find((one) => one.id === id);
  if (node === undefined) {
    const cause = id === undefined ? (errors[0] ?? "it has no node.id") : `there is no node ${id}`;
    return unmatched(cause, "Check the file and --bootstrap-server");
  }
  const rejection = { nodes: [node.id], remedy: `Change ${path}` };
  const findings = [
    ...nodeFindings(node, settings, facts).map((one) => ({
      ...one,
      remedy: `${one.remedy} (${path})`,
    })),
    ...errors.map((message) => migrationFinding("rejected-config", { ...rejection, message })),
    ...authorizerFindings(node, settings, path),
    // Kafka hides the values of the settings that this compares.
    ...(node.software === "odradek" ? accessFindings(node, settings, path) : []),
    ...directoryFindings(file, id, facts),
  ];
  return { id: node.id, findings };
}

/** A node may have its authorizer from a variable or an override, which the file lacks. */
function authorizerFindings(
  { id, details }: InspectedNode,
  file: Settings,
  path: string,
): Finding[] {
  const key = "authorizer.class.name";
  if (!details || textOf(details.staticConfigs, key) === "" || textOf(file, key) !== "") return [];
  const message = `Kafka would not enforce the ACLs of node ${id}: ${path} has no ${key}`;
  const remedy =
    `Set ${key}=${STANDARD_AUTHORIZER} and the node's super.users. To disable ` +
    "authorization, first restart Odradek without an authorizer";
  return [migrationFinding("no-authorizer", { nodes: [id], message, remedy })];
}

/** DescribeConfigs hides the value of `super.users`, so only its presence is compared. */
function accessFindings({ id, details }: InspectedNode, file: Settings, path: string): Finding[] {
  const hasAuthorizer = (settings: Settings) => textOf(settings, "authorizer.class.name") !== "";
  if (!details || !hasAuthorizer(details.staticConfigs) || !hasAuthorizer(file)) return [];
  const findings: Finding[] = [];
  const add = (message: string, setting: string): void => {
    const remedy = `Set ${setting} in ${path}, or first restart Odradek with the change`;
    findings.push(migrationFinding("changed-access", { nodes: [id], message, remedy }));
  };
  if (details.hiddenKeys.includes("super.users") && textOf(file, "super.users") === "") {
    add(
      `Kafka would deny the super users of node ${id}: ${path} has no super.users`,
      "the node's super.users",
    );
  }
  const key = "allow.everyone.if.no.acl.found";
  const isOpen = (settings: Settings) => textOf(settings, key).toLowerCase() === "true";
  const wasOpen = isOpen(details.staticConfigs);
  if (wasOpen !== isOpen(file)) {
    const effect = `Kafka would ${wasOpen ? "deny" : "allow"} access to resources without ACLs`;
    add(`${effect}: unlike ${path}, node ${id} has ${key}=${wasOpen}`, `${key}=${wasOpen}`);
  }
  return findings;
}

function nodeFindings(
  { id, roles }: InspectedNode,
  settings: Settings,
  facts: MigrationFacts,
): Finding[] {
  const isBroker = roles.includes("broker");
  return [
    ...startFindings(settings, isBroker),
    ...storeFindings(settings),
    ...(isBroker ? internalTopicFindings(settings, facts) : []),
  ].map((one) => ({ ...one, nodes: [id] }));
}

function startFindings(settings: Settings, isBroker: boolean): Finding[] {
  const failed = START_RULES.filter(
    ({ isOfBrokers, fails }) => (isBroker || !isOfBrokers) && fails(settings),
  );
  const spaces = [...settings].flatMap(([key, value]) => unicodeSpaceProblem(key, value) ?? []);
  return [
    ...failed.map(({ cause, fix }) =>
      migrationFinding("rejected-config", {
        message: `Kafka does not start ${cause}`,
        remedy: fix,
      }),
    ),
    ...spaces.map((message) =>
      migrationFinding("unreadable-config", { message, remedy: "Remove it" }),
    ),
  ];
}

/** Odradek detects a store's format. Only the file's name is known here, so this is a warning. */
function storeFindings(settings: Settings): Finding[] {
  return [...settings].flatMap(([key, path]) => {
    const [, prefix, store] =
      /^(listener\.name\.[^.]+\.|)(ssl\.\w+store)\.location$/.exec(key) ?? [];
    if (store === undefined || !/\.(pem|crt)$/.test(path.trim())) return [];
    const type = textOf(settings, `${prefix}${store}.type`) || textOf(settings, `${store}.type`);
    if (type === "PEM") return [];
    const message = `Kafka does not start if ${key} is a PEM file and has another type`;
    return migrationFinding("node-config", { message, remedy: `Set ${prefix}${store}.type=PEM` });
  });
}

function internalTopicFindings(settings: Settings, { nodes, snapshot }: MigrationFacts): Finding[] {
  const brokers = nodes.filter(({ roles }) => roles.includes("broker")).length;
  if (brokers >= KAFKA_INTERNAL_REPLICAS) return [];
  const missing = [...REPLICATION_FACTOR_KEYS].filter(
    ([topic, key]) => !settings.has(key) && !snapshot.partitions.some((one) => one.topic === topic),
  );
  if (missing.length === 0) return [];
  const topics = missing.map(([topic]) => topic).join(", ");
  const message = `By default, Kafka needs ${KAFKA_INTERNAL_REPLICAS} brokers to create ${topics}`;
  const remedy = `Set ${missing.map(([, key]) => `${key}=${brokers}`).join(", ")}`;
  return [migrationFinding("changed-default", { message, remedy })];
}

function clientListeners(settings: Settings): { name: string; host: string }[] {
  const controllers = textOf(settings, "controller.listener.names")
    .toUpperCase()
    .split(/\s*,\s*/);
  return (textOf(settings, "listeners") || "PLAINTEXT://:9092")
    .split(",")
    .flatMap((text) => parseNamedAddress(text.trim()) ?? [])
    .filter(({ name }) => !controllers.includes(name));
}

function textOf(settings: Settings, key: string): string {
  return settings.get(key)?.trim() ?? "";
}
