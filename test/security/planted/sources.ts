// Compose files, containers and Kubernetes resources with secrets in many places and syntaxes, and
// stand-ins for docker and kubectl that serve them. Each secret is MARK and the name of its place.

import { writeFile } from "node:fs/promises";
import { join } from "node:path";

export const MARK = "Zq7planted";

const PLAIN = "org.apache.kafka.common.security.plain.PlainLoginModule required";

const JAAS = `// ${MARK}JaasComment
KafkaServer {
  ${PLAIN}
  user_a = "${MARK}Spaced"
  user_b=${MARK}Unquoted
  "user_a@b.org"="${MARK}QuotedUser"
  pin='${MARK}UnknownOption';
};
`;

const PROPERTIES = `# ${MARK}Comment
log.dirs=/var/lib/kafka
ssl.keystore.password ${MARK}Whitespace
ssl.key.password : \\
  ${MARK}Continued
ssl.truststore.pass\\u0077ord=${MARK}EscapedKey
basic.auth.user.info=bob:${MARK}UserInfo
plugin.pin=${MARK}UnknownKey
listener.name.a.plain.sasl.jaas.config=${PLAIN}
  user_c=${MARK}MissingBackslash;
${MARK}StrayLine
`;

const indented = (text: string): string => text.replaceAll(/^(?=.)/gm, "      ");

const COMPOSE = `# ${MARK}YamlComment
x-shared: &shared ${MARK}Anchor
services:
  broker:
    image: odradek
    environment:
      KAFKA_NODE_ID: 1
      KAFKA_SSL_KEY_PASSWORD: \${PW:-${MARK}Default}
      KAFKA_SSL_KEYSTORE_PASSWORD:
        ${MARK}NextLine
      KAFKA_SSL_TRUSTSTORE_PASSWORD: *shared
      KAFKA_LISTENER_NAME_A_PLAIN_SASL_JAAS_CONFIG: >-
        ${PLAIN}
        user_a = "${MARK}Folded";
      KAFKA_OPTS: -Xmx1g -Dadmin.pw=${MARK}JavaProperty
    command: keytool -list -storepass ${MARK}Storepass
    healthcheck: { test: [CMD-SHELL, "curl -u bob:${MARK}HealthCheck localhost"] }
  other:
    environment:
      - KAFKA_CLIENT_PASSWORDS=${MARK}First,${MARK}Second
      - LICENSE=${MARK}UnknownVariable
    entrypoint: [sh, -c, "mysql -p${MARK}Attached && echo ${MARK}Echoed > /tmp/a"]
    labels: { basicauth.users: "bob:${MARK}Label" }
configs:
  jaas:
    content: |
${indented(JAAS)}
  properties:
    content: |
${indented(PROPERTIES)}
`;

/** What an entrypoint with `set -x` prints. */
const LOG = [
  `KAFKA_SSL_KEY_PASSWORD: \${PW:-${MARK}LoggedDefault}`,
  `KAFKA_CLIENT_PASSWORDS=${MARK}LoggedList`,
  `ssl.keystore.password ${MARK}LoggedWhitespace`,
  `basic.auth.user.info=bob:${MARK}LoggedUserInfo`,
  `+ keytool -list -storepass ${MARK}LoggedStorepass`,
  `user_a = "${MARK}LoggedSpaced" "user_a@b.org"="${MARK}LoggedQuoted" user_b=${MARK}LoggedBare;`,
  "password:",
  `  ${MARK}LoggedNextLine`,
];

const RESOURCES = [
  {
    kind: "ConfigMap",
    metadata: {
      name: "settings",
      annotations: { "kubectl.kubernetes.io/last-applied-configuration": `${MARK}Applied` },
    },
    data: {
      "server.properties": PROPERTIES,
      "jaas.conf": JAAS,
      "compose.yaml": COMPOSE,
      "start.sh": `keytool -storepass ${MARK}Script`,
      "name": `${MARK}PlainValue`,
    },
  },
  { kind: "Secret", metadata: { name: "users" }, stringData: { "log.dirs": `${MARK}Secret` } },
  {
    kind: "Pod",
    metadata: { name: "kafka-0" },
    spec: {
      containers: [
        {
          name: "kafka",
          args: ["-storepass", `${MARK}Argument`],
          env: [{ value: `${MARK}PodVariable`, name: "LICENSE" }],
          livenessProbe: { httpGet: { httpHeaders: [{ name: "X-Pin", value: `${MARK}Header` }] } },
        },
      ],
    },
  },
  {
    kind: "KafkaConnect",
    metadata: { name: "connect" },
    spec: { config: { "basic.auth.user.info": `bob:${MARK}Connect` }, pin: `${MARK}UnknownField` },
  },
];

function container(port: number, composeFile: string): object {
  return {
    Id: "broker",
    Name: "/broker",
    Config: {
      Env: ["KAFKA_NODE_ID=1", `KAFKA_CLIENT_PASSWORDS=${MARK}Env`, `KAFKA_OPTS=-Da=${MARK}Opts`],
      Labels: { "com.docker.compose.project.config_files": composeFile },
    },
    State: { Status: "running", Running: true, ExitCode: 0, StartedAt: "", FinishedAt: "" },
    HostConfig: { PortBindings: { "9092/tcp": [{ HostIp: "127.0.0.1", HostPort: `${port}` }] } },
  };
}

/** Writes `docker` and `kubectl` into a folder that serves as PATH. `port`: that of the broker. */
export async function writeStandIns(folder: string, port: number): Promise<void> {
  const composeFile = join(folder, "compose.yml");
  const files = {
    "compose.yml": COMPOSE,
    "docker.ps": "broker\n",
    "docker.inspect": JSON.stringify([container(port, composeFile)]),
    "docker.logs": LOG.map((line, i) => `2026-01-01T00:00:0${i}.000000000Z ${line}\n`).join(""),
    "kubectl.get": JSON.stringify({ kind: "List", items: RESOURCES }),
    "kubectl.logs": `${LOG.join("\n")}\n`,
    "kubectl.exec": PROPERTIES,
  };
  for (const [name, text] of Object.entries(files)) await writeFile(join(folder, name), text);
  for (const name of ["docker", "kubectl"]) {
    await writeFile(join(folder, name), '#!/bin/sh\nexec /bin/cat "$0.$1"\n', { mode: 0o755 });
  }
}
