// Secrets are planted in the files and variables that a real node can reach, in a compose file and
// in Kubernetes resources. A client points every dynamic security key at them and takes a report.
// No secret may be in a response, the log, the metrics or the report.
// Runs in test:full.

import { once } from "node:events";
import { readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { connect } from "node:tls";
import { fileURLToPath } from "node:url";
import { run } from "@odradek/cli/program";
import { openReport } from "@odradek/cli/report/content";
import { MemoryTerminal } from "@odradek/cli/testing/memory_terminal";
import { BROKER_CONFIG_NAMES, brokerDefinition } from "@odradek/metadata/configs/mod";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { removeFolder, temporaryFolder } from "../../harness/folders.ts";
import { freePorts } from "../../harness/ports.ts";
import { type NodeProcess, startConfigured } from "../../harness/processes.ts";
import { until } from "../../harness/wait.ts";
import { MARK, writeStandIns } from "./sources.ts";

interface Context {
  folder: string;
  /** The port of the plaintext listener. TLS, SASL, the controller and metrics follow. */
  port: number;
  node: NodeProcess;
}

const test = suite<Context>("security/planted secrets");

const TLS = fileURLToPath(new URL("../../../packages/network/testdata/tls", import.meta.url));
const PLAIN = "org.apache.kafka.common.security.plain.PlainLoginModule required";
const PROVIDERS = "org.apache.kafka.common.config.provider";
/** With commas, since a list that is joined anew is no exact copy of the secret. */
const USERS = `SCRAM-SHA-512=[name=admin,password=${MARK}UsersFile]`;

function serverProperties(folder: string, port: number): string {
  const names = ["PLAINTEXT", "SSL", "SASL_PLAINTEXT", "CONTROLLER"];
  return [
    "process.roles=broker,controller",
    "odradek.format.enable=true",
    "node.id=1",
    `listeners=${names.map((name, i) => `${name}://127.0.0.1:${port + i}`).join(",")}`,
    "listener.security.protocol.map=PLAINTEXT:PLAINTEXT,SSL:SSL,SASL_PLAINTEXT:SASL_PLAINTEXT," +
      "CONTROLLER:PLAINTEXT",
    "controller.listener.names=CONTROLLER",
    `controller.quorum.voters=1@127.0.0.1:${port + 3}`,
    "sasl.enabled.mechanisms=PLAIN",
    "ssl.keystore.type=PEM",
    `ssl.keystore.location=${join(TLS, "server.pem")}`,
    "config.providers=dir,env",
    `config.providers.dir.class=${PROVIDERS}.DirectoryConfigProvider`,
    `config.providers.env.class=${PROVIDERS}.EnvVarConfigProvider`,
    `odradek.metrics.listener=127.0.0.1:${port + 4}`,
    `log.dirs=${join(folder, "data")}`,
  ].join("\n");
}

test.before(async (context) => {
  const folder = await temporaryFolder("planted");
  const port = await freePorts(5);
  const [properties, jaas] = [join(folder, "server.properties"), join(folder, "jaas.conf")];
  await writeFile(properties, serverProperties(folder, port));
  await writeFile(jaas, `KafkaServer { ${PLAIN} user_admin="\${admin.password}"; };`);
  await writeFile(join(folder, "users"), `${USERS}\n`);
  await writeStandIns(folder, port);
  const environment = {
    PIN: `${MARK}Variable`,
    KAFKA_OPTS: `-Djava.security.auth.login.config=${jaas} -Dadmin.password=${MARK}Admin`,
    KAFKA_LOG4J_ROOT_LOGLEVEL: "TRACE",
  };
  const args = [properties, "--override", `basic.auth.user.info=bob:${MARK}Override`];
  Object.assign(context, {
    folder,
    port,
    node: await startConfigured({ args, environment, port }),
  });
});

test.after(async ({ node, folder }) => {
  await node?.kill();
  await removeFolder(folder);
});

/** Runs a command that finds only the stand-ins in its PATH, and returns all that it prints. */
async function odradek({ folder }: Context, port: number, ...args: string[]): Promise<string> {
  const terminal = new MemoryTerminal();
  Object.assign(terminal.environment, { PATH: folder });
  await run([...args, "--bootstrap-server", `127.0.0.1:${port}`], terminal);
  return terminal.output + terminal.remarks.join("\n");
}

function configs(context: Context, ...args: string[]): Promise<string> {
  return odradek(context, context.port, "configs", "--broker", "1", ...args);
}

function assertNoSecret(text: string, where: string): void {
  assert.equal(text.match(new RegExp(`.{0,80}${MARK}\\w*`, "gi")) ?? [], [], where);
}

/** A handshake makes the listener load changed settings. */
async function handshake(port: number): Promise<void> {
  const ca = await readFile(join(TLS, "ca.pem"));
  const socket = connect({ host: "127.0.0.1", servername: "localhost", port, ca });
  await once(socket, "secureConnect").catch(() => undefined);
  socket.destroy();
}

async function reportFiles(context: Context, ...args: string[]): Promise<Map<string, string>> {
  const { folder, port } = context;
  const output = await odradek(context, port, "report", "--out-dir", folder, ...args);
  const [, name = ""] = /^Report file (.*) created$/m.exec(output) ?? [];
  const { names, text } = await openReport(join(folder, name));
  const files = new Map([["output", output]]);
  for (const one of names) files.set(one, (await text(one)) ?? "");
  return files;
}

test("the Java property is the password, and the placeholder is not", async (context) => {
  const file = join(context.folder, "client.properties");
  const authenticate = async (password: string): Promise<string> => {
    const lines = [
      "security.protocol=SASL_PLAINTEXT",
      "sasl.mechanism=PLAIN",
      `sasl.jaas.config=${PLAIN} username="admin" password="${password}";`,
      "odradek.allow.placeholder.credentials=true",
    ];
    await writeFile(file, lines.join("\n"));
    return await odradek(context, context.port + 2, "topics", "--list", "--command-config", file);
  };
  assert.not.match(await authenticate(`${MARK}Admin`), /password/i);
  assert.match(await authenticate("${admin.password}"), /invalid username or password/i);
});

test("no dynamic key discloses what a reference or a path leads to", async (context) => {
  const { folder, port } = context;
  const alter = (setting: string) => configs(context, "--alter", "--add-config", setting);
  const keys = BROKER_CONFIG_NAMES.filter(
    (name) => /^(ssl|sasl)\./.test(name) && brokerDefinition(name)?.scope !== "read-only",
  );
  for (const key of keys) {
    const name = `listener.name.ssl.${key}`;
    const isPassword = brokerDefinition(key)?.type === "password";
    const paths = key.endsWith(".location") ? [join(folder, "users")] : [];
    for (const value of [`\${dir:${folder}:users}`, "${env:PIN}", ...paths]) {
      const response = await alter(`${name}=${value}`);
      if (!isPassword && !paths.includes(value)) assert.match(response, /of type password/, name);
      assertNoSecret(response, `the response for ${name}`);
      if (!/^Completed/.test(response)) continue;
      await handshake(port + 1);
      const store = `listener.name.ssl.ssl.keystore.location=${join(TLS, "server_next.pem")}`;
      assertNoSecret(await alter(store), `a change of the keystore after ${name}`);
      assertNoSecret(await configs(context, "--describe", "--all"), `DescribeConfigs of ${name}`);
      await configs(context, "--alter", "--delete-config", name);
    }
  }
  assert.match(
    await alter("listener.name.ssl.ssl.key.password=${credentials:/etc/kafka/secrets:users}"),
    /config.providers does not name credentials/,
  );
});

test("an error does not confirm a guess of a referenced value", async (context) => {
  const guess = `listener.name.ssl.ssl.cipher.suites=${MARK}Variable`;
  const settings = `${guess},listener.name.ssl.ssl.truststore.password=\${env:PIN}`;
  const response = await configs(context, "--alter", "--add-config", settings);
  assert.match(response, `${MARK}Variable`);
  assert.not.match(response, "env:PIN");
});

test("errors about a PEM store do not quote what its references lead to", async (context) => {
  const { folder } = context;
  const prefix = "listener.name.ssl.ssl";
  const block = (label: string) =>
    `-----BEGIN ${label}-----\n${MARK}Body\n-----END ${label}-----\n`;
  await writeFile(join(folder, "key"), block("PRIVATE KEY"));
  await writeFile(join(folder, "certificate"), block("CERTIFICATE"));
  for (const file of ["users", "key", "certificate"]) {
    const value = `\${dir:${folder}:${file}}`;
    const stores = [
      [`keystore.key=${value}`, `keystore.certificate.chain=${value}`, "keystore.location="],
      [`truststore.certificates=${value}`, "truststore.type=PEM"],
    ];
    for (const settings of stores) {
      const properties = join(folder, "store.properties");
      await writeFile(properties, settings.map((one) => `${prefix}.${one}\n`).join(""));
      const response = await configs(context, "--alter", "--add-config-file", properties);
      assert.not.match(response, /^Completed/);
      assertNoSecret(response, `the response for ${file}`);
    }
  }
});

test("a report has no secret, and no heap snapshot unless the node allows it", async (context) => {
  // The report omits a node that does not respond within seconds, as on a busy machine.
  const files = await until("a report with the node's files", async () => {
    const found = await reportFiles(context, "--namespace=kafka", "--cluster=kafka");
    for (const [name, text] of found) assertNoSecret(text, name);
    return found.has("nodes/1/runtime/runtime.json") && found;
  });
  const kept = {
    "docker/compose.yml": "KAFKA_NODE_ID: 1",
    "docker/containers.json": "KAFKA_NODE_ID=1",
    "docker/logs/broker.log": "keytool -list",
    "reports/configmaps/settings.yaml": "log.dirs=/var/lib/kafka",
    "reports/configs/kafka-0.cfg": "log.dirs=/var/lib/kafka",
    "nodes/1/runtime/runtime.json": "basic.auth.user.info=",
  };
  for (const [name, text] of Object.entries(kept)) assert.match(files.get(name) ?? "", text, name);
  const unmasked = await reportFiles(context, "--heap", "--secrets=all");
  assert.match(unmasked.get("output") ?? "", "odradek.report.heap.enable=true");
  assert.match(unmasked.get("docker/compose.yml") ?? "", MARK);
  // Masking is up to the caller, so what the node itself sends must have no secret.
  for (const [name, text] of unmasked) {
    assert.not.match(name, "heapsnapshot");
    if (!name.startsWith("docker/")) assertNoSecret(text, `unmasked ${name}`);
  }
});

test("the metrics and the log have no secret", async ({ node, port }) => {
  const metrics = await (await fetch(`http://127.0.0.1:${port + 4}/metrics`)).text();
  assert.match(metrics, "odradek_");
  assertNoSecret(metrics, "the metrics");
  await node.stop();
  assert.match(node.output(), '"level":"debug"');
  assertNoSecret(node.output(), "the log");
});

test.run();
