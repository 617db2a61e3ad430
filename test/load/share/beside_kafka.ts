// Measures share groups on Odradek and on the Kafka in KAFKA_HOME: the broker's CPU time per
// acknowledged record, the time from a release to the next delivery, and Odradek's memory with a
// small and a large backlog. The brokers take turns, and their order changes with each round.

import { availableParallelism } from "node:os";
import { setTimeout as sleep } from "node:timers/promises";
import { parseArgs } from "node:util";
import { reason } from "@odradek/base";
import { anonymousBytes, cpuMs } from "../../../scripts/bench/costs.ts";
import { Collected, percentile } from "../../../scripts/bench/results.ts";
import { ownSubject, type Subject } from "../../../scripts/bench/subjects.ts";
import { tableOf } from "../../../scripts/bench/table.ts";
import { kafkaSubject } from "../../../scripts/bench/workloads/kafka_subject.ts";
import {
  ACCEPT,
  createGroup,
  createQueue,
  type Queue,
  RELEASE,
  ShareConsumer,
} from "./consumers.ts";

const WORKLOADS = [
  { perFetch: 1, shape: { partitions: 4, batches: 10_000, recordsPerBatch: 1, valueBytes: 100 } },
  { perFetch: 500, shape: { partitions: 4, batches: 5000, recordsPerBatch: 100, valueBytes: 100 } },
];
/** The Java consumer's `fetch.max.wait.ms`. */
const MAX_WAIT_MS = 500;
/** Odradek's warm-up, as a part of Kafka's. */
const OWN_WARM_UP = 0.15;
const LATENCY_MS_PER_ROUND = 2000;
const BACKLOGS = [100_000, 20_000_000];

const { values } = parseArgs({
  options: {
    rounds: { type: "string", default: "5" },
    seconds: { type: "string", default: "4" },
    warmup: { type: "string", default: "130" },
    reactors: { type: "string", default: "1" },
    consumers: { type: "string", default: "8" },
  },
});
const ROUNDS = Number(values.rounds);
const collected = new Collected();

interface Load {
  readonly subject: Subject;
  readonly queue: Queue;
  readonly perFetch: number;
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

/** Consumes the queue again and again, each time as a new group. It stops short of the end. */
async function consume({ queue, perFetch }: Load, seconds: number): Promise<Consumed> {
  const endMs = performance.now() + 1000 * seconds;
  const consumed = { records: 0, fetches: 0 };
  while (performance.now() < endMs) {
    const recordsMax = consumed.records + 0.95 * queue.records;
    const run = async (consumer: ShareConsumer): Promise<void> => {
      while (consumed.records < recordsMax && performance.now() < endMs) {
        await consumer.fetch(perFetch, MAX_WAIT_MS);
        consumed.records += consumer.heldCount;
        consumed.fetches++;
      }
      if (consumer.heldCount > 0) await consumer.acknowledge(ACCEPT);
      consumer.close();
    };
    await Promise.all((await connectConsumers(queue, Number(values.consumers))).map(run));
  }
  return consumed;
}

async function measureCpu(load: Load, round: number): Promise<void> {
  const { subject, perFetch } = load;
  const [pid = 0] = subject.pids;
  const before = { cpu: cpuMs(pid), ms: performance.now() };
  const { records, fetches } = await consume(load, Number(values.seconds));
  const [cpu, ms] = [cpuMs(pid) - before.cpu, performance.now() - before.ms];
  const metrics = {
    "CPU ns/record": (1e6 * cpu) / records,
    "records/s": (1000 * records) / ms,
    "records/fetch": records / fetches,
  };
  collected.add(`${perFetch} per fetch`, { subject: subject.name, round }, metrics);
}

/** The time from sending a release until another consumer's waiting fetch has the record. */
async function measureRedelivery(subject: Subject, round: number): Promise<void> {
  const shape = { partitions: 1, batches: 1, recordsPerBatch: 1, valueBytes: 100 };
  const queue = await createQueue(subject.addresses[0], shape);
  const latencies: number[] = [];
  for (const endMs = performance.now() + LATENCY_MS_PER_ROUND; performance.now() < endMs; ) {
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
  const metrics = { "p50 ms": percentile(sorted, 0.5), "p99 ms": percentile(sorted, 0.99) };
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

async function measure(own: Subject, subjects: readonly Subject[]): Promise<void> {
  const loads: Load[] = [];
  for (const { perFetch, shape } of WORKLOADS) {
    for (const subject of subjects) {
      loads.push({ subject, perFetch, queue: await createQueue(subject.addresses[0], shape) });
    }
  }
  // The workloads alternate, so that the JVM has compiled for both before the first round.
  for (let slice = 0; slice < 4; slice++) {
    console.error(`warming up, ${slice + 1} of 4`);
    for (const load of loads) {
      const part = (load.subject === own ? OWN_WARM_UP : 1) / (4 * WORKLOADS.length);
      await consume(load, part * Number(values.warmup));
    }
  }
  for (let round = 0; round < ROUNDS; round++) {
    console.error(`round ${round + 1} of ${ROUNDS}`);
    for (const load of round % 2 === 0 ? loads : loads.toReversed()) await measureCpu(load, round);
  }
  for (let round = 0; round < ROUNDS; round++) {
    for (const subject of subjects) await measureRedelivery(subject, round);
  }
  await measureMemory(own);
}

async function main(): Promise<void> {
  await using started = new AsyncDisposableStack();
  const adopt = (subject: Subject): Subject => started.adopt(subject, () => subject.end());
  const options = { nodes: 1, isTls: false } as const;
  const own = adopt({ ...(await ownSubject(Number(values.reactors), options)), name: "Odradek" });
  const kafka = process.env["KAFKA_HOME"] ? [adopt(await kafkaSubject(1))] : [];
  if (kafka.length === 0) console.error("KAFKA_HOME is not set: measuring Odradek alone");
  const subjects = [own, ...kafka];
  // Kafka runs in the background, and would outlive a script that a signal kills.
  const interrupted = new Promise<never>((_, reject) => {
    for (const name of ["SIGINT", "SIGTERM", "SIGHUP"]) process.on(name, () => reject(name));
  });
  await Promise.race([measure(own, subjects), interrupted]);
  const machine = { node: process.version, processors: availableParallelism() };
  const names = subjects.map(({ name }) => name);
  const run = { when: new Date().toISOString(), rounds: ROUNDS, subjects: names };
  console.log(tableOf({ ...machine, ...run, rows: collected.rows }));
}

try {
  await main();
  process.exit(0);
} catch (error) {
  console.error(`beside_kafka: ${reason(error)}`);
  process.exit(1);
}
