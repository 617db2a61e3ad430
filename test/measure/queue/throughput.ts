// Runs the same jobs through `kafka.queue` on one node, and through BullMQ on Redis with and
// without fsync. The three take turns in each round.

import { join } from "node:path";
import { parseArgs } from "node:util";
import { connect } from "@odradek/client";
import { wholeNumber } from "../../harness/command_line.ts";
import { cpuMs, ofAll } from "../../harness/costs.ts";
import { removeFolder, temporaryFolder } from "../../harness/folders.ts";
import { freePort, LOOPBACK } from "../../harness/ports.ts";
import { startProcess } from "../../harness/processes.ts";
import { median, p99 } from "../../harness/statistics.ts";
import { forPrecision, passesTarget, reportRows } from "../../harness/verdicts.ts";
import { pause } from "../../harness/wait.ts";
import { countText, markdownTable, numberText } from "../bench/table.ts";
import { BULLMQ_VERSION, installBullMq, loadBullMq, startRedis } from "./bullmq.ts";
import { type Mail, MAILS, mail, nowMs, QUEUE, WorkerProcess } from "./worker_process.ts";

const ROUNDS = 3;
const JOBS_PER_SEND = 1000;
const WARM_UP_MS = forPrecision(5000);
const SINGLE_JOBS = forPrecision(300);
/** Between single jobs, so that each finds the worker idle. */
const IDLE_MS = 5;
const TARGETS = { rate: 2, cpu: 0.5 };

interface Subject {
  readonly name: string;
  readonly serverPid: number;
  readonly worker: WorkerProcess;
  send(mails: readonly Mail[]): Promise<unknown>;
}

interface Round {
  readonly jobsPerSecond: number;
  readonly cpuUsPerJob: number;
}

async function startOdradek(cleanup: AsyncDisposableStack, dataDir: string): Promise<Subject> {
  const node = await startProcess({ port: await freePort(), dataDir });
  cleanup.defer(() => node.kill());
  const kafka = cleanup.use(connect(node.address));
  await kafka.admin.createTopics([{ name: MAILS.name }]);
  const producer = kafka.producer();
  return {
    name: "Odradek, with fsync (its default)",
    serverPid: node.pid,
    worker: cleanup.use(new WorkerProcess("odradek", node.port)),
    send: (mails) =>
      producer.sendAll(
        MAILS,
        mails.map((value) => ({ value })),
      ),
  };
}

async function startBullMq(
  cleanup: AsyncDisposableStack,
  folder: string,
  isSynced: boolean,
): Promise<Subject> {
  const args = isSynced ? ["--appendonly", "yes", "--appendfsync", "always"] : [];
  const { pid, port, version } = cleanup.use(await startRedis(folder, args));
  const queue = new (loadBullMq().Queue)(QUEUE, {
    connection: { host: LOOPBACK, port },
    defaultJobOptions: { removeOnComplete: true },
  });
  cleanup.defer(() => queue.close());
  const mode = isSynced ? "`appendfsync always`" : "its default: snapshots only";
  return {
    name: `BullMQ ${BULLMQ_VERSION} on Redis ${version}, ${mode}`,
    serverPid: pid,
    worker: cleanup.use(new WorkerProcess("bullmq", port)),
    send: (mails) =>
      mails.length === 1
        ? queue.add("mail", mails[0])
        : queue.addBulk(mails.map((data) => ({ name: "mail", data }))),
  };
}

/** The CPU time includes the server's work to store the jobs, and the rate does not. */
async function round({ serverPid, worker, send }: Subject, jobs: number): Promise<Round> {
  const pids = [serverPid, worker.pid];
  const startCpuMs = ofAll(pids, cpuMs);
  for (let first = 0; first < jobs; first += JOBS_PER_SEND) {
    const length = Math.min(JOBS_PER_SEND, jobs - first);
    await send(Array.from({ length }, (_, i) => mail(first + i)));
  }
  const startMs = nowMs();
  await worker.run(jobs);
  const jobsPerSecond = (1000 * jobs) / (nowMs() - startMs);
  return { jobsPerSecond, cpuUsPerJob: (1000 * (ofAll(pids, cpuMs) - startCpuMs)) / jobs };
}

/** From the call that sends a job to the start of its handler. */
async function latencies({ worker, send }: Subject): Promise<number[]> {
  const all: number[] = [];
  for (let i = 0; i < SINGLE_JOBS; i++) {
    const running = worker.run(1);
    await pause(IDLE_MS);
    await send([{ ...mail(i), dueMs: nowMs() }]);
    all.push(...(await running));
  }
  return all;
}

async function main(): Promise<number> {
  const { values } = parseArgs({ options: { jobs: { type: "string", default: "20000" } } });
  const jobs = wholeNumber("--jobs", values.jobs, 100);
  await installBullMq();
  await using cleanup = new AsyncDisposableStack();
  const folder = cleanup.adopt(await temporaryFolder("queue"), removeFolder);
  const subjects = [
    await startOdradek(cleanup, join(folder, "odradek")),
    await startBullMq(cleanup, join(folder, "synced"), true),
    await startBullMq(cleanup, join(folder, "default"), false),
  ];
  for (const subject of subjects) {
    await round(subject, 1);
    for (const endMs = nowMs() + WARM_UP_MS; nowMs() < endMs;) await round(subject, jobs >> 2);
  }
  const rounds = subjects.map((): Round[] => []);
  for (let count = 0; count < ROUNDS; count++) {
    for (const [i, subject] of subjects.entries()) rounds[i]?.push(await round(subject, jobs));
  }
  const rates = rounds.map((some) => median(some.map(({ jobsPerSecond }) => jobsPerSecond)));
  const costs = rounds.map((some) => median(some.map(({ cpuUsPerJob }) => cpuUsPerJob)));
  const rows = [];
  for (const [i, subject] of subjects.entries()) {
    const single = await latencies(subject);
    rows.push({
      queue: subject.name,
      "jobs/s": countText(Math.round(rates[i] as number)),
      "CPU µs per job": numberText(costs[i] as number),
      "single job, median ms": numberText(median(single)),
      "p99 ms": numberText(p99(single)),
    });
  }
  const rate = (rates[0] as number) / Math.max(...rates.slice(1));
  const cpu = (costs[0] as number) / Math.min(...costs.slice(1));
  const note =
    `Against the better BullMQ row, Odradek runs ${numberText(rate)} times the jobs per second ` +
    `(target: ≥ ${TARGETS.rate}) with ${numberText(cpu)} times the CPU time (≤ ${TARGETS.cpu}).`;
  console.log(`${markdownTable(rows)}\n${note}`);
  reportRows({ table: "queue", rows, notes: [note] });
  return passesTarget(note, rate >= TARGETS.rate && cpu <= TARGETS.cpu) ? 0 : 1;
}

process.exit(await main());
