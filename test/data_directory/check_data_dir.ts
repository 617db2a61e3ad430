// Starts a node on a copy of an archived data directory of Apache Kafka, and compares everything
// that clients see with what Kafka's own clients saw on it.

import { existsSync } from "node:fs";
import { readFile } from "node:fs/promises";
import { basename, dirname, join } from "node:path";
import { parseArgs } from "node:util";
import { type Cluster, connect } from "@odradek/client";
import { removeFolder, temporaryFolder } from "../harness/folders.ts";
import { freePorts } from "../harness/ports.ts";
import { startProcess } from "../harness/processes.ts";
import { checkCluster } from "./cluster_facts.ts";
import { type Expected, type ExpectedPartition, nameOf, type PartitionName } from "./expected.ts";
import { Facts } from "./facts.ts";
import { segmentsOf, unpack } from "./files.ts";
import { checkGroups } from "./group_facts.ts";
import { KEEP_ALL } from "./keep_all.ts";
import { checkLeaderEpochs, checkOffsets, checkProducers } from "./partition_facts.ts";
import { checkBatches, checkRecords } from "./record_facts.ts";
import { ALICE, checkLogins } from "./security/login_facts.ts";
import { ADMIN, checkTools } from "./security/tool_facts.ts";
import { checkAcls, checkConfigs, checkQuotas, checkScramUsers } from "./setting_facts.ts";
import { checkTransactions } from "./transactions/transaction_facts.ts";

/** Dumps of the files stand beside this one: they are of the directory that was left in order. */
const DUMPED = "expected.json";
const SHOWN_MAX = 50;
/** ACLs are only shown by nodes that obey them. */
const WITH_ACLS = [
  "authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer",
  `super.users=User:ANONYMOUS;User:${ADMIN}`,
];
const SCRAM = ["SCRAM-SHA-256", "SCRAM-SHA-512"];
const SCRAM_MODULE = "org.apache.kafka.common.security.scram.ScramLoginModule required;";

type Named = ExpectedPartition & PartitionName;

/** What is checked against what. */
interface Check {
  readonly dataDir: string;
  readonly expected: Expected;
  /** Undefined: there are no dumps. */
  readonly dumps: string | undefined;
  readonly facts: Facts;
  /** When the node began, wall clock. */
  readonly sinceMs: number;
  /** The folder with the reference's scripts. Undefined: Kafka's tools are left out. */
  readonly peers: string | undefined;
}

/** All facts of `expectedFile`, on a node over a copy of what the archive holds. */
export async function checkDataDirectory(
  archive: string,
  expectedFile: string,
  peers?: string,
): Promise<Facts> {
  const expected = JSON.parse(await readFile(expectedFile, "utf8")) as Expected;
  const dumps = basename(expectedFile) === DUMPED ? join(dirname(expectedFile), "dump") : undefined;
  const folder = await temporaryFolder("data-dir");
  const facts = new Facts();
  try {
    const dataDir = await unpack(archive, folder);
    await checkOnNode({ dataDir, expected, dumps, facts, sinceMs: Date.now(), peers });
  } finally {
    await removeFolder(folder);
  }
  return facts;
}

async function checkOnNode(check: Check): Promise<void> {
  const { facts, dataDir, expected } = check;
  const partitions = partitionsOf(expected);
  for (const { segmentsAsLeft, ...one } of partitions) {
    if (segmentsAsLeft === undefined) continue;
    const name = `${nameOf(one)} segments as they were left`;
    facts.compare(name, segmentsAsLeft, await segmentsOf(dataDir, one));
  }
  const port = await freePorts(2);
  const loginPort = port + 1;
  const overrides = [...KEEP_ALL, ...WITH_ACLS, ...withLogins(port, loginPort)];
  const node = await startProcess({ port, dataDir, overrides });
  const cluster = connect(node.address);
  try {
    await facts.attempt("cluster", () => checkCluster(facts, cluster, expected));
    // Members may leave and offsets may expire while we look: groups come early. What they have
    // committed in transactions is there once these have ended.
    await facts.attempt("transactions", () => checkTransactions(facts, cluster, expected));
    await facts.attempt("groups", () => checkGroups(facts, cluster, expected));
    for (const one of partitions) {
      await facts.attempt(nameOf(one), () => checkPartition(check, cluster, one));
    }
    await facts.attempt("configurations", () => checkConfigs(facts, cluster, expected));
    await facts.attempt("quotas", () => checkQuotas(facts, cluster, expected));
    await facts.attempt("SCRAM users", () => checkScramUsers(facts, cluster, expected));
    await facts.attempt("ACLs", () => checkAcls(facts, cluster, expected));
    await checkSecurity(check, { address: node.address, loginAddress: `127.0.0.1:${loginPort}` });
  } finally {
    cluster.close();
    facts.compare("exit status", 0, await node.stop());
  }
}

/** A second listener, for clients that log in by SCRAM. */
function withLogins(port: number, loginPort: number): string[] {
  const entries = SCRAM.map((one) => `listener.name.login.${one.toLowerCase()}.sasl.jaas.config`);
  return [
    `listeners=PLAINTEXT://127.0.0.1:${port},LOGIN://127.0.0.1:${loginPort}`,
    "listener.security.protocol.map=PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT,LOGIN:SASL_PLAINTEXT",
    "inter.broker.listener.name=PLAINTEXT",
    `sasl.enabled.mechanisms=${SCRAM.join()}`,
    ...entries.map((key) => `${key}=${SCRAM_MODULE}`),
  ];
}

/** Comes last: Kafka's tools change what was compared before. */
async function checkSecurity(
  { facts, expected, dataDir, peers }: Check,
  at: { readonly address: string; readonly loginAddress: string },
): Promise<void> {
  if (expected.scram?.[ALICE.username] === undefined) return;
  await facts.attempt("logins", () => checkLogins(facts, at.loginAddress, expected));
  if (peers === undefined) return;
  const options = { ...at, peers, folder: dirname(dataDir) };
  await facts.attempt("Kafka's tools", () => checkTools(facts, options, expected));
}

async function checkPartition(
  { facts, dataDir, dumps, sinceMs }: Check,
  cluster: Cluster,
  expected: Named,
): Promise<void> {
  const name = nameOf(expected);
  await checkOffsets(facts, cluster, expected);
  await checkLeaderEpochs(facts, cluster, expected);
  await checkProducers(facts, cluster, { ...expected, sinceMs });
  await checkRecords(facts, cluster, expected);
  if (dumps !== undefined) {
    const dump = await readDump(dumps, name);
    await checkBatches(facts, cluster, { ...expected, dump });
  }
  if (expected.segments !== undefined) {
    const { segments } = expected;
    facts.compare(`${name} segments`, segments, await segmentsOf(dataDir, expected));
  }
}

function partitionsOf({ topics }: Expected): Named[] {
  return Object.entries(topics)
    .flatMap(([topic, { partitions }]) => partitions.map((one) => ({ ...one, topic })));
}

/** The lines of a dump. The reference shortens the longest name. */
async function readDump(folder: string, name: string): Promise<string[]> {
  const file = name.replace(/n{100,}_x/, "LONG");
  return (await readFile(join(folder, `${file}.log.txt`), "utf8")).split("\n");
}

function report(facts: Facts): number {
  for (const failure of facts.failures.slice(0, SHOWN_MAX)) console.log(`failed: ${failure}`);
  const { passed, failures: { length: failed } } = facts;
  console.log(`${passed} passed, ${failed} failed`);
  return failed === 0 && passed > 0 ? 0 : 1;
}

async function main(): Promise<number> {
  const { values: { peers }, positionals: [archive, expectedFile] } = parseArgs({
    options: { peers: { type: "string" } },
    allowPositionals: true,
  });
  if (archive === undefined || expectedFile === undefined) {
    console.error("Usage: check_data_dir TAR EXPECTED.json [--peers DIR]");
    return 1;
  }
  if (peers !== undefined && !existsSync(join(peers, "kafka"))) {
    console.error(`There is no ${join(peers, "kafka")}: --peers names the reference's scripts`);
    return 1;
  }
  const facts = await checkDataDirectory(archive, expectedFile, peers);
  return report(facts);
}

if (import.meta.main) process.exit(await main());
