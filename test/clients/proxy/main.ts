// Runs a program with producers and consumers behind proxies that cut, delay and truncate its
// connections every second. Afterwards it reads the logs without a proxy, and says which promises
// of the client were kept.

import { mkdir } from "node:fs/promises";
import { join } from "node:path";
import { parseArgs } from "node:util";
import { Fault, reason, seededRandom, systemRandom } from "@odradek/base";
import { type Cluster, connect, Consumer } from "@odradek/client";
import { wholeNumber } from "../../harness/command_line.ts";
import { removeFolder, temporaryFolder } from "../../harness/folders.ts";
import { type Software, softwareOf } from "../../harness/software.ts";
import { pause } from "../../harness/wait.ts";
import { ensureTopics } from "../../harness/topics.ts";
import { HistoryRecorder } from "../../history/recorder.ts";
import { readAll } from "../../history/read_back.ts";
import { type ProxiedBrokers, startProxiedBrokers } from "./network/brokers.ts";
import { Child } from "./child.ts";
import { readCopies, untilCommitted } from "./endings.ts";
import { Faults } from "./network/faults.ts";
import type { HastyReport } from "./hasty.ts";
import type { Answer, Command, ProgramOptions } from "./program.ts";
import { COPIES, LETTERS } from "./workload.ts";
import { type Findings, hastyVerdict, verdicts } from "./verdicts.ts";

interface Options {
  readonly seconds: number;
  readonly seed: number;
  readonly recordsPerSecond: number;
  /** The reference's script; undefined: nodes of ours. */
  readonly software: Software;
  /** Where the history is kept; undefined: nowhere. */
  readonly folder: string | undefined;
}

/** The clients join and compile before memory is first measured. */
const WARM_UP_SHARE = 0.2;
/** Memory of the program that never waits. */
const HASTY_HEAP_MB = 128;
/** For so long it gets no answers. */
const STALL_MS = 10_000;
const EXIT_MS_MAX = 10_000;

async function main(options: Options): Promise<number> {
  const { seconds, seed, software } = options;
  console.log(`seed ${seed}: ${seconds} s`);
  const folder = options.folder ?? (await temporaryFolder("proxy"));
  await mkdir(folder, { recursive: true });
  await using brokers = await startProxiedBrokers(software);
  await using cluster = connect(brokers.direct);
  for (const { name, partitions } of [LETTERS, COPIES, { name: "haste", partitions: 3 }]) {
    const topic = { name, partitions, replicationFactor: brokers.replicas };
    await ensureTopics(cluster.admin, [topic]);
  }
  const faults = new Faults(brokers.proxies, seededRandom(seed));
  const findings = await tryClients(options, { brokers, cluster, faults, folder });
  const hasty = await tryHaste(brokers, faults);
  const { cut, truncate, delay } = faults.counts;
  console.log(
    `${brokers.name} behind proxies: ${cut} connections cut, ${truncate} ended within a frame, ` +
      `${delay} delays`,
  );
  const all = [...(await verdicts(findings)), hastyVerdict(hasty)];
  if (options.folder === undefined) await removeFolder(folder);
  for (const { isKept, promise, details } of all) {
    console.log(`${isKept ? "ok  " : "FAIL"} ${promise}: ${details}`);
  }
  return all.every(({ isKept }) => isKept) ? 0 : 1;
}

interface Trial {
  readonly brokers: ProxiedBrokers;
  /** Without a proxy. */
  readonly cluster: Cluster;
  readonly faults: Faults;
  readonly folder: string;
}

async function tryClients(
  { seconds, recordsPerSecond }: Options,
  { brokers, cluster, faults, folder }: Trial,
): Promise<Findings> {
  const { addresses, direct } = brokers;
  const historyPath = join(folder, "clients.jsonl");
  const program: ProgramOptions = { addresses, direct, historyPath, recordsPerSecond };
  await using child = new Child("program.ts", {
    args: [JSON.stringify(program)],
    flags: ["--expose-gc", "--no-warnings"],
  });
  const ask = (command: Command): Promise<Answer> => child.ask<Answer>(command);
  const measured = async (): Promise<number> => (await ask("measure")).heldBytes;
  faults.begin();
  await pause(seconds * WARM_UP_SHARE * 1000);
  const memory = [await measured()];
  for (let i = 0; i < 2; i++) {
    await pause((seconds * (1 - WARM_UP_SHARE) * 1000) / 2);
    memory.push(await measured());
  }
  faults.end();
  const { written } = await ask("stop writing");
  const late = await untilCommitted(cluster.admin);
  const { problems, transactions } = await ask("close");
  const hasEnded = await child.endsWithin(EXIT_MS_MAX);
  await using history = new HistoryRecorder(join(folder, "log.jsonl"));
  const { admin } = cluster;
  const target = { topic: LETTERS.name, partitions: LETTERS.partitions };
  const found = await readAll({ consumer: new Consumer(cluster), admin, history }, target);
  await history.close();
  return {
    ...{ written, found, memory, late, problems, transactions, hasEnded },
    copies: await readCopies(cluster, found),
    histories: [historyPath, history.path],
  };
}

async function tryHaste(
  { addresses, proxies }: ProxiedBrokers,
  faults: Faults,
): Promise<HastyReport> {
  await using child = new Child("hasty.ts", {
    args: [addresses, "haste"],
    flags: [`--max-old-space-size=${HASTY_HEAP_MB}`, "--no-warnings"],
  });
  await child.answer();
  const connections = proxies.flatMap((proxy) => proxy.connections);
  for (const { answers } of connections) answers.delay(STALL_MS);
  faults.begin();
  try {
    return await child.ask<HastyReport>("go");
  } finally {
    faults.end();
  }
}

function optionsFrom(args: readonly string[]): Options {
  const { values } = parseArgs({
    args: [...args],
    options: {
      seconds: { type: "string", default: "120" },
      seed: { type: "string", default: `${systemRandom.below(1_000_000)}` },
      rate: { type: "string", default: "300" },
      history: { type: "string" },
      of: { type: "string" },
    },
  });
  return {
    seconds: wholeNumber("--seconds", values.seconds, 5),
    seed: wholeNumber("--seed", values.seed, 0),
    recordsPerSecond: wholeNumber("--rate", values.rate, 1),
    software: softwareOf(values.of),
    folder: values.history,
  };
}

try {
  process.exitCode = await main(optionsFrom(process.argv.slice(2)));
} catch (error) {
  if (!(error instanceof Fault) || error.kind !== "configuration") throw error;
  console.error(`client-proxy: ${reason(error)}`);
  process.exitCode = 2;
}
