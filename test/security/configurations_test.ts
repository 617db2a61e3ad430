// Configurations of secured clusters as people write them: a node starts with them and lets kafkajs
// log in, or says which key it cannot follow. Each file names the style that it is in.
// Runs in test:full.

import { spawn } from "node:child_process";
import { mkdir, readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import type { KafkaConfig, SASLOptions } from "kafkajs";
import kafkajs from "kafkajs";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { removeFolder, temporaryFolder } from "../harness/folders.ts";
import { KAFKAJS_TIMEOUTS } from "../kafkajs/timeouts.ts";
import { freePorts } from "../harness/ports.ts";
import { failedStart, LAUNCHER, type NodeProcess, startConfigured } from "../harness/processes.ts";

const test = suite("security/configurations");

const configurations = new URL("configurations/", import.meta.url);
const tls = fileURLToPath(new URL("../../packages/network/testdata/tls", import.meta.url));

interface Starting {
  /** Users that `storage format` creates. */
  readonly scram?: string;
  readonly client: () => Promise<Pick<KafkaConfig, "ssl" | "sasl">>;
}

const certificate = async (name: string) => {
  const [ca, client] = await Promise.all([pem("ca"), pem(name)]);
  return { ssl: { ca: [ca], cert: client, key: client } };
};
const user = (mechanism: string, username: string, password: string) => async () => ({
  sasl: { mechanism, username, password } as SASLOptions,
});
/** An unsigned token that expires in 2100. */
const token = [{ alg: "none" }, { sub: "alice", iat: 1, exp: 4_102_444_800 }]
  .map((part) => Buffer.from(JSON.stringify(part)).toString("base64url"))
  .join(".");

const STARTING: Readonly<Record<string, Starting>> = {
  "image_file.properties": { client: () => certificate("client") },
  "image_variables.env": { client: user("plain", "alice", "alice-secret") },
  "image_oauth.env": {
    client: async () => ({
      ssl: { ca: [await pem("ca")] },
      sasl: {
        mechanism: "oauthbearer",
        oauthBearerProvider: async () => ({ value: `${token}.` }),
      },
    }),
  },
  "operator_scram.properties": {
    scram: "SCRAM-SHA-512=[name=admin,password=admin-secret]",
    client: user("scram-sha-512", "admin", "admin-secret"),
  },
  "role_scram.properties": {
    scram: "SCRAM-SHA-512=[name=admin,password=admin-secret]",
    client: user("scram-sha-512", "admin", "admin-secret"),
  },
  "role_certificates.properties": { client: () => certificate("client") },
  "entrypoint_plain.properties": { client: user("plain", "admin", "admin-secret") },
};

const REFUSED: Readonly<Record<string, RegExp>> = {
  "refused_kerberos.properties": /Cannot use the keytab ".*absent\.keytab"|needs Linux with/,
  "refused_operator_oauth.properties":
    /listener\.name\.oauth-9092\.oauthbearer\.sasl\.server\.callback\.handler\.class/,
  "refused_operator_secrets.properties":
    /listener\.name\.tls-9093\.ssl\.keystore\.certificate\.chain.*: not running in a Kubernetes/,
};

function pem(name: string): Promise<string> {
  return readFile(join(tls, `${name}.pem`), "utf8");
}

interface Written {
  readonly folder: string;
  readonly port: number;
  /** Absent: everything is in the environment. */
  readonly properties: string | undefined;
  readonly environment: Readonly<Record<string, string>>;
}

/** The configuration with places of this machine, and the secrets that it refers to. */
async function write(name: string): Promise<Written> {
  const folder = await temporaryFolder("configuration");
  const port = await freePorts(3);
  const places = { tls, data: join(folder, "data"), secrets: join(folder, "secrets") };
  const ports = { port, port1: port + 1, port2: port + 2 };
  await mkdir(places.secrets);
  const [own, ca] = await Promise.all([pem("server"), pem("ca")]);
  const [key = "", chain = ""] = own.split(/(?<=-----END [A-Z ]*PRIVATE KEY-----\n)/);
  const jaas =
    "KafkaServer {\n  org.apache.kafka.common.security.plain.PlainLoginModule required\n" +
    '  username="admin" password="admin-secret"\n' +
    '  user_admin="admin-secret" user_alice="alice-secret";\n};\n';
  const secrets = {
    "node.key": key,
    "node.crt": chain,
    "cluster-ca.crt": ca,
    "server_jaas.conf": jaas,
  };
  for (const [file, text] of Object.entries(secrets)) {
    await writeFile(join(places.secrets, file), text);
  }
  let text = await readFile(new URL(name, configurations), "utf8");
  for (const [place, value] of Object.entries({ ...places, ...ports })) {
    text = text.replaceAll(`@${place}@`, String(value));
  }
  const environment = {
    RACK: "zone-a",
    KAFKA_ODRADEK_METRICS_LISTENER: "",
    // Also where the tests themselves run in a pod.
    KUBERNETES_SERVICE_HOST: "",
  };
  if (name.endsWith(".properties")) {
    const properties = join(folder, "server.properties");
    await writeFile(properties, text);
    return { folder, port, properties, environment };
  }
  const variables = text
    .split("\n")
    .filter((line) => /^\w+=/.test(line))
    .map((line) => [line.slice(0, line.indexOf("=")), line.slice(line.indexOf("=") + 1)]);
  return {
    folder,
    port,
    properties: undefined,
    environment: { ...environment, ...Object.fromEntries(variables) },
  };
}

for (const [name, { scram, client }] of Object.entries(STARTING)) {
  test(`a node starts with ${name}, and a client logs in`, async () => {
    const { folder, port, properties, environment } = await write(name);
    let node: NodeProcess | undefined;
    try {
      if (scram !== undefined && properties !== undefined) {
        await format(properties, scram, environment);
      }
      const formats = ["--override", "odradek.format.enable=true"];
      const args = properties === undefined ? [] : [properties, ...formats];
      node = await startConfigured({ args, environment, port });
      const { Kafka, logLevel } = kafkajs;
      // The default timeout of 1 s is too short for a TLS handshake on a busy machine.
      const options = { logLevel: logLevel.NOTHING, ...KAFKAJS_TIMEOUTS };
      const common = { brokers: [`localhost:${port}`], ...options };
      const admin = new Kafka({ ...common, ...(await client()), retry: { retries: 1 } }).admin();
      await admin.connect();
      const { brokers } = await admin.describeCluster();
      assert.equal(
        brokers.map(({ nodeId }) => nodeId),
        [1],
      );
      await admin.disconnect();
      const stranger = new Kafka({ ...common, retry: { retries: 0 } }).admin();
      await assertRejects(stranger.connect().then(() => stranger.describeCluster()));
      await stranger.disconnect();
    } finally {
      await node?.stop();
      await removeFolder(folder);
    }
  });
}

for (const [name, key] of Object.entries(REFUSED)) {
  test(`a node refuses ${name}, and names the key`, async () => {
    const { folder, properties, environment } = await write(name);
    try {
      const { code, output } = await failedStart([properties ?? ""], environment);
      assert.is(code, 1);
      assert.match(output, key);
      assert.is(output.trim().split("\n").length, 1, output);
    } finally {
      await removeFolder(folder);
    }
  });
}

async function assertRejects(promise: Promise<unknown>): Promise<void> {
  const isRefused = await promise.then(
    () => false,
    () => true,
  );
  assert.ok(isRefused, "A client that does not log in gets nothing");
}

function format(
  properties: string,
  scram: string,
  environment: Readonly<Record<string, string>>,
): Promise<void> {
  const flags = ["-t", "4L6g3nShT-eMCtK--X86sw", "-c", properties, "--add-scram", scram];
  const child = spawn(process.execPath, [LAUNCHER, "storage", "format", ...flags], {
    env: { ...process.env, ...environment },
    stdio: ["ignore", "ignore", "inherit"],
  });
  return new Promise((resolve, reject) => {
    child.once("exit", (code) =>
      code === 0 ? resolve() : reject(new Error(`storage format ended with ${code}`)),
    );
  });
}

test.run();
