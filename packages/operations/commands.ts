// The commands that messages tell a user to run. A message encloses such a command in backticks,
// by which the console finds it to add its connection flags. A test runs every entry of the table.

import { nameWords, shellWord } from "@odradek/base/texts/shell_word";
import type { TopicPartition } from "@odradek/client";

export type CommandWords = readonly (string | number)[];

/** The resource of an ACL. The cluster has no name. */
export interface CommandResource {
  readonly type: "cluster" | "topic" | "group" | "transactional-id";
  readonly name?: string | undefined;
}

export interface CommandAcl {
  readonly principal: string;
  readonly operation: string;
  readonly resource: CommandResource;
}

function resourceWords({ type, name = "" }: CommandResource): string[] {
  return type === "cluster" ? ["--cluster"] : [`--${type}`, name];
}

function partitionWords({ topic, partition }: TopicPartition): CommandWords {
  return ["--topic", topic, "--partition", partition];
}

/** Words in capitals, such as FILE, stand for what only the user knows. */
export const COMMANDS = {
  doctor: () => ["doctor"],
  health: () => ["health", "--cluster"],
  produce: (topic: string) => ["produce", ...nameWords("--topic", topic)],
  subscribeToMetrics: () => [
    "client-metrics",
    "alter",
    "all",
    "--metrics",
    "*",
    "--interval",
    "30s",
  ],
  allow: ({ principal, operation, resource }: CommandAcl) => [
    ...["acls", "add", "--allow-principal", principal, "--operation", operation],
    ...resourceWords(resource),
  ],
  allowProducer: (principal: string, topic: string) => [
    ...["acls", "add", "--allow-principal", principal, "--producer", "--topic", topic],
  ],
  allowConsumer: (principal: string, topic: string) => [
    ...["acls", "add", "--allow-principal", principal, "--consumer", "--topic", topic],
    ...["--group", "GROUP"],
  ],
  removeDeny: (acl: CommandAcl & { readonly host: string; readonly isPrefixed: boolean }) => [
    ...["acls", "remove", "--deny-principal", acl.principal, "--operation", acl.operation],
    ...(acl.host === "*" ? [] : ["--deny-host", acl.host]),
    ...resourceWords(acl.resource),
    ...(acl.isPrefixed ? ["--resource-pattern-type", "prefixed"] : []),
    "--force",
  ],
  explainAccess: ({ principal, operation, resource }: CommandAcl) => [
    ...["acls", "explain", "--principal", principal, "--operation", operation],
    ...resourceWords(resource),
  ],
  setPassword: (user: string, mechanism: string) => [
    ...["configs", "alter", "--user", user, `${mechanism}=[password-file=FILE]`],
  ],
  describeQuotas: () => ["export", "--only", "quotas"],
  setClusterConfig: (key: string, value: string) => [
    ...["configs", "alter", "--broker-defaults", `${key}=${value}`],
  ],
  deleteClusterConfig: (key: string) => [
    "configs",
    "alter",
    "--broker-defaults",
    "--delete-config",
    key,
  ],
  deleteBrokerConfig: (id: string, key: string) => [
    "configs",
    "alter",
    "--broker",
    id,
    "--delete-config",
    key,
  ],
  setTopicConfig: (topic: string, key: string, value: number) => [
    ...["configs", "alter", "--topic", topic, `${key}=${value}`],
  ],
  createTopic: (topic: string) => ["topics", "create", ...nameWords("--topic", topic)],
  setReplicationFactor: (pattern: string, factor: number) => [
    ...["topics", "alter", "--topic", pattern, "--replication-factor", factor],
  ],
  electUnclean: (partition: TopicPartition) => [
    ...["leader-election", "--election-type", "unclean", ...partitionWords(partition)],
  ],
  planElections: () => [
    "leader-election",
    "--election-type",
    "most-complete",
    "--all-topic-partitions",
  ],
  unregister: (id: number) => ["cluster", "unregister", id],
  describeQueue: (group: string) => ["queues", "describe", group],
  abortTransaction: (partition: TopicPartition, startOffset: number) => [
    ...["transactions", "abort", ...partitionWords(partition), "--start-offset", startOffset],
  ],
  terminateTransaction: (id: string) => [
    ...["transactions", "force-terminate", ...nameWords("--transactional-id", id)],
  ],
  createBackup: () => ["backup", "create"],
  listBackups: () => ["backup", "list"],
  mirrorStatus: (link: string) => ["mirror", "status", ...nameWords("--link", link)],
} satisfies Record<string, (...parameters: never[]) => CommandWords>;

/** Quoted for a POSIX shell. */
export function commandText(words: CommandWords): string {
  return ["odradek", ...words.map(String)].map(shellWord).join(" ");
}

/** A command within a sentence. */
export function quoted(words: CommandWords): string {
  return `\`${commandText(words)}\``;
}

/** Skips the quoted strings of `shellWord`, since a name can contain a backtick. */
const QUOTED_COMMAND = /`(odradek (?:\$'(?:[^'\\]|\\.)*'|'[^']*'|\\'|[^`'$\\])*)`/;

/** The parts with odd indexes are the commands, without their backticks. */
export function splitAtCommands(text: string): string[] {
  return text.split(QUOTED_COMMAND);
}
