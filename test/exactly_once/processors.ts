// Two instances of `kafka.processor` under load, one of them a static member. Each round kills an
// instance and a node with SIGKILL. At read_committed, each input must have its output once.

import { fileURLToPath } from "node:url";
import { BrokerRefused, type Cluster, connect, type Topic } from "@odradek/client";
import { untilInSync } from "../harness/health.ts";
import { NODES, type TestCluster } from "../harness/cluster.ts";
import { pause } from "../harness/wait.ts";
import { DEAD_LETTERS, GROUP, INPUT, isPoison, OUTPUTS } from "./processor_topics.ts";
import { RestartedProgram } from "../harness/restarted_program.ts";

export interface ProcessorKillOptions {
  readonly nodes: TestCluster;
  readonly kills: number;
  readonly log: (line: string) => void;
}

const PROGRAM = fileURLToPath(new URL("processor_program.ts", import.meta.url));
const RESULTS = [...OUTPUTS, DEAD_LETTERS];
const PARTITIONS = 4;
const KEYS = 20;
const WRITE_INTERVAL_MS = 50;
const RECORDS_PER_WRITE = 10;
const PROGRESS_MS_MAX = 240_000;

/** Returns the violations. */
export async function runProcessors(options: ProcessorKillOptions): Promise<string[]> {
  const { nodes, log } = options;
  await using kafka = connect(nodes.addresses, { onWarning: () => undefined });
  const topics = [INPUT, ...RESULTS].map(({ name }) => ({ name, partitions: PARTITIONS }));
  for (const outcome of (await kafka.admin.createTopics(topics)).values()) {
    // A request that timed out on a slow machine has been retried.
    if (outcome instanceof BrokerRefused && outcome.error !== "TOPIC_ALREADY_EXISTS") throw outcome;
  }
  const command = [process.execPath, ...process.execArgv, PROGRAM, nodes.addresses];
  const programs = [
    new RestartedProgram({ name: "the static member", command: [...command, "static"] }),
    new RestartedProgram({ name: "the dynamic member", command }),
  ];
  const load = new Load(kafka);
  try {
    await killInRounds({ ...options, kafka, load, programs });
    await load.stop();
    await load.untilProcessed();
  } finally {
    await Promise.allSettled([load.stop(), ...programs.map((program) => program.stop())]);
  }
  const problems = programs.flatMap(({ failures }) => failures);
  for (const topic of RESULTS) problems.push(...(await check(kafka, topic, { load, log })));
  return problems;
}

interface Rounds extends ProcessorKillOptions {
  readonly kafka: Cluster;
  readonly load: Load;
  readonly programs: readonly RestartedProgram[];
}

async function killInRounds({ nodes, kills, log, kafka, load, programs }: Rounds): Promise<void> {
  for (let round = 0; round < kills; round++) {
    const program = programs[round % programs.length] as RestartedProgram;
    const node = NODES[round % NODES.length] as number;
    await load.untilProcessed();
    await pause(Math.random() * WRITE_INTERVAL_MS);
    const startMs = Date.now();
    // The process dies with the node, or separately while the others wait for a new leader.
    if (round % 4 < 2) program.kill();
    await nodes.kill(node);
    if (round % 4 >= 2) program.kill();
    await load.untilProcessed();
    const result = `recovered after ${Date.now() - startMs} ms; ${load.written} records so far`;
    log(`kill ${round + 1} of ${kills}: ${program.name} and node ${node}; ${result}`);
    await nodes.start(node);
    for (const topic of [INPUT.name, "__consumer_offsets", "__transaction_state"]) {
      await untilInSync(kafka.admin, { topic, replicas: NODES.length, msMax: PROGRESS_MS_MAX });
    }
  }
}

/** Writes the numbers from 0 on. */
class Load {
  written = 0;
  readonly #kafka: Cluster;
  readonly #writing: Promise<void>;
  /** The end offset of each input partition. */
  readonly #ends = new Map<number, number>();
  #isStopping = false;

  constructor(kafka: Cluster) {
    this.#kafka = kafka;
    this.#writing = this.#write();
  }

  stop(): Promise<void> {
    this.#isStopping = true;
    return this.#writing;
  }

  /** Resolves when the group has committed a record that was written after the call, or all. */
  async untilProcessed(): Promise<void> {
    const deadline = Date.now() + PROGRESS_MS_MAX;
    const goal = this.written + 2 * KEYS;
    let ends: [number, number][] | undefined;
    while (Date.now() < deadline) {
      if (this.written >= goal || this.#isStopping) ends ??= [...this.#ends];
      const offsets = await this.#kafka.admin.listGroupOffsets(GROUP).catch(() => []);
      const committed = new Map(offsets.map(({ partition, offset }) => [partition, offset]));
      if (ends?.every(([partition, end]) => (committed.get(partition) ?? 0) >= end)) return;
      await pause(200);
    }
    throw new Error(`The processors have not caught up within ${PROGRESS_MS_MAX} ms`);
  }

  async #write(): Promise<void> {
    await using producer = this.#kafka.producer({ deliveryTimeoutMs: PROGRESS_MS_MAX });
    while (!this.#isStopping) {
      const numbers = Array.from({ length: RECORDS_PER_WRITE }, (_, i) => this.written + i);
      const records = numbers.map((value) => ({ key: `${value % KEYS}`, value }));
      for (const { partition, offset, count } of await producer.sendAll(INPUT, records)) {
        this.#ends.set(partition, offset + count);
      }
      this.written += RECORDS_PER_WRITE;
      await pause(WRITE_INTERVAL_MS);
    }
  }
}

async function check(
  kafka: Cluster,
  topic: Topic<string, number>,
  { load, log }: Pick<Rounds, "load" | "log">,
): Promise<string[]> {
  const problems: string[] = [];
  const counts = new Map<number, number>();
  const lastByKey = new Map<string | null, number>();
  const records = await readAll(kafka, topic, "read_committed");
  for (const [key, value] of records) {
    counts.set(value, (counts.get(value) ?? 0) + 1);
    if (value < (lastByKey.get(key) ?? 0)) problems.push(`${topic.name}: ${value} is out of order`);
    lastByKey.set(key, value);
  }
  for (let number = 0; number < load.written; number++) {
    const expected = isPoison(number) === (topic === DEAD_LETTERS) ? 1 : 0;
    const count = counts.get(number) ?? 0;
    if (count !== expected) problems.push(`${topic.name}: ${number} occurs ${count} times`);
  }
  const aborted = (await readAll(kafka, topic, "read_uncommitted")).length - records.length;
  log(`${topic.name}: ${records.length} committed, ${aborted} aborted, of ${load.written} inputs`);
  return problems;
}

async function readAll(
  kafka: Cluster,
  topic: Topic<string, number>,
  isolationLevel: "read_committed" | "read_uncommitted",
): Promise<[string | null, number][]> {
  // A table's sync waits for open transactions, which would hide the records behind them.
  await (await kafka.table(topic)).close();
  const records: [string | null, number][] = [];
  for await (const batch of kafka.read(topic, { until: "end", isolationLevel })) {
    for (const { key, value } of batch) records.push([key, value ?? -1]);
  }
  return records;
}
