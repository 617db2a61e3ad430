// Secrets are planted in a node's file, in its environment and in files that it refers to. Then
// they are searched for in all that the node says: logs at every level, descriptions, metrics, the
// arguments of its process, and what it prints when it cannot start.
// Runs in test:full.

import { readFile, writeFile } from "node:fs/promises";
import { get } from "node:http";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import kafkajs, { type SASLOptions } from "kafkajs";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { removeFolder, temporaryFolder } from "../harness/folders.ts";
import { KAFKAJS_TIMEOUTS } from "../kafkajs/timeouts.ts";
import { freePorts } from "../harness/ports.ts";
import { failedStart, type NodeProcess, startConfigured } from "../harness/processes.ts";

const test = suite("security/secrets");

const tls = fileURLToPath(new URL("../../packages/network/testdata/tls", import.meta.url));

/** By where it was written. */
const PLANTED = {
  properties: "planted-in-the-file",
  variable: "planted-in-a-variable",
  referenced: "planted-in-a-referenced-file",
  referencedVariable: "planted-in-a-referenced-variable",
  // The keystore's password.
  store: "changeit",
  typed: "planted-by-a-client",
};

const CLASSES = "org.apache.kafka.common.config.provider";
const PLAIN = "org.apache.kafka.common.security.plain.PlainLoginModule required";

function propertiesOf(folder: string, port: number): string {
  return [
    "process.roles=broker,controller",
    "odradek.format.enable=true",
    "node.id=1",
    `listeners=SASL_SSL://127.0.0.1:${port},CONTROLLER://127.0.0.1:${port + 1},` +
      `BETWEEN://127.0.0.1:${port + 3}`,
    "listener.security.protocol.map=SASL_SSL:SASL_SSL,CONTROLLER:PLAINTEXT,BETWEEN:PLAINTEXT",
    "controller.listener.names=CONTROLLER",
    `controller.quorum.voters=1@127.0.0.1:${port + 1}`,
    "inter.broker.listener.name=BETWEEN",
    "sasl.enabled.mechanisms=PLAIN",
    "config.providers=file,env",
    `config.providers.file.class=${CLASSES}.FileConfigProvider`,
    `config.providers.env.class=${CLASSES}.EnvVarConfigProvider`,
    `listener.name.sasl_ssl.plain.sasl.jaas.config=${PLAIN} username="admin" ` +
      `password="\${file:${join(folder, "secrets")}:admin}" ` +
      `user_admin="\${file:${join(folder, "secrets")}:admin}" ` +
      `user_alice="${PLANTED.properties}" user_bob="\${env:BOB}";`,
    `ssl.keystore.location=${join(tls, "server.jks")}`,
    `ssl.keystore.password=${PLANTED.store}`,
    "super.users=User:admin",
    "authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer",
    `odradek.metrics.listener=127.0.0.1:${port + 2}`,
    `log.dirs=${join(folder, "data")}`,
  ].join("\n");
}

async function client(port: number, username: string, password: string) {
  const ssl = { ca: [await readFile(join(tls, "ca.pem"), "utf8")] };
  const sasl: SASLOptions = { mechanism: "plain", username, password };
  const { Kafka } = kafkajs;
  const brokers = [`localhost:${port}`];
  const retry = { retries: 0 };
  return new Kafka({ ...KAFKAJS_TIMEOUTS, brokers, ssl, sasl, retry, logLevel: 0 }).admin();
}

test("no secret is in what a node says, however it was written", async () => {
  const folder = await temporaryFolder("secrets");
  const port = await freePorts(4);
  const properties = join(folder, "server.properties");
  const environment = {
    BOB: PLANTED.referencedVariable,
    KAFKA_DELEGATION_TOKEN_SECRET_KEY: PLANTED.variable,
    KAFKA_LOG4J_ROOT_LOGLEVEL: "TRACE",
  };
  await writeFile(join(folder, "secrets"), `admin=${PLANTED.referenced}\n`);
  await writeFile(properties, propertiesOf(folder, port));
  const said: Record<string, string> = {};
  let node: NodeProcess | undefined;
  try {
    node = await startConfigured({ args: [properties], environment, port });
    const admin = await client(port, "admin", PLANTED.referenced);
    await admin.connect();
    const resource = { type: kafkajs.ConfigResourceTypes.BROKER, name: "1" };
    const described = await admin.describeConfigs({ resources: [resource], includeSynonyms: true });
    const values = new Map(
      described.resources.flatMap(({ configEntries }) =>
        configEntries.map(({ configName, configValue }) => [configName, configValue]),
      ),
    );
    for (const name of ["ssl.keystore.password", "super.users", "delegation.token.secret.key"]) {
      assert.ok(values.has(name), name);
      assert.is(values.get(name) ?? null, null, name);
    }
    said["DescribeConfigs"] = JSON.stringify(described);
    await admin.disconnect();
    for (const [name, password] of [
      ["alice", PLANTED.properties],
      ["bob", PLANTED.typed],
    ] as const) {
      const one = await client(port, name, password);
      await one.connect().catch(() => undefined);
      await one.disconnect();
    }
    said["metrics"] = await metrics(port + 2);
    said["arguments"] = await readFile(`/proc/${node.pid}/cmdline`, "utf8");
    said["a second start"] = (await failedStart([properties], environment)).output;
    await writeFile(
      properties,
      `${propertiesOf(folder, port)}\nssl.keystore.password=\${env:BOB}\n`,
    );
    said["a start with another password"] = (await failedStart([properties], environment)).output;
    await node.stop();
    said["the log"] = node.output();
    assert.match(said["the log"], '"level":"debug"');
    for (const [what, text] of Object.entries(said)) {
      assert.ok(text.length > 0, what);
      for (const [where, secret] of Object.entries(PLANTED)) {
        for (const form of formsOf(secret)) {
          assert.not(text.includes(form), `${what} has the secret ${where}`);
        }
      }
    }
  } finally {
    await node?.kill();
    await removeFolder(folder);
  }
});

/** Bytes of a request may be logged as numbers, hexadecimal or base64. */
function formsOf(secret: string): string[] {
  const bytes = Buffer.from(secret);
  return [secret, bytes.toString("hex"), bytes.toString("base64").slice(0, -4), bytes.join(",")];
}

function metrics(port: number): Promise<string> {
  return new Promise((resolve, reject) => {
    const request = get({ host: "127.0.0.1", port, path: "/metrics" }, (answer) => {
      let text = "";
      answer.on("data", (chunk: Buffer) => (text += chunk.toString()));
      answer.on("end", () => resolve(text));
    });
    request.on("error", reject);
  });
}

test.run();
