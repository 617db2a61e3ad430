// ClickHouse's Kafka engine, embedded in Python. It reads Avro with the built-in schema registry.

import { doesNotMatch } from "node:assert/strict";
import { textOf } from "../../harness/commands.ts";
import { pemFile, USERS } from "../../harness/security.ts";
import { eventually } from "../../harness/wait.ts";
import type { Application, Pipeline } from "../application.ts";
import { copyGrants } from "../grants.ts";
import { installPython } from "../install.ts";
import { PARTITIONS, PASSWORD, type Trial } from "../trial.ts";

/** Later releases use chdb-core, whose version 26.9.0 cannot create a Kafka table. */
const CHDB_VERSION = "3.7.2";
const PLAIN_MODULE = "org.apache.kafka.common.security.plain.PlainLoginModule";
const SCHEMA = { type: "record", name: "Event", fields: [{ name: "n", type: "string" }] };

export const CLICKHOUSE: Application = {
  name: "clickhouse",
  product: "ClickHouse",
  version: `25.8, embedded as chdb ${CHDB_VERSION}`,
  tested: "the Kafka engine with JSON, Avro and the built-in schema registry; PLAIN, not SCRAM",
  delivery: "at least once",
  grants: copyGrants("clickhouse"),
  nodeConfig: (id, registry) => [
    "listener.name.sasl_ssl.plain.sasl.jaas.config=" +
      `${PLAIN_MODULE} required user_clickhouse="${PASSWORD}";`,
    "odradek.schema.registry.security.listener=SASL_SSL",
    ...(id === 1 ? [`odradek.schema.registry.listener=${registry}`] : []),
  ],
  async install() {
    const command = await installPython("clickhouse_copy.py", [`chdb==${CHDB_VERSION}`]);
    return (trial) => start(trial, command);
  },
};

async function start(trial: Trial, command: readonly string[]): Promise<Pipeline> {
  await trial.createTopics("in", "out");
  await registerSchema(trial);
  const tag = (name: string, content: string): string => `<${name}>${content}</${name}>`;
  // The librdkafka in chdb is built without SCRAM.
  const settings = Object.entries({ ...trial.librdkafkaSettings(), "sasl.mechanism": "PLAIN" });
  const kafka = settings.map(([key, value]) => tag(key.replaceAll(".", "_"), value)).join("");
  const https = tag("openSSL", tag("client", tag("caConfig", pemFile("ca"))));
  const logger = tag("logger", tag("log", "output.log"));
  trial.write("settings.xml", tag("clickhouse", tag("kafka", kafka) + https + logger));
  trial.spawn([...command, trial.bootstrap, `https://clickhouse:${PASSWORD}@${trial.registry}`]);
  const producer = trial.kafka.producer();
  const send = (n: number) =>
    producer.send({ topic: "clickhouse.in", partition: n % PARTITIONS, value: avroOf(`${n}`) });
  return {
    send: (numbers) => Promise.all(numbers.map(send)),
    output: { topic: "clickhouse.out", numberOf: (value) => Number(JSON.parse(value ?? "{}").n) },
    verify: (count) => trial.untilCommitted(count),
  };
}

/** The magic byte, schema id 1, and a short string with its zigzag length. */
function avroOf(digits: string): Uint8Array {
  return Uint8Array.of(0, 0, 0, 0, 1, 2 * digits.length, ...Buffer.from(digits));
}

async function registerSchema(trial: Trial): Promise<void> {
  const config = trial.write("registry.properties", {
    "basic.auth.user.info": `admin:${USERS.admin}`,
    "ssl.ca.location": pemFile("ca"),
  });
  const args = [
    ...["schemas", "register", "--subject", "clickhouse.in-value"],
    ...["--file", trial.write("event.avsc", JSON.stringify(SCHEMA))],
    ...["--schema-registry", `https://${trial.registry}`, "--registry-config", config],
  ];
  await eventually(async () => doesNotMatch(await textOf(...args), /^exit \d+$/m), 60_000);
}
