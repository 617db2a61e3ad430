// Starts Kafka clusters that have blockers, and checks that `odradek migrate check` names each.

import { mkdir, readFile, rename, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { reason } from "@odradek/base";
import { type Cluster, connect, unwrap } from "@odradek/client";
import type { MigrationCode } from "@odradek/operations/migrate/codes";
import { formatCluster, type TestCluster } from "../harness/cluster.ts";
import { textOf } from "../harness/commands.ts";
import { removeFolder, temporaryFolder } from "../harness/folders.ts";
import { kafkaClasses, kafkaVersion, startJava } from "../harness/java/kafka.ts";
import { startZooKeeper } from "../harness/java/zookeeper.ts";
import { freePorts } from "../harness/ports.ts";
import { KAFKA, kafkaWith } from "../harness/software.ts";
import { untilClear } from "../harness/wait.ts";
import { migrateCheck } from "./commands.ts";
import { compilePlugins, TIERED_STORAGE } from "./plugins.ts";

interface Context {
  readonly folder: string;
  readonly classes: string;
  /** Major and minor version, such as 309 for 3.9. */
  readonly version: number;
}

interface Scenario {
  readonly applies: (version: number) => boolean;
  readonly run: (context: Context) => Promise<void>;
}

interface Expectation {
  /** Exactly these codes. */
  readonly blockers: readonly MigrationCode[];
  /** At least these codes. */
  readonly warnings?: readonly MigrationCode[];
  /** Each must appear in a finding's message. */
  readonly names?: readonly string[];
}

const KEYSTORE = new URL("../../packages/network/testdata/tls/server.pem", import.meta.url);
/** The longest wait for Kafka to show a state that the scenario has caused. */
const EXPECT_MS_MAX = 45_000;
/** Kafka notices a failed directory when it next writes a checkpoint. */
const CHECKPOINTS = ["replica.high.watermark.checkpoint.interval.ms=500"];
const KERBEROS = [
  "listener.security.protocol.map=PLAINTEXT:SASL_PLAINTEXT,CONTROLLER:PLAINTEXT",
  "inter.broker.listener.name=PLAINTEXT",
  "sasl.enabled.mechanisms=GSSAPI",
  "sasl.kerberos.service.name=kafka",
];

const SCENARIOS: Readonly<Record<string, Scenario>> = {
  metadata: { applies: () => true, run: oldMetadata },
  cluster: { applies: (version) => version >= 309, run: troubledCluster },
  outage: { applies: (version) => version >= 309, run: outage },
  feature: { applies: (version) => version >= 404, run: unreleasedFeature },
  zookeeper: { applies: (version) => version < 400, run: zooKeeper },
};

/** Prints the command's output, and throws unless it meets the expectation. */
async function expectCheck(title: string, args: string[], expected: Expectation): Promise<void> {
  const mismatch = async (): Promise<string | undefined> => {
    const { blockers, warnings, exitCode } = await migrateCheck(...args);
    const found = [...new Set(blockers.map(({ code }) => code))].sort().join();
    if (found !== expected.blockers.toSorted().join()) return `the blockers are: ${found}`;
    if (exitCode !== Math.min(1, blockers.length)) return `the exit status is ${exitCode}`;
    const messages = [...blockers, ...warnings].map(({ message }) => message).join("\n");
    const missing = [
      ...(expected.warnings ?? []).filter((code) => !warnings.some((one) => one.code === code)),
      ...(expected.names ?? []).filter((name) => !messages.includes(name)),
    ];
    return missing.length === 0 ? undefined : `missing: ${missing.join(", ")}`;
  };
  try {
    await untilClear(title, mismatch, EXPECT_MS_MAX);
  } finally {
    console.log(`== ${title}\n${await textOf("migrate", "check", ...args)}`);
  }
}

/** One node whose metadata.version was never raised, and the remedy that the command prints. */
async function oldMetadata({ folder, classes, version }: Context): Promise<void> {
  await using nodes = await formatCluster({
    folder,
    software: kafkaWith({ classes }),
    nodes: 1,
    quorum: "static",
    // Before 3.6, Kafka formats with its own newest level.
    ...(version >= 306 ? { release: "3.6" } : {}),
  });
  nodes.addConfig(1, await securitySettings(nodes));
  await nodes.startAll();
  const server = ["--bootstrap-server", nodes.addresses];
  const args = [nodes.fileOf(1), ...server];
  if (version < 309) {
    return await expectCheck("an old Kafka", args, { blockers: ["metadata-version", "old-kafka"] });
  }
  await expectCheck("metadata.version 3.6", args, { blockers: ["metadata-version"] });
  console.log(await textOf("features", "upgrade", "--metadata", "3.9", ...server));
  await expectCheck("after the upgrade", args, { blockers: [], warnings: ["downtime"] });
  await expectCheck("without the file", server, { blockers: [], warnings: ["not-checked"] });
}

/** A SASL_SSL listener whose secrets Kafka hides from DescribeConfigs, which is no blocker. */
async function securitySettings({
  addresses,
  controllerAddresses,
}: TestCluster): Promise<string[]> {
  const pem = (await readFile(KEYSTORE, "utf8")).replaceAll("\n", "\\n");
  const at = pem.indexOf("-----BEGIN CERT");
  const secure = `SECURE://127.0.0.1:${await freePorts(1)}`;
  const module = "org.apache.kafka.common.security.scram.ScramLoginModule";
  return [
    `listeners=PLAINTEXT://${addresses},CONTROLLER://${controllerAddresses},${secure}`,
    `advertised.listeners=PLAINTEXT://${addresses},${secure}`,
    "listener.security.protocol.map=PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT,SECURE:SASL_SSL",
    "listener.name.secure.ssl.keystore.type=PEM",
    `listener.name.secure.ssl.keystore.key=${pem.slice(0, at)}`,
    `listener.name.secure.ssl.keystore.certificate.chain=${pem.slice(at)}`,
    "listener.name.secure.sasl.enabled.mechanisms=SCRAM-SHA-512",
    `listener.name.secure.scram-sha-512.sasl.jaas.config=${module} required;`,
    "authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer",
    "super.users=User:ANONYMOUS",
  ];
}

/** Two combined nodes and a dedicated controller, with every other blocker. */
async function troubledCluster({ folder, classes }: Context): Promise<void> {
  await using nodes = await formatCluster({
    folder,
    software: kafkaWith({ classes: await compilePlugins(classes, folder) }),
    nodes: [{}, { role: "controller" }, {}],
    quorum: "dynamic",
    // Whichever controller is active must accept a tiered topic.
    configOf: (id) => (id === 2 ? TIERED_STORAGE : brokerSettings(join(folder, `${id}`))),
  });
  // Kafka does not format dynamic voters with this key, but starts with it.
  nodes.addConfig(2, [
    `controller.quorum.voters=${nodes.voters}`,
    "create.topic.policy.class.name=Plugins$Policy",
  ]);
  // An internal topic grows only if its replication factor is not configured.
  nodes.addConfig(1, ["offsets.topic.replication.factor"]);
  await nodes.startAll();
  await using cluster = connect(nodes.addresses, { onWarning: () => undefined });
  await createTopics(cluster, join(folder, "1"));
  const server = ["--bootstrap-server", nodes.addresses];
  const both = [...server, "--bootstrap-controller", nodes.controllerAddresses];
  const blockers: MigrationCode[] = ["tiered-topic", "rejected-config", "stale-voters"];
  const names = ["archive", "remote.log.storage.system.enable", "create.topic.policy.class.name"];
  await expectCheck("the running nodes", both, {
    blockers,
    names,
    warnings: ["downtime", "internal-topic-growth", "future-replica"],
  });
  await expectCheck("a file, without the controller", [nodes.fileOf(2), ...server], {
    blockers: [...blockers, "unknown-controller"],
    names,
  });
  const file = await readFile(nodes.fileOf(2), "utf8");
  const corrected = join(folder, "corrected.properties");
  await writeFile(corrected, file.replaceAll(/^(controller\.quorum\.voters|create\.).*$/gm, ""));
  await expectCheck("a corrected file", [corrected, ...both], {
    blockers: ["tiered-topic", "rejected-config"],
  });
  await nodes.stop(3);
  const move = { topic: "single", partition: 0, replicas: [3] };
  unwrap((await cluster.admin.alterReassignments([move])).get(move));
  await expectCheck("a stopped node and a reassignment", both, {
    blockers: [...blockers, "node-down", "under-replicated", "reassignment", "voter-lag"],
    names: ["fenced", "replicated-0", "single-0", "node 3", "controller 3"],
  });
}

function brokerSettings(folder: string): string[] {
  return [`log.dirs=${folder}/data,${folder}/second`, ...TIERED_STORAGE];
}

/** Also starts a move between the log directories of node 1, which a throttle keeps in progress. */
async function createTopics(cluster: Cluster, folder: string): Promise<void> {
  const { admin } = cluster;
  const topics = [
    { name: "archive", replicas: [[1]], configs: { "remote.storage.enable": "true" } },
    { name: "replicated", replicas: [[1, 3]] },
    { name: "single", replicas: [[1]] },
    { name: "moving", replicas: [[1]] },
    { name: "__consumer_offsets", replicas: [[1]] },
  ];
  for (const outcome of (await admin.createTopics(topics)).values()) unwrap(outcome);
  const set = { "replica.alter.log.dirs.io.max.bytes.per.second": "1" };
  const throttle = { type: "broker", name: "1", set } as const;
  unwrap((await admin.alterConfigs([throttle])).get(throttle));
  await using producer = cluster.producer();
  for (let i = 0; i < 8; i++) await producer.send({ topic: "moving", value: "x".repeat(900_000) });
  const empty = (await admin.describeLogDirs(1)).find(({ replicas }) =>
    replicas.every(({ topic }) => topic !== "moving"),
  );
  const move = { topic: "moving", partition: 0, node: 1, path: empty?.path ?? folder };
  unwrap((await admin.alterReplicaLogDirs([move])).get(move));
}

/** A broker with a failed disk, whose only controller then stops. */
async function outage({ folder, classes }: Context): Promise<void> {
  const second = join(folder, "1", "second");
  await using nodes = await formatCluster({
    folder,
    software: kafkaWith({ classes }),
    nodes: [{ role: "broker" }, { role: "controller" }],
    quorum: "static",
    configOf: (id) => (id === 1 ? [`log.dirs=${folder}/1/data,${second}`, ...CHECKPOINTS] : []),
  });
  await nodes.startAll();
  const server = ["--bootstrap-server", nodes.addresses];
  const both = [...server, "--bootstrap-controller", nodes.controllerAddresses];
  const kerberos = join(folder, "kerberos.properties");
  const file = await readFile(nodes.fileOf(1), "utf8");
  await writeFile(kerberos, `${file}${KERBEROS.join("\n")}`);
  await expectCheck("Kerberos without a JAAS entry", [kerberos, ...both], {
    blockers: ["rejected-config"],
    names: ["GSSAPI"],
  });
  await using cluster = connect(nodes.addresses, { onWarning: () => undefined });
  const topic = { name: "spread", replicas: [[1], [1]] };
  unwrap((await cluster.admin.createTopics([topic])).get(topic));
  await using producer = cluster.producer();
  for (const partition of [0, 1]) await producer.send({ topic: topic.name, partition, value: "" });
  await rename(second, `${second}.failed`);
  const blockers: MigrationCode[] = ["offline-log-dir", "under-replicated"];
  await expectCheck("a failed disk", both, { blockers, names: [second] });
  await nodes.kill(2);
  await expectCheck("no controller", server, { blockers: [...blockers, "no-quorum"] });
}

/** A node at the metadata.version of the next release, which Kafka offers for testing. */
async function unreleasedFeature({ folder, classes, version }: Context): Promise<void> {
  await using nodes = await formatCluster({
    folder,
    software: kafkaWith({ classes }),
    nodes: 1,
    quorum: "static",
    release: `${Math.floor(version / 100)}.${(version % 100) + 1}-IV0`,
    config: ["unstable.feature.versions.enable=true"],
  });
  await nodes.startAll();
  await expectCheck("an unreleased metadata.version", ["--bootstrap-server", nodes.addresses], {
    blockers: ["unsupported-feature"],
    warnings: ["kafka-release"],
  });
}

async function zooKeeper({ folder, classes }: Context): Promise<void> {
  await using processes = new AsyncDisposableStack();
  const zoo = await startZooKeeper(classes, folder);
  processes.defer(zoo.kill);
  const [port, kafkaFile] = [await freePorts(1), join(folder, "server.properties")];
  const config = [
    `zookeeper.connect=${zoo.address}`,
    `listeners=PLAINTEXT://127.0.0.1:${port}`,
    `log.dirs=${folder}/data`,
  ];
  await writeFile(kafkaFile, config.join("\n"));
  const ready = { port, readyLine: KAFKA.readyLine };
  processes.defer((await startJava(classes, ["kafka.Kafka", kafkaFile], ready)).kill);
  const args = ["--bootstrap-server", `127.0.0.1:${port}`];
  await expectCheck("ZooKeeper", args, { blockers: ["zookeeper"] });
}

async function main(wanted: readonly string[]): Promise<void> {
  const classes = await kafkaClasses();
  const release = await kafkaVersion();
  const [major = 0, minor = 0] = release.split(".").map(Number);
  const version = major * 100 + minor;
  const possible = Object.keys(SCENARIOS).filter((name) => SCENARIOS[name]?.applies(version));
  const unknown = wanted.find((name) => !possible.includes(name));
  if (unknown !== undefined) {
    throw new Error(`Invalid scenario "${unknown}": Kafka ${release} has ${possible.join(", ")}`);
  }
  const root = await temporaryFolder("blockers");
  for (const name of wanted.length === 0 ? possible : wanted) {
    const folder = join(root, name);
    await mkdir(folder);
    await SCENARIOS[name]?.run({ folder, classes, version }).catch((cause: unknown) => {
      throw new Error(`FAIL ${name}: ${reason(cause)}\nThe nodes' logs are in ${folder}`);
    });
    console.log(`ok ${name}, on Kafka ${release}`);
  }
  await removeFolder(root);
}

// The handlers of "exit" kill the nodes.
for (const signal of ["SIGINT", "SIGTERM"]) process.once(signal, () => process.exit(130));
try {
  await main(process.argv.slice(2));
  process.exit(0);
} catch (error) {
  console.error(reason(error));
  process.exit(1);
}
