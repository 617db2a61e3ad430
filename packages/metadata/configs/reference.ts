// Makes the reference page of all keys, in Markdown, from the tables that the program uses.

import type { ConfigDefinition } from "./definition.ts";
import { IGNORED, REFUSED } from "./ignored.ts";
import { allowed, textOf } from "./parse.ts";
import { GROUP_KEYS } from "./tables/group_keys.ts";
import { GROUPS } from "./tables/groups.ts";
import { LOG } from "./tables/log.ts";
import { METRICS } from "./tables/metrics.ts";
import { NETWORK } from "./tables/network.ts";
import { NODE } from "./tables/node.ts";
import { OWN } from "./tables/own.ts";
import { SASL } from "./tables/sasl.ts";
import { SECURITY } from "./tables/security.ts";
import { SHARE_GROUPS } from "./tables/share_groups.ts";
import { STREAMS_GROUPS } from "./tables/streams_groups.ts";
import { TIERED } from "./tables/tiered.ts";
import { TOPIC_KEYS } from "./tables/topic_keys.ts";
import { TOPICS } from "./tables/topics.ts";
import { TRANSACTIONS } from "./tables/transactions.ts";

type Keys = Readonly<Record<string, ConfigDefinition>>;

const SECTIONS: readonly (readonly [string, Keys])[] = [
  ["Node, quorum, directories", NODE],
  ["Listeners and connections", NETWORK],
  ["Topics and replication", TOPICS],
  ["Logs", LOG],
  ["Groups and offsets", GROUPS],
  ["Share groups", SHARE_GROUPS],
  ["Streams groups", STREAMS_GROUPS],
  ["Transactions", TRANSACTIONS],
  ["Security and quotas", SECURITY],
  ["SASL", SASL],
  ["Metrics", METRICS],
  ["Tiered storage", TIERED],
  ["Keys of Odradek", OWN],
];

const CHANGES: Readonly<Record<ConfigDefinition["scope"], string>> = {
  "read-only": "at restart",
  "per-broker": "per broker",
  "both": "at any time",
};

const HEAD = `# Configuration

These sources set the value of a key. A later one overrides an earlier one:

1. the defaults below;
2. a properties file;
3. the environment: \`KAFKA_NODE_ID\` sets \`node.id\`. After the prefix, \`_\` stands for a
   dot, \`__\` for an underscore, \`___\` for a dash;
4. \`--override key=value\`;
5. what was set for all brokers while the cluster runs;
6. what was set for one broker;
7. for topics: the topic's own value.

An unknown key is reported and has no effect. A bad value keeps a node from starting.

A key whose meaning begins with "No effect" is accepted, so that files for Kafka can be used, but
it changes nothing. At its start a node names those that are set to other values than their
defaults; \`odradek configs --alter\` and \`odradek topics --create\` name those that they set.

Without a file, and without a variable for \`node.id\`, \`process.roles\` or the quorum, a node
runs alone: node.id is 1, clients connect to 127.0.0.1:9092, the controller listens ten ports
above, and the data is in \`./data\`. All other variables still apply. A new group then waits
only 100 ms for more members.

A properties file has Java's syntax: a line that ends with a backslash continues on the next one,
and \`\\u00fc\` is a letter. The file may be UTF-8 or UTF-16, with or without a byte-order mark.

Committed offsets, transactions and the state of share groups are stored in internal topics,
which are created when a client first needs them. If \`offsets.topic.replication.factor\` (or the
same key of another internal topic) is set, clients wait until that many brokers are there. If it
is not set, the topic starts with one replica on each broker, up to three, and gets the missing
ones, spread over racks, as more brokers join.

## Values from files and variables

A value can refer to a file, a variable or a secret of Kubernetes, so that secrets need not stand in
the configuration:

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

| class | refers to | parameter with a limit |
| --- | --- | --- |
| \`FileConfigProvider\` | a key in a properties file | \`allowed.paths\`: list of folders |
| \`DirectoryConfigProvider\` | a file, without line breaks at its end | the same |
| \`EnvVarConfigProvider\` | a variable | \`allowlist.pattern\`: a regular expression |
| \`KubernetesSecretConfigProvider\` | a key of a secret | the rights of the pod's service account |
| \`KubernetesConfigMapConfigProvider\` | a key of a config map | the same |

A parameter is set by \`config.providers.<name>.param.<parameter>\`.

References are looked up when a node starts. One that leads to nothing keeps it from starting;
Kafka would take its text for the value. Files may have 1 MiB. A link in an allowed folder must lead
to an allowed one. Other Java classes cannot be loaded: a node that refers to one refuses to start.

Secrets and config maps are read from the API server of Kubernetes, with the service account of
the pod. Without a namespace they are those of the pod's own. In their keys \`*\` stands for any
text: the values of all keys that fit are joined. \`KUBERNETES_AUTH_SERVICEACCOUNT_TOKEN\` and
\`KUBERNETES_CERTS_CA_FILE\` name files with another token and another authority.

A dynamic configuration can use references too, but only in keys of type password, and only with
the providers of the node's static configuration. They are looked up each time that they are set,
so a renewed certificate is used without a restart once its references are set again:

\`\`\`properties
# odradek configs --alter --entity-type brokers --entity-name 1 --add-config-file this.properties
listener.name.out.ssl.keystore.key=\${kube:my-namespace/my-node:tls.key}
listener.name.out.ssl.keystore.certificate.chain=\${kube:my-namespace/my-node:tls.crt}
\`\`\`

As in Kafka's container image, these keys are set by variables, and name a file in
\`/etc/kafka/secrets\` that holds the password
of the key or the store:

| key | variable |
| --- | --- |
| \`ssl.key.credentials\` | \`KAFKA_SSL_KEY_CREDENTIALS\` |
| \`ssl.keystore.credentials\` | \`KAFKA_SSL_KEYSTORE_CREDENTIALS\` |
| \`ssl.truststore.credentials\` | \`KAFKA_SSL_TRUSTSTORE_CREDENTIALS\` |

This page is generated from the tables of the program: \`node scripts/write_configuration.ts\`.`;

/** The whole page. Ends with a newline. */
export function referencePage(): string {
  const parts = [
    HEAD,
    ...SECTIONS.map(([title, keys]) => `## ${title}\n\n${brokerTable(keys)}`),
    `## Keys of topics\n\n${childTable(TOPIC_KEYS)}`,
    `## Keys of groups\n\n${childTable(GROUP_KEYS)}`,
    `## Refused\n\n${refusedTable()}`,
    `## Accepted and ignored\n\n${IGNORED.map((name) => `- ${code(name)}`).join("\n")}`,
  ];
  return `${parts.join("\n\n")}\n`;
}

function brokerTable(keys: Keys): string {
  const rows = Object.values(keys).map((key) => [
    code(key.name),
    key.type,
    defaultOf(key),
    limits(key),
    changes(key),
    key.documentation,
  ]);
  return markdownTable(["key", "type", "default", "allowed", "changes", "meaning"], rows);
}

function changes({ scope, applies }: ConfigDefinition): string {
  if (applies === undefined) return CHANGES[scope];
  return applies === "restart" ? `${CHANGES[scope]}, at restart` : CHANGES["read-only"];
}

function childTable(keys: Keys): string {
  const rows = Object.values(keys).map((key) => [
    code(key.name),
    key.type,
    defaultOf(key),
    limits(key),
    key.broker === undefined ? "" : code(key.broker),
    key.documentation,
  ]);
  return markdownTable(["key", "type", "default", "allowed", "default of", "meaning"], rows);
}

function refusedTable(): string {
  const rows = REFUSED.map(({ name, reason, remedy }) => [code(name), reason, remedy]);
  return markdownTable(["key", "why", "instead"], rows);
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
