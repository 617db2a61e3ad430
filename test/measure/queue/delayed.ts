// The memory of a worker and a node with few and with many delayed jobs, and how late other delayed
// jobs start beside them.

import { parseArgs } from "node:util";
import { type Cluster, connect } from "@odradek/client";
import { wholeNumber } from "../../harness/command_line.ts";
import { anonymousBytes } from "../../harness/costs.ts";
import { removeFolder, temporaryFolder } from "../../harness/folders.ts";
import { freePort } from "../../harness/ports.ts";
import { startProcess } from "../../harness/processes.ts";
import { median } from "../../harness/statistics.ts";
import { type Cells, forPrecision, passesTarget, reportRows } from "../../harness/verdicts.ts";
import { pause } from "../../harness/wait.ts";
import { countText, markdownTable, numberText } from "../bench/table.ts";
import { MAILS, mail, nowMs, WorkerProcess } from "./worker_process.ts";

const FEW = 1000;
const HOUR_MS = 3_600_000;
const YEAR_HOURS = 365 * 24;
const PROBES = 50;
const PROBE_DELAY_MS_MAX = forPrecision(5000);
/** Longer than an empty group's wait for more members. */
const JOIN_MS = 4000;
/** V8 returns the memory of a burst only after a while. */
const REST_MS = forPrecision(20_000);
const MIB = 1024 * 1024;
const TARGETS = { growth: 1.2, lateMs: 1000 };

interface Result {
  /** MiB of the worker and of the node, after the jobs have arrived and after a restart. */
  readonly memory: readonly number[];
  readonly lateMs: number;
  readonly row: Cells;
}

/** Delays from two hours to a year, evenly spread over their logarithm and so over the rungs. */
function* delayedMails(count: number) {
  for (let i = 0; i < count; i++) {
    const hours = 2 * (YEAR_HOURS / 2) ** ((i % FEW) / FEW);
    yield { value: mail(i), delayMs: hours * HOUR_MS };
  }
}

/** Returns how late jobs with short delays start. Throws if one is early. */
async function probe(kafka: Cluster, worker: WorkerProcess): Promise<number[]> {
  await pause(JOIN_MS);
  const records = Array.from({ length: PROBES }, (_, i) => {
    const delayMs = Math.ceil(((i + 1) * PROBE_DELAY_MS_MAX) / PROBES);
    // The header has whole milliseconds.
    return { value: { ...mail(i), dueMs: nowMs() + delayMs - 1 }, delayMs };
  });
  const [late] = await Promise.all([worker.run(PROBES), kafka.producer().sendAll(MAILS, records)]);
  if (late.some((ms) => ms < 0)) throw new Error(`A job started ${-Math.min(...late)} ms early`);
  return late;
}

async function measure(count: number): Promise<Result> {
  await using cleanup = new AsyncDisposableStack();
  const dataDir = cleanup.adopt(await temporaryFolder("delayed"), removeFolder);
  const port = await freePort();
  const [memory, late]: [number[], number[]] = [[], []];
  let takenMs = 0;
  for (const isRestart of [false, true]) {
    await using running = new AsyncDisposableStack();
    const node = await startProcess({ port, dataDir });
    running.defer(async () => void (await node.stop()));
    const kafka = running.use(connect(node.address));
    if (!isRestart) await kafka.admin.createTopics([{ name: MAILS.name }]);
    const worker = running.use(new WorkerProcess("odradek", port));
    const producer = kafka.producer();
    const startMs = nowMs();
    if (!isRestart) await producer.sendAll(MAILS, delayedMails(count));
    await Promise.all([worker.run(1), producer.send(MAILS, { value: mail(0) })]);
    takenMs ||= nowMs() - startMs;
    late.push(...(await probe(kafka, worker)));
    if (!isRestart) await pause(REST_MS);
    memory.push(...[worker.pid, node.pid].map((pid) => anonymousBytes(pid) / MIB));
  }
  const [workerMib, nodeMib, restartedWorkerMib, restartedNodeMib] = memory.map(numberText);
  const lateMs = Math.max(...late);
  const row = {
    "delayed jobs": countText(count),
    "sent and stored in, s": numberText(takenMs / 1000),
    "worker and node then, MiB": `${workerMib}, ${nodeMib}`,
    "after a restart, MiB": `${restartedWorkerMib}, ${restartedNodeMib}`,
    "other jobs are late, median and maximum ms": [median(late), lateMs].map(numberText).join(", "),
  };
  return { memory, lateMs, row };
}

const { values } = parseArgs({ options: { jobs: { type: "string", default: "1000000" } } });
const few = await measure(FEW);
const many = await measure(wholeNumber("--jobs", values.jobs, FEW));
const rows = [few.row, many.row];
console.log(markdownTable(rows));
reportRows({ table: "delayed", rows });
const growths = many.memory.map((mib, i) => mib / (few.memory[i] as number));
const lateMs = Math.max(few.lateMs, many.lateMs);
const verdicts = [
  passesTarget(
    `memory grows by ${growths.map(numberText)}`,
    Math.max(...growths) <= TARGETS.growth,
  ),
  passesTarget(`a job is ${numberText(lateMs)} ms late`, lateMs <= TARGETS.lateMs),
];
process.exit(verdicts.every(Boolean) ? 0 : 1);
