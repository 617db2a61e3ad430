// Generates docs/reference/configuration.md from the configuration tables.

import type { ConfigDefinition } from "./definition.ts";
import { IGNORED, REFUSED } from "./ignored.ts";
import { allowed, textOf } from "./parse.ts";
import { GROUP_KEYS } from "./tables/group_keys.ts";
import { GROUPS } from "./tables/groups.ts";
import { LOG } from "./tables/log.ts";
import { METRICS } from "./tables/metrics.ts";
import { NETWORK } from "./tables/network.ts";
import { NODE } from "./tables/node.ts";
import { OAUTH_IDENTITY } from "./tables/oauth_identity.ts";
import { OWN } from "./tables/own.ts";
import { SASL } from "./tables/sasl.ts";
import { SECURITY } from "./tables/security.ts";
import { SHARE_GROUPS } from "./tables/share_groups.ts";
import { STREAMS_GROUPS } from "./tables/streams_groups.ts";
import { MIRRORING } from "./tables/mirroring.ts";
import { BACKUP } from "./tables/backup.ts";
import { BACKUP_STORAGE } from "./tables/backup_storage.ts";
import { TIERED } from "./tables/tiered.ts";
import { TOPIC_KEYS } from "./tables/topic_keys.ts";
import { TOPICS } from "./tables/topics.ts";
import { TRANSACTIONS } from "./tables/transactions.ts";

type Keys = Readonly<Record<string, ConfigDefinition>>;

const SECTIONS: readonly (readonly [string, Keys])[] = [
  ["Node, KRaft quorum and log directories", NODE],
  ["Listeners and connections", NETWORK],
  ["Topics and replication", TOPICS],
  ["Log segments, retention and compaction", LOG],
  ["Consumer groups and offsets", GROUPS],
  ["Share groups", SHARE_GROUPS],
  ["Streams groups", STREAMS_GROUPS],
  ["Transactions", TRANSACTIONS],
  ["Security and quotas", SECURITY],
  ["SASL authentication", SASL],
  ["OAuth users and groups", OAUTH_IDENTITY],
  ["Metrics", METRICS],
  ["Tiered storage", TIERED],
  ["Backup", BACKUP],
  ["Backup storage", BACKUP_STORAGE],
  ["Mirroring", MIRRORING],
  ["Odradek-specific keys", OWN],
];

const UPDATE_MODES: Readonly<Record<ConfigDefinition["scope"], string>> = {
  "read-only": "read-only",
  "per-broker": "per-broker",
  "both": "cluster-wide",
};

const HEAD = `# Configuration

Keys, defaults and validation follow Kafka 4.4. Keys that Odradek accepts but does not use are in
the [appendix](#appendix-keys-without-effect). An unknown key that begins with
\`odradek.\` prevents startup, and is rejected as a dynamic config. If the metadata log already
has one, nodes log a warning and ignore it. Any other unknown key, such as that of a plugin, causes
a warning. An invalid value prevents startup.
\`node scripts/run.ts write-docs\` generates this page.

## Precedence

A later source overrides an earlier one:

1. the defaults below;
2. a properties file, such as \`server.properties\`;
3. environment variables: \`KAFKA_NODE_ID\` sets \`node.id\`. After the prefix, \`_\` stands for a
   dot, \`__\` for an underscore and \`___\` for a dash;
4. \`--override key=value\`;
5. a cluster-wide dynamic config;
6. a per-broker dynamic config;
7. a topic config.

Properties files have Java's syntax, including continuation lines and escapes such as \`\\u00fc\`.
They must be UTF-8, or UTF-16 with a byte-order mark. Kafka reads them as ISO 8859-1.

Without a properties file, and without a variable for \`node.id\`, \`process.roles\` or the quorum,
a node runs standalone: its id is 1, clients connect to 127.0.0.1:9092, the controller's port is ten
higher, and data is in \`./data\`. A new group then waits only 100 ms for more members. All other
variables still apply.

## Dynamic configs

\`odradek configs alter\` changes a key at run time if its update mode allows that:

| update mode | meaning |
| --- | --- |
| read-only | edit the static configuration and restart the node |
| per-broker | \`--entity-type brokers --entity-name ID\` |
| cluster-wide | as per-broker, or \`--entity-type brokers --entity-default\` for all brokers |

## Internal topics

Committed offsets, transactions and share group state are stored in internal topics, which are
created when a client first needs them. If \`offsets.topic.replication.factor\` (or the equivalent
key of another internal topic) is set, clients wait until that many brokers are available. If it is
unset, the topic starts with one replica per broker, up to three, and gains the missing replicas,
spread across racks, as brokers join.

## Config providers

A value can refer to a file, an environment variable or a Kubernetes Secret, which keeps secrets
out of the configuration:

\`\`\`properties
config.providers=file,dir,env,kube
config.providers.file.class=org.apache.kafka.common.config.provider.FileConfigProvider
config.providers.dir.class=org.apache.kafka.common.config.provider.DirectoryConfigProvider
config.providers.env.class=org.apache.kafka.common.config.provider.EnvVarConfigProvider
config.providers.kube.class=io.strimzi.kafka.KubernetesSecretConfigProvider
ssl.keystore.password=\${file:/etc/kafka/secrets.properties:keystore}
ssl.key.password=\${dir:/run/secrets:key-password}
broker.rack=\${env:ZONE}
ssl.truststore.certificates=\${kube:my-namespace/my-secret:*.crt}
\`\`\`

| class | reads | restricted by |
| --- | --- | --- |
| \`FileConfigProvider\` | a key in a properties file | \`allowed.paths\`: a list of directories |
| \`DirectoryConfigProvider\` | a file, without trailing line breaks | \`allowed.paths\` |
| \`EnvVarConfigProvider\` | a variable | \`allowlist.pattern\`: a regular expression |
| \`KubernetesSecretConfigProvider\` | a key of a Secret | the pod's RBAC permissions |
| \`KubernetesConfigMapConfigProvider\` | a key of a ConfigMap | the pod's RBAC permissions |

Set a parameter with \`config.providers.<name>.param.<parameter>\`.

References are resolved at startup. An unresolved reference prevents startup, whereas Kafka uses
it as the literal value. So does a reference to any other provider class. Files are limited to
1 MiB. A symbolic link in an allowed directory must point into an allowed directory.

Secrets and ConfigMaps are read from the Kubernetes API server with the pod's service account. The
namespace defaults to the pod's. In a key, \`*\` is a wildcard, and all matching values are
concatenated. \`KUBERNETES_AUTH_SERVICEACCOUNT_TOKEN\` and \`KUBERNETES_CERTS_CA_FILE\` name files
with a different token and CA certificate.

Dynamic configs can use references too, but only in keys of type password, and only with providers
from the node's static configuration. They are resolved each time they are set. To load a renewed
certificate without a restart, set its references again:

\`\`\`properties
# odradek configs alter --entity-type brokers --entity-name 1 --add-config-file this.properties
listener.name.out.ssl.keystore.key=\${kube:my-namespace/my-node:tls.key}
listener.name.out.ssl.keystore.certificate.chain=\${kube:my-namespace/my-node:tls.crt}
\`\`\`

As in Kafka's container image, these variables name a file in \`/etc/kafka/secrets\` that contains
the password of the private key, keystore or truststore:

| key | variable |
| --- | --- |
| \`ssl.key.credentials\` | \`KAFKA_SSL_KEY_CREDENTIALS\` |
| \`ssl.keystore.credentials\` | \`KAFKA_SSL_KEYSTORE_CREDENTIALS\` |
| \`ssl.truststore.credentials\` | \`KAFKA_SSL_TRUSTSTORE_CREDENTIALS\` |`;

const APPENDIX = `## Appendix: keys without effect

These keys are accepted so that Kafka's configuration files work unchanged, but they change
nothing. Descriptions give their meaning in Kafka. At startup a node warns about those that differ
from their defaults, except for ignored keys, which it logs at debug level.
\`odradek configs alter\` and \`odradek topics create\` report those that they set.`;

/** The whole page. Ends with a newline. */
export function referencePage(): string {
  const parts = [
    HEAD,
    ...keySections(true),
    "## Rejected settings",
    "A node does not start if one of these keys selects a feature that Odradek lacks.",
    refusedTable(),
    APPENDIX,
    ...keySections(false),
    "### Ignored keys",
    "Other keys that match these names are accepted without validation. `*` is a wildcard.",
    IGNORED.filter((name) => !hasRow(name)).map((name) => `- ${code(name)}`).join("\n"),
  ];
  return `${parts.join("\n\n")}\n`;
}

/** One section for each table that has keys with (or, for the appendix, without) an effect. */
function keySections(hasEffect: boolean): string[] {
  const section = (title: string, keys: Keys, render: typeof brokerTable): string[] => {
    const chosen = Object.values(keys).filter((key) => key.hasEffect === hasEffect);
    if (chosen.length === 0) return [];
    return [hasEffect ? `## ${title}` : `### ${title} (no effect)`, render(chosen)];
  };
  return [
    ...SECTIONS.flatMap(([title, keys]) => section(title, keys, brokerTable)),
    ...section("Topic configs", TOPIC_KEYS, childTable),
    ...section("Group configs", GROUP_KEYS, childTable),
  ];
}

function hasRow(name: string): boolean {
  return SECTIONS.some(([, keys]) => Object.hasOwn(keys, name));
}

/** The appendix's heading replaces the prefix that DescribeConfigs responses have. */
function description({ documentation }: ConfigDefinition): string {
  return documentation.replace(/^No effect\. /, "");
}

function brokerTable(keys: readonly ConfigDefinition[]): string {
  const rows = keys.map((key) => [
    code(key.name),
    key.type,
    defaultOf(key),
    limits(key),
    updateMode(key),
    description(key),
  ]);
  const head = ["key", "type", "default", "valid values", "update mode", "description"];
  return markdownTable(head, rows);
}

function updateMode({ scope, applies }: ConfigDefinition): string {
  if (applies === undefined) return UPDATE_MODES[scope];
  return applies === "restart" ? `${UPDATE_MODES[scope]}, after a restart` : "read-only";
}

function childTable(keys: readonly ConfigDefinition[]): string {
  const rows = keys.map((key) => [
    code(key.name),
    key.type,
    defaultOf(key),
    limits(key),
    key.broker === undefined ? "" : code(key.broker),
    description(key),
  ]);
  const head = ["key", "type", "default", "valid values", "broker default", "description"];
  return markdownTable(head, rows);
}

function refusedTable(): string {
  const rows = REFUSED.map(({ name, reason, remedy }) => [code(name), reason, remedy]);
  return markdownTable(["key", "reason", "remedy"], rows);
}

function defaultOf(key: ConfigDefinition): string {
  if (key.default === undefined) return "required";
  const text = textOf(key.type, key.default);
  return text === null ? "" : text === "" ? "empty" : code(text);
}

function limits(key: ConfigDefinition): string {
  return key.validity === undefined ? "" : allowed(key);
}

function code(text: string): string {
  return `\`${text}\``;
}

function markdownTable(head: readonly string[], rows: readonly (readonly string[])[]): string {
  const line = (cells: readonly string[]): string =>
    `| ${cells.map((cell) => cell.replaceAll("|", "\\|")).join(" | ")} |`;
  return [line(head), line(head.map(() => "---")), ...rows.map(line)].join("\n");
}
