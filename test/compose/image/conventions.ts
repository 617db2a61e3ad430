// The health checks, commands and security variables of Compose files for other images.

import { readFile } from "node:fs/promises";
import { dirname } from "node:path";
import * as assert from "uvu/assert";
import { IMAGES } from "../../../packages/cli/launcher/container/images.mjs";
import { pemFile } from "../../harness/security.ts";
import {
  appendAndRead,
  assertRejected,
  type Security,
  singleNode,
  startContainer,
} from "./container.ts";

const AT = "--bootstrap-server localhost:9092";
const HEALTH_CHECKS = [
  "nc -z localhost 9092",
  "! nc -z localhost 9099",
  ": </dev/tcp/localhost/9092",
  `./opt/kafka/bin/kafka-broker-api-versions.sh ${AT}`,
  `kafka-cluster cluster-id ${AT}`,
  "cub kafka-ready -b localhost:9092 1 60",
  "! ub kafka-ready 2 3 -b localhost:9092",
  "/etc/kafka/docker/health",
  ...IMAGES.map(({ toolsDir }) => `${toolsDir}/kafka-topics.sh ${AT} --list`),
  IMAGES.flatMap(({ scripts }) => scripts.map((path) => `test -x ${path}`)).join(" && "),
];

export async function checkCommands(): Promise<void> {
  const flags = ["--user=123456"];
  {
    await using node = await startContainer({ flags, command: ["/etc/confluent/docker/run"] });
    for (const check of HEALTH_CHECKS) await node.shell(check);
  }
  await checkEditedProperties();
  for (const folder of ["/bitnami/kafka/config", "/mnt/shared/config"]) {
    const line = `mkdir -p ${folder} && chmod 0 ${folder} && exec /etc/kafka/docker/run`;
    await assertRejected({ command: ["sh", "-c", line] }, "EACCES");
  }
  const byHand = (file: string, flag = ""): string =>
    `kafka-storage.sh format -t $(kafka-storage.sh random-uuid) ${flag} ` +
    `-c opt/kafka/config/${file} && exec kafka-server-start.sh opt/kafka/config/${file}`;
  for (const [line, dir] of [
    [byHand("server.properties", "--standalone"), "/tmp/kraft-combined-logs"],
    [byHand("kraft/server.properties"), "/tmp/kraft-combined-logs"],
    ["exec odradek start", "/var/lib/kafka/data"],
  ] as const) {
    await using node = await startContainer({ flags, command: ["sh", "-c", line] });
    await node.shell(`test -f ${dir}/meta.properties`);
  }
}

async function checkEditedProperties(): Promise<void> {
  const steps = [
    "/etc/confluent/docker/configure",
    "sed -i s,CLIENT://:9092,CLIENT://:9095, /etc/kafka/kafka.properties",
    "echo log.dirs=/tmp/edited >> /etc/kafka/kafka.properties",
    "exec /etc/confluent/docker/launch",
  ];
  const env = { ...singleNode(), KAFKA_LOG_DIRS: "/tmp/variable" };
  await using node = await startContainer({ env, command: ["sh", "-c", steps.join(" && ")] });
  await node.shell("nc -z localhost 9095 && test -f /tmp/edited/meta.properties");
}

function bitnamiWith(protocol: string): Record<string, string> {
  const map = ["CLIENT", "CONTROLLER", "INTERNAL"].map((name) => `${name}:${protocol}`).join();
  return { ...singleNode("KAFKA_CFG_"), KAFKA_CFG_LISTENER_SECURITY_PROTOCOL_MAP: map };
}

async function assertDenied(address: string, security: Security, why: RegExp): Promise<void> {
  assert.match(String(await appendAndRead(address, "denied", security).catch(String)), why);
}

export async function checkBitnamiSecurity(): Promise<void> {
  const mounts = (folder: string, files: Record<string, string>): string[] =>
    Object.entries(files).map(
      ([name, source]) =>
        `--volume=${dirname(pemFile("ca"))}/${source}:${folder}/config/certs/kafka.${name}:ro`,
    );
  const [ca, alice] = await Promise.all([readFile(pemFile("ca")), readFile(pemFile("alice"))]);
  await using mutual = await startContainer({
    env: { ...bitnamiWith("SSL"), KAFKA_TLS_TYPE: "PEM" },
    flags: mounts("/opt/bitnami/kafka", {
      "keystore.pem": "server.pem",
      "keystore.key": "server.pem",
      "truststore.pem": "ca.pem",
    }),
  });
  await assertDenied(mutual.address, { tls: { ca } }, /certificate/i);
  const tls = { ca, cert: alice };
  assert.equal(await appendAndRead(mutual.address, "mTLS", { tls }), ["mTLS"]);
  const report = "odradek report --as-node --out-dir=- >/tmp/r && odradek report show /tmp/r";
  assert.match(await mutual.shell(`/etc/kafka/docker/run --exec ${report}`), "with 1 broker");

  await using node = await startContainer({
    env: {
      ...bitnamiWith("SASL_SSL"),
      KAFKA_CERTIFICATE_PASSWORD: "changeit",
      KAFKA_CLIENT_USERS: "alice,bob",
      KAFKA_CLIENT_PASSWORDS: "secret-a,secret-b",
      KAFKA_CFG_SASL_MECHANISM_CONTROLLER_PROTOCOL: "PLAIN",
      KAFKA_CONTROLLER_PASSWORD: "secret-c",
      KAFKA_CFG_SASL_MECHANISM_INTER_BROKER_PROTOCOL: "SCRAM-SHA-512",
      KAFKA_INTER_BROKER_PASSWORD: "secret-d",
    },
    flags: [
      "--read-only",
      ...mounts("/bitnami/kafka", { "keystore.jks": "server.jks", "truststore.jks": "trust.jks" }),
    ],
  });
  assert.not.match(node.log, /secret-|changeit|Unknown key/);
  for (const mechanism of ["PLAIN", "SCRAM-SHA-256", "SCRAM-SHA-512"] as const) {
    const sasl = { mechanism, username: "bob", password: "secret-b" };
    const values = await appendAndRead(node.address, mechanism, { tls: { ca }, sasl });
    assert.is(values.at(-1), mechanism);
    const byDefault = { mechanism, username: "user", password: "bitnami" };
    await assertDenied(node.address, { tls: { ca }, sasl: byDefault }, /authenticat/i);
  }
}
