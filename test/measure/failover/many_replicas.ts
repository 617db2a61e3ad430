// Three controllers, and three brokers that each have a replica of thousands of partitions. Under
// load, one broker is killed and all are restarted. Then every acknowledged record is read back.

import { mkdir } from "node:fs/promises";
import { join, resolve } from "node:path";
import { parseArgs } from "node:util";
import { Admin, type Cluster, Consumer, connect, Producer } from "@odradek/client";
import { Metadata } from "@odradek/protocol/messages/metadata";
import type { Response } from "@odradek/protocol/schema/mod";
import { BROKERS, DEDICATED_ROLES, startCluster, type TestCluster } from "../../harness/cluster.ts";
import { wholeNumber } from "../../harness/command_line.ts";
import { NumberedLoad } from "../../harness/load.ts";
import { LAZY_REACTORS } from "../../harness/processes.ts";
import { kafkaWith, ODRADEK, softwareOf } from "../../harness/software.ts";
import { p99 } from "../../harness/statistics.ts";
import { ensureTopics } from "../../harness/topics.ts";
import { Verdicts } from "../../harness/verdicts.ts";
import { eventually, pause } from "../../harness/wait.ts";
import { problemsOf } from "../../history/read_back.ts";
import { HistoryRecorder } from "../../history/recorder.ts";
import { KAFKA_JVM } from "../bench/subjects.ts";
import { incidentsBetween, unintended } from "../scale/incidents.ts";
import { ActiveController } from "../scale/quorum.ts";

const TOPIC = "replicated";
const STEP_MS_MAX = 180_000;
/** A longer backoff would count as failover time. */
const CONNECTION = { retryBackoff: { maxMs: 100 }, reconnectBackoff: { maxMs: 100 } } as const;
const RESTARTS = [
  { id: BROKERS[0], signal: "SIGKILL" },
  ...BROKERS.map((id) => ({ id, signal: "SIGTERM" }) as const),
] as const;

type PartitionState = Response<typeof Metadata>["topics"][number]["partitions"][number];

interface Run {
  readonly nodes: TestCluster;
  readonly cluster: Cluster;
  readonly producer: Producer;
  readonly history: HistoryRecorder;
  readonly partitions: number;
}

async function main(): Promise<number> {
  const { partitions, recordsPerSecond, software, folder } = parseOptions();
  console.log(`${software.name}: ${partitions} replicas per broker, ${recordsPerSecond} records/s`);
  // This fails if an earlier run has left its data there.
  if (folder) await mkdir(folder);
  await using nodes = await startCluster({
    ...(folder && { folder }),
    software,
    quorum: "static",
    nodes: DEDICATED_ROLES,
    config: ["min.insync.replicas=2", LAZY_REACTORS],
  });
  using controller = new ActiveController(nodes);
  await using history = new HistoryRecorder(join(nodes.folder, "history.jsonl"));
  await using cluster = connect(nodes.addresses, CONNECTION);
  // On a shared connection, Metadata requests would wait behind writes.
  await using writing = connect(nodes.addresses, CONNECTION);
  const run = { nodes, cluster, producer: new Producer(writing), history, partitions };
  const offsets = [(await controller.describe()).highWatermark];
  await stopwatch()("all partitions are created and accept writes", createTopic(run));
  const target = { topic: TOPIC, partitions, recordsPerSecond };
  const load = new NumberedLoad(nodes.addresses, { ...target, history });
  await stopwatch()("the load has reached all partitions", load.reaches(partitions));
  printLatencies(load);
  for (const one of RESTARTS) {
    offsets.push((await controller.describe()).highWatermark);
    await restart(run, one);
    printLatencies(load);
  }
  console.log("verification");
  await stopwatch()("the load has stopped", load.stop());
  await stopwatch()("all records are read", readBack(run));
  const { leaderId, highWatermark } = await controller.describe();
  await nodes.killAll();
  const verdicts = new Verdicts();
  verdicts.none("no node exits", nodes.unexpectedExits);
  verdicts.none("every acknowledged record is read once and in order", await problemsOf(history));
  const writes = `${load.acknowledged} acknowledged, ${load.failed} failed`;
  verdicts.target("no write of the load fails", load.failed === 0, writes);
  const extra = await extraIncidents(nodes.metadataFolderOf(leaderId), [...offsets, highWatermark]);
  verdicts.target("no unintended election or fencing", extra.length === 0, extra.join("; ") || "0");
  return verdicts.end();
}

function parseOptions() {
  const { values } = parseArgs({
    options: {
      partitions: { type: "string", default: "5000" },
      "records-s": { type: "string", default: "500" },
      folder: { type: "string" },
      of: { type: "string" },
    },
  });
  const jvm = (process.env["KAFKA_HEAP_OPTS"] ?? KAFKA_JVM).split(" ");
  return {
    partitions: wholeNumber("--partitions", values.partitions, BROKERS.length),
    recordsPerSecond: wholeNumber("--records-s", values["records-s"], 1),
    software: softwareOf(values.of) === ODRADEK ? ODRADEK : kafkaWith({ jvm }),
    folder: values.folder && resolve(values.folder),
  };
}

async function createTopic(run: Run): Promise<void> {
  const topic = { name: TOPIC, partitions: run.partitions, replicationFactor: BROKERS.length };
  await eventually(() => ensureTopics(new Admin(run.cluster), [topic]));
  await writeTo(run, await untilAll(run, BROKERS, hasFullIsr), "first");
}

async function restart(run: Run, { id, signal }: (typeof RESTARTS)[number]): Promise<void> {
  const { nodes } = run;
  const others = BROKERS.filter((one) => one !== id);
  const all = await stopwatch()("the preferred replicas lead", electPreferred(run));
  const led = all.filter(({ leaderId }) => leaderId === id);
  console.log(`${signal} to broker ${id}, which leads ${led.length} partitions`);
  const sinceSignal = stopwatch();
  const exit = signal === "SIGKILL" ? nodes.kill(id) : stopCleanly(nodes, id);
  const moved = untilAll(run, others, ({ leaderId }) => leaderId >= 0 && leaderId !== id);
  const written = Promise.race([exit, moved]).then(() => writeTo(run, led, `${signal}-${id}`));
  await Promise.all([
    sinceSignal("it has exited", exit),
    sinceSignal("its partitions have new leaders", moved),
    sinceSignal("each of them has acknowledged a write", written),
  ]);
  console.log(`start of broker ${id}`);
  const sinceStart = stopwatch();
  await sinceStart("it serves requests", nodes.start(id));
  await sinceStart("all ISRs are full", untilAll(run, BROKERS, hasFullIsr));
}

async function stopCleanly(nodes: TestCluster, id: number): Promise<void> {
  const { code, output } = await nodes.stop(id);
  // A JVM reports the SIGTERM in its exit status.
  if (code === (nodes.origin.kind === "kafka" ? 143 : 0)) return;
  throw new Error(`Broker ${id} exited with status ${code}:\n${output.slice(-2000)}`);
}

function hasFullIsr({ isrNodes }: PartitionState): boolean {
  return isrNodes.length === BROKERS.length;
}

function electPreferred(run: Run): Promise<readonly PartitionState[]> {
  return eventually(async () => {
    await new Admin(run.cluster).electLeaders("preferred", "all");
    return checkAll(run, BROKERS, (one) => hasFullIsr(one) && one.leaderId === one.replicaNodes[0]);
  });
}

function untilAll(...args: Parameters<typeof checkAll>): Promise<readonly PartitionState[]> {
  return eventually(() => checkAll(...args));
}

/** Returns the partitions. Throws unless each broker reports that all meet the condition. */
async function checkAll(
  { cluster, partitions }: Run,
  brokers: readonly number[],
  condition: (partition: PartitionState) => boolean,
): Promise<readonly PartitionState[]> {
  const request = { topics: [{ name: TOPIC }], allowAutoTopicCreation: false };
  let met: readonly PartitionState[] = [];
  for (const node of brokers) {
    const { topics } = await cluster.ask({ node }, Metadata, request);
    met = topics[0]?.partitions.filter(condition) ?? [];
    if (met.length < partitions) throw new Error(`Broker ${node}: ${met.length} of ${partitions}`);
  }
  return met;
}

/** Writes to the partitions at once. The load takes seconds to visit them all. */
async function writeTo(run: Run, targets: readonly PartitionState[], name: string): Promise<void> {
  const { producer, history } = run;
  const writes = targets.map(async ({ partitionIndex: partition }) => {
    const record = { topic: TOPIC, partition, value: `${name}-${partition}` };
    const { offset } = await producer.send(record);
    history.add({ ...record, type: "ok", process: "probe", op: "produce", offset });
  });
  await Promise.all(writes);
}

/** Unlike `readAll`, it reads the partitions concurrently. */
async function readBack({ cluster, history }: Run): Promise<void> {
  const all = new Consumer(cluster).consume({ topic: TOPIC, offset: "earliest", until: "end" });
  const decoder = new TextDecoder();
  for await (const { topic, partition, offset, value } of all) {
    const records = [[offset, decoder.decode(value ?? undefined).trimEnd()]] as const;
    history.add({ type: "ok", process: "reader", op: "fetch", topic, partition, records });
  }
}

/** `offsets` delimit the topic's creation and each of `RESTARTS`, which may fence its broker. */
async function extraIncidents(folder: string, offsets: readonly number[]): Promise<string[]> {
  return (await incidentsBetween(folder, offsets)).flatMap((actual, i) => {
    const step = RESTARTS[i - 1];
    const name = step ? `${step.signal} to broker ${step.id}` : "creation";
    const expected = { elections: 0, fenced: step ? [step.id] : [] };
    const { elections, fenced } = unintended(actual, expected);
    if (elections === 0 && fenced.length === 0) return [];
    return `${name}: ${elections} elections, fenced brokers [${fenced}]`;
  });
}

/** Returns a function that awaits a step, and prints the time since this call. */
function stopwatch(): <T>(what: string, step: Promise<T>) => Promise<T> {
  const startMs = performance.now();
  return async (what, step) => {
    const timeout = pause(STEP_MS_MAX).then(() => {
      throw new Error(`Timed out after ${STEP_MS_MAX} ms waiting until ${what}`);
    });
    const result = await Promise.race([step, timeout]);
    printTime(what, performance.now() - startMs);
    return result;
  };
}

function printLatencies(load: NumberedLoad): void {
  printTime("p99 latency of the load", p99(load.takeLatencies()));
}

function printTime(what: string, ms: number): void {
  console.log(`${ms.toFixed(0).padStart(8)} ms  ${what}`);
}

process.exit(await main());
