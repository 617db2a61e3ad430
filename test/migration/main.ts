// Moves three nodes from Kafka, or from an older Odradek, to this checkout and back under load, and
// checks what the clients saw.

import { join } from "node:path";
import { parseArgs } from "node:util";
import { reason } from "@odradek/base";
import { type Cluster, connect, unwrap } from "@odradek/client";
import { startCluster, type TestCluster } from "../harness/cluster.ts";
import { unusable, wholeNumber } from "../harness/command_line.ts";
import { SETTINGS as CLUSTER_SETTINGS } from "../exactly_once/settings.ts";
import { removeFolder, temporaryFolder } from "../harness/folders.ts";
import { checkout, KAFKA, ODRADEK } from "../harness/software.ts";
import { untilClear } from "../harness/wait.ts";
import { checkFiles } from "../history/files.ts";
import { reportLines } from "../history/main.ts";
import { HistoryRecorder } from "../history/recorder.ts";
import { TEST_REACTORS } from "../harness/processes.ts";
import { Soak } from "../soak/soak.ts";
import { migrateCheck } from "./commands.ts";
import { checkKafkaAlone } from "./kafka_alone.ts";
import { MigrationLoad } from "./load.ts";
import { Migration } from "./migration.ts";

interface Options {
  /** A checkout or commit of an older release. Undefined: Kafka. */
  readonly from: string | undefined;
  readonly voters: "static" | "dynamic";
  readonly signal: "TERM" | "KILL";
  /** Stops after the first node, in a mixed cluster. */
  readonly isOneNode: boolean;
  readonly killMs: number;
  readonly seed: number;
  readonly settings: readonly string[];
}

const SETTINGS = [
  ...CLUSTER_SETTINGS,
  "offsets.topic.num.partitions=3",
  "transaction.state.log.num.partitions=3",
  "share.coordinator.state.topic.num.partitions=3",
  "share.coordinator.state.topic.replication.factor=3",
  // The script elects leaders itself, so that it knows when the share group loses its locks.
  "auto.leader.rebalance.enable=false",
  // Each program then starts from a snapshot that the other has written.
  "metadata.log.max.record.bytes.between.snapshots=4096",
  "log.cleaner.backoff.ms=3000",
  "odradek.log.format=text",
];
/** Makes both programs compact the coordinators' records within a short run. */
const INTERNAL_TOPIC_CONFIGS = { "segment.ms": "15000", "min.cleanable.dirty.ratio": "0.1" };
const ERRORS_SHOWN = 8;
/** The client errors of the three producers. Retries must hide every restart from them. */
const WRITE_ERROR = /^(?:send|produce|transaction): /;

function readOptions(): Options {
  const { values } = parseArgs({
    options: {
      from: { type: "string" },
      voters: { type: "string", default: "dynamic" },
      signal: { type: "string", default: "TERM" },
      "kill-minutes": { type: "string", default: "0" },
      "one-node": { type: "boolean", default: false },
      seed: { type: "string", default: "1" },
      reactors: { type: "string", default: TEST_REACTORS },
      set: { type: "string", multiple: true, default: [] },
    },
  });
  return {
    from: values.from,
    voters: oneOf("--voters", values.voters, ["static", "dynamic"]),
    signal: oneOf("--signal", values.signal, ["TERM", "KILL"]),
    isOneNode: values["one-node"],
    killMs: wholeNumber("--kill-minutes", values["kill-minutes"], 0) * 60_000,
    seed: wholeNumber("--seed", values.seed, 1),
    settings: [`odradek.reactors=${wholeNumber("--reactors", values.reactors, 1)}`, ...values.set],
  };
}

function oneOf<const T extends string>(flag: string, text: string, choices: readonly T[]): T {
  const choice = choices.find((one) => one === text);
  if (choice !== undefined) return choice;
  throw unusable(`Invalid ${flag} "${text}": expected ${choices.join(" or ")}`);
}

async function compactInternalTopics({ admin }: Cluster): Promise<void> {
  const changes = (await admin.listTopics())
    .filter(({ isInternal }) => isInternal)
    .map(({ name }) => ({ type: "topic", name, set: INTERNAL_TOPIC_CONFIGS }) as const);
  for (const outcome of (await admin.alterConfigs(changes)).values()) unwrap(outcome);
}

async function checkBeforeMigration(soak: Soak, nodes: TestCluster): Promise<void> {
  const args = [...nodes.ids.map((id) => nodes.fileOf(id)), "--bootstrap-server", soak.addresses];
  // A voter can lag for a moment.
  await untilClear("odradek migrate check", async () => {
    const { blockers, warnings } = await migrateCheck(...args);
    if (blockers.length > 0) return blockers.map(({ message }) => message).join("; ");
    for (const { message } of warnings) soak.log(`migrate check warns: ${message}`);
    return undefined;
  });
}

async function migrate(
  options: Options,
  { soak, nodes, folder }: { soak: Soak; nodes: TestCluster; folder: string },
): Promise<void> {
  await using cluster = connect(nodes.addresses, { onWarning: () => undefined });
  await using load = new MigrationLoad({ soak, cluster, folder });
  const migration = new Migration({ soak, cluster, nodes, load, signal: options.signal });
  await load.start();
  await migration.untilProgress();
  await compactInternalTopics(cluster);
  if (nodes.origin.kind === "kafka") await checkBeforeMigration(soak, nodes);
  for (let replaced = 1; await migration.replaceNext(ODRADEK); replaced++) {
    if (options.isOneNode) return await load.finish();
    // Each kind of node has the majority for half of the time.
    const isMixed = replaced < nodes.ids.length;
    if (isMixed && options.killMs > 0) await migration.killAtRandom(options.killMs / 2);
  }
  soak.log("all nodes run Odradek");
  while (await migration.replaceNext(nodes.origin));
  soak.log(`all nodes run ${nodes.origin.name}`);
  await load.finish();
  const { origin, current } = migration.kills;
  soak.log(`${origin} kills of ${nodes.origin.name}, ${current} of Odradek`);
  soak.log([...load.counts()].map(([name, count]) => `${count} ${name}`).join(", "));
  soak.log(`compaction removed ${load.compacted} records`);
  if (load.compacted === 0) soak.fail("the compacted topic was not compacted");
  const { activity, durationMs } = soak.stalls.longest();
  soak.log(`longest stall: ${(durationMs / 1000).toFixed(1)} s, ${activity}`);
}

async function checkHistory(soak: Soak): Promise<void> {
  await soak.history.close();
  const report = await checkFiles([soak.history.path], { examplesMax: 5 });
  for (const line of reportLines(report, new Set())) soak.log(`history: ${line}`);
  if (report.counts.size > 0) soak.fail("the history has anomalies");
  if (report.unknown > 0) soak.fail(`${report.unknown} writes failed`);
}

/** Kafka continues after a failed load or snapshot, so only its log shows these. */
const FATAL_LINE =
  /^\[[^\]]*\] FATAL |^\S+ fatal |Encountered .*fault|Failed to load|Error loading/;
/** A change of leader interrupts a load. */
const INTERRUPTED_LOAD = /Stopped loading records .* no longer the leader/;

function fatalLines(nodes: TestCluster): string[] {
  return nodes.ids.flatMap((id) => {
    const lines = nodes.logOf(id).split("\n");
    const fatal = lines.find((line) => FATAL_LINE.test(line) && !INTERRUPTED_LOAD.test(line));
    return fatal === undefined ? [] : [`node ${id} logged: ${fatal.slice(0, 300)}`];
  });
}

/** Returns the problems found. */
async function run(options: Options, folder: string): Promise<string[]> {
  const { from } = options;
  const origin = from === undefined ? KAFKA : await checkout(from);
  await using nodes = await startCluster({
    folder,
    software: origin,
    quorum: options.voters,
    config: [...SETTINGS, ...options.settings],
  });
  await using history = new HistoryRecorder(join(folder, "history.jsonl"));
  const never = Number.POSITIVE_INFINITY;
  const unlimited = { durationMs: never, faultIntervalMs: never, bytesPerSecond: 0 };
  const soak = new Soak({ ...unlimited, seed: options.seed }, nodes, history);
  soak.log(`three nodes of ${origin.name} with ${options.voters} voters run on ${nodes.addresses}`);
  try {
    await migrate(options, { soak, nodes, folder });
    await checkHistory(soak);
    if (origin.kind === "kafka" && !options.isOneNode) soak.log(await checkKafkaAlone(nodes));
  } catch (error) {
    soak.fail(reason(error));
  }
  await nodes.killAll();
  const errors = [...soak.timeline.errors].sort(([, a], [, b]) => b - a).slice(0, ERRORS_SHOWN);
  for (const [error, count] of errors) soak.log(`client error, ${count} times: ${error}`);
  for (const [error, count] of soak.timeline.errors) {
    if (WRITE_ERROR.test(error)) soak.fail(`${count} writes failed: ${error}`);
  }
  for (const failure of [...nodes.unexpectedExits, ...fatalLines(nodes)]) soak.fail(failure);
  return soak.problems;
}

async function main(): Promise<number> {
  const options = readOptions();
  // Clients warn of every node that is down.
  process.removeAllListeners("warning");
  // The handlers of "exit" kill the nodes and applications.
  for (const signal of ["SIGINT", "SIGTERM"]) process.once(signal, () => process.exit(130));
  const folder = await temporaryFolder("migration");
  const problems = await run(options, folder);
  if (problems.length === 0) await removeFolder(folder);
  console.log(problems.length === 0 ? "ok" : `FAIL: histories and node logs are in ${folder}`);
  return problems.length === 0 ? 0 : 1;
}

// A client that hangs must not keep the process alive.
try {
  process.exit(await main());
} catch (error) {
  console.error(reason(error));
  process.exit(2);
}
