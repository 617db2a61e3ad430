// What the container starts, by its variables and mounted files.

import { mkdirSync, mkdtempSync, realpathSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { readNodeConfig } from "@odradek/metadata/configs/mod";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { startInContainer } from "./launcher/container.mjs";
import { checkOwnCommand } from "./launcher/container/own_command.mjs";
import { readSettings } from "./launcher/settings.mjs";

const test = suite("container");

type Texts = Readonly<Record<string, string>>;

const SINGLE_NODE = ["/etc/kafka/docker/server.properties"];
const CLUSTER_ID = "5L6g3nShT-eMCtK--X86sw";
const OWN = "/var/lib/kafka/data";
const CONFIG = "/bitnami/kafka/config";
const NODE = { KAFKA_NODE_ID: "1", KAFKA_PROCESS_ROLES: "broker,controller" };

/** Plans a start in a root directory with these files. `~` in an input stands for that root. */
function plan(variables: Texts, files: Texts = {}, given: readonly string[] = []) {
  const root = mkdtempSync(join(realpathSync(tmpdir()), "odradek-container-"));
  const replace = <T>(value: T, from: string, to: string): T =>
    JSON.parse(JSON.stringify(value).replaceAll(from, to));
  try {
    for (const [path, text] of Object.entries(files)) {
      mkdirSync(dirname(join(root, path)), { recursive: true });
      writeFileSync(join(root, path), text);
    }
    const start = startInContainer(
      replace([...given], "~", root),
      replace(variables, "~", root),
      root,
    );
    const values = Object.fromEntries(readSettings(start.args, start.env).values);
    return replace({ ...start, values }, root, "");
  } catch (error) {
    throw new Error(String(error).replaceAll(root, ""));
  } finally {
    rmSync(root, { recursive: true });
  }
}

function formatted(...dirs: readonly string[]): Texts {
  return Object.fromEntries(dirs.map((dir) => [`${dir}/meta.properties`, ""]));
}

function bitnami(protocol: string, more: Texts = {}): Texts {
  const protocols = `PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT,${protocol}:${protocol}`;
  return {
    ...NODE,
    KAFKA_CFG_LISTENERS: `PLAINTEXT://a:9092,CONTROLLER://:9093,${protocol}://a:9094`,
    KAFKA_CFG_LISTENER_SECURITY_PROTOCOL_MAP: protocols,
    KAFKA_CFG_CONTROLLER_LISTENER_NAMES: "CONTROLLER",
    KAFKA_CFG_CONTROLLER_QUORUM_VOTERS: "1@a:9093",
    ...more,
  };
}

test("startInContainer takes the single node unless a variable identifies the node", () => {
  const others: Texts[] = [
    {},
    { KAFKA_HEAP_OPTS: "-Xmx1g" },
    { KAFKA_HOME: "/opt/kafka" },
    { KAFKA_SERVICE_HOST: "10.0.0.1" },
    { KAFKA_ADVERTISED_LISTENERS: "PLAINTEXT://kafka:9092" },
  ];
  for (const env of others) assert.equal(plan(env).args, SINGLE_NODE);
  const overrides = ["--override", "num.partitions=3"];
  assert.equal(plan({}, {}, overrides).args, [...SINGLE_NODE, ...overrides]);
  assert.equal(plan({}, {}, ["KAFKA_NODE_ID=1"]).args, []);
});

test("startInContainer stores data in the image's volume by default", () => {
  for (const env of [NODE, { ...NODE, KAFKA_LOG_DIRS: "" }]) {
    assert.equal(plan(env).args, []);
    assert.equal(plan(env).env, { ...NODE, KAFKA_LOG_DIRS: OWN, CLUSTER_ID });
  }
  const elsewhere = plan({ ...NODE, KAFKA_CFG_LOG_DIR: "~/logs" });
  assert.equal(elsewhere.env, { ...NODE, KAFKA_CFG_LOG_DIR: "/logs", CLUSTER_ID });
});

test("startInContainer gives the image's cluster id only to new nodes", () => {
  const own = { ...NODE, KAFKA_LOG_DIRS: "~/a,~/b" };
  assert.is(plan(own).values["cluster.id"], CLUSTER_ID);
  for (const name of ["CLUSTER_ID", "KAFKA_KRAFT_CLUSTER_ID"]) {
    assert.is(plan({ ...own, [name]: "other" }).values["cluster.id"], "other");
  }
  const { args, values } = plan(own, { "/file": "cluster.id=other" }, ["~/file"]);
  assert.equal([args, values["cluster.id"]], [["/file"], "other"]);
  assert.is(plan(own, formatted("/b")).values["cluster.id"], undefined);
});

for (const dir of [OWN, "/tmp/kafka-logs", "/tmp/kraft-combined-logs", "/bitnami/kafka/data"]) {
  test(`startInContainer serves a cluster in ${dir}, and formats nothing beside it`, () => {
    const files = formatted(dir);
    for (const env of [{}, NODE])
      assert.equal(plan(env, files).env, { ...env, KAFKA_LOG_DIRS: dir });
    const typo = { ...NODE, KAFKA_LOG_DIRS: "~/new" };
    assert.throws(() => plan(typo, files), new RegExp(`Cannot format /new .*_LOG_DIRS=${dir} `));
    const ignoring = { ...typo, ODRADEK_IGNORE_DATA_DIRS: `~${dir}/` };
    assert.is(plan(ignoring, files).values["log.dirs"], "/new");
    const added = { ...NODE, KAFKA_LOG_DIRS: `~${dir},~/new` };
    assert.is(plan(added, files).values["log.dirs"], `${dir},/new`);
  });
}

test("startInContainer does not choose between two clusters", () => {
  const files = formatted(OWN, "/tmp/kafka-logs");
  assert.throws(() => plan(NODE, files), /kafka-logs and \S+data each have a cluster/);
  assert.is(plan({ ...NODE, KAFKA_LOG_DIRS: `~${OWN}` }, files).values["log.dirs"], OWN);
  const separate = { ...NODE, KAFKA_METADATA_LOG_DIR: `~${OWN}` };
  assert.is(plan(separate, files).values["log.dirs"], "/tmp/kafka-logs");
});

test("startInContainer creates a cluster in the volume that the user mounted", () => {
  const anonymous = `/volumes/${"a".repeat(64)}/_data ${OWN} rw`;
  for (const [expected, ...mounts] of [
    ["/bitnami/kafka/data", anonymous, "/volumes/kafka/_data /bitnami rw"],
    ["/tmp/kafka-logs", anonymous, "/home/logs /tmp/kafka-logs rw,relatime"],
    [OWN, anonymous, "/ /tmp rw", "/certs /bitnami ro", `/config ${CONFIG} rw`],
    [OWN, `/volumes/kafka/_data ${OWN} rw`, "/home/logs /tmp/kafka-logs rw"],
  ]) {
    const table = ["/ / rw", ...mounts].map((mount) => `2 1 0:1 ${mount} - ext4\n`).join("");
    assert.is(plan(NODE, { "/proc/self/mountinfo": table }).values["log.dirs"], expected);
  }
});

function mounted(path: string): Texts {
  return { "/proc/self/mountinfo": `2 1 0:1 /volumes/kafka/_data ${path} rw - ext4\n` };
}

test("startInContainer finds the node's data in a volume with a mistyped path", () => {
  for (const [path, dir] of [
    ["/bitnam", "/bitnam/kafka/data"],
    ["/bitnami/kafka", "/bitnami/kafka/kafka/data"],
    ["/var/lib/kafka", "/var/lib/kafka"],
  ] as const) {
    const files = { ...mounted(path), [`${dir}/meta.properties`]: "node.id=1\n" };
    assert.throws(() => plan(NODE, files), new RegExp(`while ${dir} has a cluster`));
    plan({ ...NODE, KAFKA_NODE_ID: "2" }, files);
    plan({ ...NODE, ODRADEK_IGNORE_DATA_DIRS: `~${dir}` }, files);
    plan({ ...NODE, KAFKA_LOG_DIRS: `~${dir}` }, files);
  }
});

test("startInContainer formats nothing outside the volume that is meant for the data", () => {
  for (const name of ["KAFKA_LOG_DIRS", "KAFKA_METADATA_LOG_DIR"]) {
    const env = { ...NODE, [name]: "~/tmp/logs" };
    assert.throws(() => plan(env, mounted(OWN)), /mount a volume at exactly \/tmp\/logs/);
    plan({ ...env, ODRADEK_ALLOW_EPHEMERAL_DATA: "true" }, mounted(OWN));
    const { notes } = plan(env, { ...mounted(OWN), ...formatted("/tmp/logs") });
    assert.match(notes.join(), "Warning: /tmp/logs is not stored in the volume");
  }
  const covered = `2 1 0:1 /v /var/lib/kafka rw\n3 2 0:1 /${"a".repeat(64)}/_data ${OWN} rw\n`;
  assert.throws(() => plan(NODE, { "/proc/self/mountinfo": covered }), /at exactly \S+data,/);
  for (const path of [OWN, "/var/lib/kafka", "/bitnami", "/etc/secrets"]) {
    assert.not.match(plan(NODE, mounted(path)).notes.join(), "Warning");
  }
});

test("checkOwnCommand stops a format or a start beside a cluster", () => {
  const root = mkdtempSync(join(tmpdir(), "odradek-container-"));
  try {
    const file = join(root, "server.properties");
    writeFileSync(file, `log.dirs=${root}/new`);
    mkdirSync(join(root, OWN, "__cluster_metadata-0"), { recursive: true });
    for (const command of [
      { program: "/usr/bin/kafka-server-start", args: [file], ofNode: [file] },
      { program: "/usr/bin/kafka-storage.sh", args: ["format", "-c", file, "-t", "-cX"] },
      { program: "odradek", args: ["storage", "format", `--config=${file}`] },
    ]) {
      assert.throws(() => checkOwnCommand(command, { root, env: {} }), /data has a cluster/);
      checkOwnCommand(command, { root, env: { KAFKA_LOG_DIRS: join(root, OWN) } });
      checkOwnCommand({ ...command, args: [...command.args, "-h"] }, { root, env: {} });
    }
  } finally {
    rmSync(root, { recursive: true });
  }
});

test("startInContainer requires client certificates where Bitnami does", () => {
  const truststore = `${CONFIG}/certs/kafka.truststore.jks`;
  const values = (more?: Texts) => plan(bitnami("SSL", more), { [truststore]: "" }).values;
  assert.is(values()["ssl.client.auth"], "required");
  assert.is(values()["ssl.truststore.location"], truststore);
  for (const name of ["KAFKA_TLS_CLIENT_AUTH", "KAFKA_CFG_SSL_CLIENT_AUTH"]) {
    assert.is(values({ [name]: "none" })["ssl.client.auth"], "none");
  }
  for (const [name, listener] of [
    ["KAFKA_TLS_SSL_CLIENT_AUTH", "ssl"],
    ["KAFKA_CFG_LISTENER_NAME_SASL_SSL_SSL_CLIENT_AUTH", "sasl_ssl"],
    ["KAFKA_CFG_LISTENER_NAME_SASL_SSL_CLIENT_AUTH", "sasl"],
  ] as const) {
    const key = `listener.name.${listener}.ssl.client.auth`;
    assert.is(values({ [name]: "requested" })[key], "requested");
  }
  assert.is(plan({ ...NODE, KAFKA_LISTENERS: "SSL://:9092" }).values["ssl.client.auth"], undefined);
});

test("startInContainer creates Bitnami's users, and logs no password", () => {
  const users = { KAFKA_CLIENT_USERS: "al;bo", KAFKA_CLIENT_PASSWORDS_FILE: "~/words" };
  const { env, values, files, notes } = plan(bitnami("SASL_PLAINTEXT", users), {
    "/words": "secret1,secret2\n",
  });
  const jaas = values["listener.name.sasl_plaintext.plain.sasl.jaas.config"] ?? "";
  assert.match(jaas, 'PlainLoginModule required user_al="secret1" user_bo="secret2";');
  const scram = files[values["odradek.format.scram.file"] ?? ""] ?? "";
  assert.match(scram, 'SCRAM-SHA-512=[name=bo,password="secret2"');
  const { warnings } = readNodeConfig({ environment: env, overrides: [] });
  assert.not.match([...notes, ...warnings].join(), /secret\d|no effect/);
});

test("startInContainer adds nothing to a complete SASL configuration", () => {
  const env = bitnami("SASL_PLAINTEXT", {
    KAFKA_CFG_SASL_ENABLED_MECHANISMS: "PLAIN",
    KAFKA_CFG_LISTENER_NAME_SASL__PLAINTEXT_PLAIN_SASL_JAAS_CONFIG: "own",
  });
  assert.equal(plan(env).env, { ...env, KAFKA_LOG_DIRS: OWN, CLUSTER_ID });
});

test("startInContainer reads Bitnami's mounted files", () => {
  const { values, env } = plan(
    { KAFKA_CFG_NODE_ID: "7" },
    {
      [`${CONFIG}/server.properties`]: `node.id=7\nssl.keystore.location=/opt${CONFIG}/my.jks`,
      [`${CONFIG}/my.jks`]: "",
      [`${CONFIG}/kafka_jaas.conf`]: "",
    },
  );
  assert.is(values["ssl.keystore.location"], `${CONFIG}/my.jks`);
  assert.match(env["KAFKA_OPTS"] ?? "", `login.config=${CONFIG}/kafka_jaas.conf`);
});

test("startInContainer implies nothing for a stray KAFKA_CFG_ variable", () => {
  const env = {
    ...NODE,
    KAFKA_LISTENERS: "SSL://:9092",
    KAFKA_CFG_NUM_PARTITIONS: "3",
  };
  assert.equal(plan(env).env, { ...env, KAFKA_LOG_DIRS: OWN, CLUSTER_ID });
});

test("startInContainer honours a replaced file of the single node", () => {
  const file = SINGLE_NODE.join();
  assert.equal(plan({}, { [file]: "log.dirs=/tmp/own-logs\ncluster.id=own" }).env, {});
  const shipped = { [file]: `log.dirs=${OWN}`, ...formatted("/tmp/kafka-logs") };
  assert.equal(plan({}, shipped).env, { KAFKA_LOG_DIRS: "/tmp/kafka-logs" });
});

const CFG = { KAFKA_CFG_NODE_ID: "1" };
const UNSUPPORTED: readonly (readonly [RegExp, Texts, Texts?])[] = [
  [/no truststore.*KAFKA_TLS_CLIENT_AUTH=none/, bitnami("SSL")],
  [/required, but there is no truststore/, bitnami("SSL", { KAFKA_TLS_CLIENT_AUTH: "required" })],
  [
    /requested, but there is no/,
    bitnami("SASL_SSL", { KAFKA_TLS_SASL_SSL_CLIENT_AUTH: "requested" }),
  ],
  [/TRUSTSTORE_LOCATION: remove/, { ...CFG, KAFKA_SSL_TRUSTSTORE_LOCATION: "/old" }],
  [/ELECTION_ENABLE: remove/, { ...CFG, KAFKA_UNCLEAN_LEADER_ELECTION_ENABLE: "true" }],
  [/RETENTION_MINUTES: remove/, { ...CFG, KAFKA_OFFSETS_RETENTION_MINUTES: "1" }],
  [/KAFKA_NODE_ID: remove/, { ...CFG, KAFKA_NODE_ID: "2" }],
  [
    /while \/old has a cluster/,
    NODE,
    { ...mounted("/old"), "/old/meta.properties": "broker.id=1" },
  ],
  [/KAFKA_CLIENT_PASSWORDS is not set/, bitnami("SASL_PLAINTEXT")],
  [/one password for each name/, bitnami("SASL_PLAINTEXT", { KAFKA_CLIENT_PASSWORDS: "a,b" })],
  [/_FILE=\/none: .* does not exist/, { ...CFG, KAFKA_CLIENT_PASSWORDS_FILE: "~/none" }],
  [/replace it with KAFKA_CFG_NODE_ID=/, { ...CFG, KAFKA_NODE_ID_COMMAND: "echo 1" }],
  [/FORMAT_QUORUM_ENABLE/, { ...CFG, KAFKA_LOG_DIRS: "~/a", KAFKA_INITIAL_CONTROLLERS: "1@a:1:b" }],
  [/set KAFKA_CFG_LOG_RETENTION_MS /, { ...CFG, KAFKA_LOG_RETENTION_MS: "1" }],
  [/set KAFKA_LOG_RETENTION_HOURS /, { ...NODE, KAFKA_CFG_LOG_RETENTION_HOURS: "1" }],
  [/set KAFKA_CFG_SSL_CLIENT_AUTH /, bitnami("SSL", { KAFKA_SSL_CLIENT_AUTH: "none" })],
  [/ KAFKA_SUPER_USERS: remove/, { ...CFG, KAFKA_CFG_SUPER_USERS: "a", KAFKA_SUPER_USERS: "b" }],
  [/to required or none/, bitnami("SSL", { KAFKA_CONTROLLER_LISTENER_NAMES: "CONTROLLER" })],
  [/KAFKA_CFG_NODE_ID differs/, CFG, { [`${CONFIG}/server.properties`]: "node.id=2" }],
  [/a\.sh is not run/, CFG, { "/docker-entrypoint-initdb.d/a.sh": "" }],
];

for (const [message, env, files] of UNSUPPORTED) {
  test(`startInContainer stops with ${message}`, () => {
    assert.throws(() => plan(env, files), message);
  });
}

test.run();
