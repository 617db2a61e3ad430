// Measures share groups on Odradek and on the Kafka in KAFKA_HOME: the broker's CPU time per
// acknowledged record, the time from a release to the next delivery, and Odradek's memory with a
// small and a large backlog. The brokers take turns, and their order changes with each round.
//
// For each fetch, Kafka reads the header of every batch within the fetch's byte limit. With the
// default of 50 MiB and a backlog of small batches, that costs far more than all its other work.
// So the consumers limit a fetch to the bytes that they need, which is Kafka's best case.

import { setTimeout as sleep } from "node:timers/promises";
import { parseArgs } from "node:util";
import { anonymousBytes, cpuMs } from "../../harness/costs.ts";
import { kafkaTool } from "../../harness/java/kafka.ts";
import { runCommand } from "../../harness/run_command.ts";
import { quantile } from "../../harness/statistics.ts";
import { Collected, type Figures } from "../bench/results.ts";
import type { Subject } from "../bench/subjects.ts";
import { runComparison } from "../groups/comparison.ts";
import {
  ACCEPT,
  createGroup,
  createQueue,
  DEFAULT_MAX_BYTES,
  type Queue,
  RELEASE,
  ShareConsumer,
} from "../../harness/wire/share_consumers.ts";

const WORKLOADS = [
  { perFetch: 1, shape: { partitions: 4, batches: 10_000, recordsPerBatch: 1, valueBytes: 100 } },
  { perFetch: 500, shape: { partitions: 4, batches: 5000, recordsPerBatch: 100, valueBytes: 100 } },
];
/** The Java consumer's `fetch.max.wait.ms`. */
const MAX_WAIT_MS = 500;
/** Odradek's warm-up, as a part of Kafka's. */
const OWN_WARM_UP = 0.1;
const WARM_UP_SLICES = 6;
const LATENCY_MS_PER_ROUND = 2000;
/** The number of records that Java's consumer takes with its default byte limit. */
const SLOW_RECORDS = 1000;

const { values } = parseArgs({
  options: {
    rounds: { type: "string", default: "5" },
    seconds: { type: "string", default: "4" },
    warmup: { type: "string", default: "180" },
    reactors: { type: "string", default: "1" },
    backlog: { type: "string", default: "20000000" },
    consumers: { type: "string", default: "8" },
  },
});
const ROUNDS = Number(values.rounds);
const BACKLOGS = [100_000, Number(values.backlog)];
const collected = new Collected();

interface Load {
  readonly subject: Subject;
  readonly queue: Queue;
  readonly perFetch: number;
  /** The byte limit of a fetch. */
  readonly maxBytes: number;
}

interface Consumed {
  records: number;
  fetches: number;
}

async function connectConsumers(queue: Queue, count: number): Promise<ShareConsumer[]> {
  const groupId = await createGroup(queue);
  return await Promise.all(
    Array.from({ length: count }, () => ShareConsumer.connect(queue, groupId)),
  );
}

/**
 * Consumes the queue again and again, each time as a new group, until a partition is near its end.
 * Each consumer has one partition, as the assignor gives it if there are enough consumers.
 */
async function consume({ queue, perFetch, maxBytes }: Load, seconds: number): Promise<Consumed> {
  const endMs = performance.now() + 1000 * seconds;
  const consumed = { records: 0, fetches: 0 };
  const recordsMax = (0.95 * queue.records) / queue.partitions.length;
  while (performance.now() < endMs) {
    const groupId = await createGroup(queue);
    const taken = queue.partitions.map(() => 0);
    const run = async (_: unknown, i: number): Promise<void> => {
      const partition = i % taken.length;
      const consumer = await ShareConsumer.connect({ ...queue, partitions: [partition] }, groupId);
      while (Math.max(...taken) < recordsMax && performance.now() < endMs) {
        await consumer.fetch(perFetch, MAX_WAIT_MS, maxBytes);
        taken[partition] = (taken[partition] ?? 0) + consumer.heldCount;
        consumed.records += consumer.heldCount;
        consumed.fetches++;
      }
      if (consumer.heldCount > 0) await consumer.acknowledge(ACCEPT);
      consumer.close();
    };
    await Promise.all(Array.from({ length: Number(values.consumers) }, run));
  }
  return consumed;
}

async function measureCpu(load: Load, seconds: number): Promise<Figures> {
  const [pid = 0] = load.subject.pids;
  const before = { cpu: cpuMs(pid), ms: performance.now() };
  const { records, fetches } = await consume(load, seconds);
  const [cpu, ms] = [cpuMs(pid) - before.cpu, performance.now() - before.ms];
  return {
    "CPU ns/record": (1e6 * cpu) / records,
    "records/s": (1000 * records) / ms,
    "records/fetch": records / fetches,
  };
}

/** The workloads alternate, so that the JVM compiles for both. The log shows when it is done. */
async function warmUp(loads: readonly Load[], own: Subject): Promise<void> {
  for (let slice = 1; slice <= WARM_UP_SLICES; slice++) {
    for (const load of loads) {
      const { subject, perFetch } = load;
      const part = (subject === own ? OWN_WARM_UP : 1) / (WARM_UP_SLICES * WORKLOADS.length);
      const { "CPU ns/record": ns = 0 } = await measureCpu(load, part * Number(values.warmup));
      const what = `${subject.name}, ${perFetch} per fetch: ${ns.toFixed(0)} CPU ns/record`;
      console.error(`warm-up ${slice} of ${WARM_UP_SLICES}: ${what}`);
    }
  }
}

/** Repeats the workloads with Java's share consumer, and the first also with its default limit. */
async function crossCheck(loads: readonly Load[]): Promise<void> {
  console.error("measuring with Java's share consumer");
  for (const load of loads) {
    const row = `Java, ${load.perFetch} per fetch`;
    await measureJava(load, row, load.queue.records / 2);
    if (load.perFetch > 1) continue;
    await measureJava({ ...load, maxBytes: DEFAULT_MAX_BYTES }, `${row}, 50 MiB`, SLOW_RECORDS);
  }
}

async function measureJava(load: Load, row: string, wanted: number): Promise<void> {
  const { subject, queue, perFetch, maxBytes } = load;
  const [pid = 0] = subject.pids;
  const mode = perFetch === 1 ? "record_limit" : "batch_optimized";
  const args = [
    ...["--hide-header", "--timeout", "120000"],
    ...["--bootstrap-server", `${queue.address.host}:${queue.address.port}`],
    ...["--topic", queue.name, "--group", await createGroup(queue)],
    ...["--threads", values.consumers, "--num-records", `${wanted}`, "--fetch-size", `${maxBytes}`],
    ...["--command-property", `max.poll.records=${perFetch}`],
    ...["--command-property", `share.acquire.mode=${mode}`],
  ];
  const before = cpuMs(pid);
  const tool = kafkaTool("kafka-share-consumer-perf-test", args);
  const stdout = await runCommand(...tool, { env: { KAFKA_TOOL_OPTS: "-Xmx512M" } });
  const cpu = cpuMs(pid) - before;
  // The last line is the summary, whose sixth column is the number of records.
  const records = Number(stdout.trim().split("\n").at(-1)?.split(", ")[5]);
  if (!(records >= wanted)) throw new Error(`Java's consumer did not finish: ${stdout}`);
  const metrics = { "CPU ns/record": (1e6 * cpu) / records };
  collected.add(row, { subject: subject.name, round: 0 }, metrics);
}

/** The time from sending a release until another consumer's waiting fetch has the record. */
async function measureRedelivery(subject: Subject, round: number): Promise<void> {
  const shape = { partitions: 1, batches: 1, recordsPerBatch: 1, valueBytes: 100 };
  const queue = await createQueue(subject.addresses[0], shape);
  const latencies: number[] = [];
  for (const endMs = performance.now() + LATENCY_MS_PER_ROUND; performance.now() < endMs;) {
    const consumers = await connectConsumers(queue, 2);
    let [holder, waiter] = consumers as [ShareConsumer, ShareConsumer];
    while (holder.heldCount === 0) await holder.fetch(1, MAX_WAIT_MS);
    // The default limit is five deliveries.
    for (let delivery = 2; delivery <= 5; delivery++) {
      const waiting = (async (): Promise<number> => {
        while (waiter.heldCount === 0) await waiter.fetch(1, MAX_WAIT_MS);
        return performance.now();
      })();
      await sleep(10);
      const startMs = performance.now();
      const [deliveredMs] = await Promise.all([waiting, holder.acknowledge(RELEASE)]);
      latencies.push(deliveredMs - startMs);
      [holder, waiter] = [waiter, holder];
    }
    for (const consumer of consumers) consumer.close();
  }
  const sorted = Float64Array.from(latencies).sort();
  const metrics = { "p50 ms": quantile(sorted, 0.5), "p99 ms": quantile(sorted, 0.99) };
  collected.add("release to delivery", { subject: subject.name, round }, metrics);
}

/** The same number of records is consumed from each backlog, and the last ones are still locked. */
async function measureMemory(subject: Subject): Promise<void> {
  for (const backlog of BACKLOGS) {
    const shape = { partitions: 4, batches: backlog / 4000, recordsPerBatch: 1000, valueBytes: 10 };
    const queue = await createQueue(subject.addresses[0], shape);
    for (let round = 0; round < ROUNDS; round++) {
      const consumers = await connectConsumers(queue, 4);
      for (let i = 0; i < 20; i++) {
        await Promise.all(consumers.map((consumer) => consumer.fetch(500, MAX_WAIT_MS)));
      }
      const metrics = { "anonymous MB": anonymousBytes(subject.pids[0] ?? 0) / 2 ** 20 };
      const row = `backlog of ${backlog.toLocaleString("en")}`;
      collected.add(row, { subject: subject.name, round }, metrics);
      for (const consumer of consumers) consumer.close();
    }
  }
}

async function measure(subjects: readonly Subject[]): Promise<void> {
  const own = subjects[0] as Subject;
  const loads: Load[] = [];
  for (const { perFetch, shape } of WORKLOADS) {
    for (const subject of subjects) {
      const queue = await createQueue(subject.addresses[0], shape);
      const maxBytes = Math.ceil(perFetch / shape.recordsPerBatch) * queue.batchBytes;
      loads.push({ subject, perFetch, queue, maxBytes });
    }
  }
  await warmUp(loads, own);
  for (let round = 0; round < ROUNDS; round++) {
    console.error(`round ${round + 1} of ${ROUNDS}`);
    for (const load of round % 2 === 0 ? loads : loads.toReversed()) {
      const metrics = await measureCpu(load, Number(values.seconds));
      collected.add(`${load.perFetch} per fetch`, { subject: load.subject.name, round }, metrics);
    }
  }
  for (let round = 0; round < ROUNDS; round++) {
    for (const subject of subjects) await measureRedelivery(subject, round);
  }
  if (subjects.length > 1) await crossCheck(loads);
  await measureMemory(own);
}

await runComparison({ rounds: ROUNDS, reactors: Number(values.reactors), collected, measure });
