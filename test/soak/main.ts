// The soak test: starts three nodes, runs all loads and faults, and prints the verdict.

import { Fault, reason } from "@odradek/base";
import { connect } from "@odradek/client";
import { appendFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { parseArgs } from "node:util";
import { NODES, startCluster, type TestCluster } from "../harness/cluster.ts";
import { unusable, wholeNumber } from "../harness/command_line.ts";
import { removeFolder, temporaryFolder } from "../harness/folders.ts";
import { LAZY_REACTORS } from "../harness/processes.ts";
import { REPLICATION_OVER_TLS } from "../harness/security.ts";
import { ensureTopics } from "../harness/topics.ts";
import { checkFiles } from "../history/files.ts";
import { HistoryRecorder } from "../history/recorder.ts";
import { runFaults } from "./faults.ts";
import { BULK_TOPIC, runBulk } from "./load/bulk.ts";
import { runChurn } from "./load/churn.ts";
import { COMPACTED_TOPIC, runCompacted } from "./load/compacted.ts";
import { GROUP_TOPIC, runGroup } from "./load/group.ts";
import { runTransactions, TRANSACTIONS_TOPIC } from "./load/transactions.ts";
import { monitor } from "./monitor.ts";
import { Soak, type SoakSettings } from "./soak.ts";
import { type Check, checksOf } from "./verdict.ts";

/** For the final reads. A part that takes longer hangs, and fails the soak. */
const FINISH_MS_MAX = 600_000;
const ERRORS_SHOWN = 8;
const FLAGS = {
  minutes: { type: "string", default: "60" },
  seconds: { type: "string" },
  "mb-per-second": { type: "string", default: "10" },
  "fault-seconds": { type: "string", default: "180" },
  reactors: { type: "string", default: "3" },
  seed: { type: "string", default: "1" },
  tls: { type: "boolean", default: false },
} as const;

function readArguments(args: string[]): Required<SoakSettings> & { readonly reactors: number } {
  try {
    const { values } = parseArgs({ args, options: FLAGS });
    const number = (flag: Exclude<keyof typeof FLAGS, "seconds" | "tls">): number =>
      wholeNumber(`--${flag}`, values[flag], 1);
    return {
      durationMs: (wholeNumber("--seconds", values.seconds, 1) ?? number("minutes") * 60) * 1000,
      bytesPerSecond: number("mb-per-second") * 1e6,
      faultIntervalMs: number("fault-seconds") * 1000,
      reactors: number("reactors"),
      seed: number("seed"),
      isSecure: values.tls,
    };
  } catch (error) {
    throw unusable(reason(error));
  }
}

async function createTopics(addresses: string): Promise<void> {
  await using cluster = connect(addresses);
  const topics = [BULK_TOPIC, TRANSACTIONS_TOPIC, COMPACTED_TOPIC, GROUP_TOPIC].map((topic) => {
    const configs = { ...topic.configs, "min.insync.replicas": "2" };
    return { ...topic, replicationFactor: 3, configs };
  });
  await ensureTopics(cluster.admin, topics);
  // The first use of a coordinator creates its internal topic, which is not a stall under load.
  await cluster.admin.listGroupOffsets(GROUP_TOPIC.name);
  await using producer = cluster.producer({ transactionalId: "warm-up" });
  await producer.transaction(() => undefined);
}

/** `folder` gets the history, the samples and the logs of the nodes. */
async function runSoak(
  settings: SoakSettings,
  nodes: TestCluster,
  folder: string,
): Promise<Check[]> {
  await createTopics(nodes.addresses);
  await using recorder = new HistoryRecorder(join(folder, "history.jsonl"));
  const soak = new Soak(settings, nodes, recorder);
  const saveLog = (node: number, output: string): void =>
    appendFileSync(join(folder, `node-${node}.log`), output);
  const timeout = sleep(settings.durationMs + FINISH_MS_MAX, undefined, { ref: false });
  const guarded = <T>(name: string, part: Promise<T>): Promise<T | undefined> =>
    Promise.race([part, timeout.then(() => Promise.reject(new Error("it did not finish")))]).catch(
      (error: unknown) => void soak.fail(`${name}: ${reason(error)}`),
    );
  const [observations, deletedByRetention = 0, removedByCompaction = 0] = await Promise.all([
    monitor(soak, nodes),
    guarded("bulk load", runBulk(soak)),
    guarded("compacted topic", runCompacted(soak)),
    guarded("transactions", runTransactions(soak)),
    guarded("consumer group", runGroup(soak)),
    guarded("churn", runChurn(soak)),
    guarded("faults", runFaults(soak, nodes, saveLog)),
  ]);
  for (const node of NODES) saveLog(node, nodes.outputOf(node));
  writeFileSync(join(folder, "samples.json"), JSON.stringify([...observations.samples]));
  await nodes.killAll();
  await recorder.close();
  soak.log("checking the history");
  const history = await checkFiles([recorder.path], { examplesMax: 5 });
  const errors = [...soak.timeline.errors].sort(([, a], [, b]) => b - a).slice(0, ERRORS_SHOWN);
  for (const [error, count] of errors) console.log(`client error, ${count} times: ${error}`);
  return checksOf(soak, { ...observations, history, deletedByRetention, removedByCompaction });
}

async function main(args: string[]): Promise<number> {
  const { reactors, ...settings } = readArguments(args);
  // Clients warn of every node that a fault has stopped.
  process.removeAllListeners("warning");
  const folder = await temporaryFolder("soak");
  await using nodes = await startCluster({
    isSecure: settings.isSecure,
    config: [
      ...(settings.isSecure ? REPLICATION_OVER_TLS : []),
      `odradek.reactors=${reactors}`,
      "odradek.log.cache.eviction.enable=true",
      // The default is far above this load.
      "odradek.log.cache.eviction.bytes.per.second=500000",
    ],
    // Node 1 always uses the rings, node 2 gathers its partitions, and node 3 has the defaults.
    configOf: (id) =>
      [["odradek.reactor.balancing.enable=false"], [], [LAZY_REACTORS]][id - 1] ?? [],
  });
  for (const signal of ["SIGINT", "SIGTERM"] as const) {
    process.once(signal, () => {
      const cleanups = [nodes[Symbol.asyncDispose](), removeFolder(folder)];
      void Promise.allSettled(cleanups).then(() => process.exit(130));
    });
  }
  console.log(`soak of ${settings.durationMs / 60_000} minutes on ${nodes.addresses}`);
  const checks = await runSoak(settings, nodes, folder);
  for (const { status, text } of checks) console.log(`${status.padEnd(4)}  ${text}`);
  const isPassed = checks.every(({ status }) => status !== "FAIL");
  if (isPassed) await removeFolder(folder);
  console.log(isPassed ? "soak passed" : `soak failed; history and node logs are in ${folder}`);
  return isPassed ? 0 : 1;
}

// A client that hangs must not keep the process alive.
process.exit(
  await main(process.argv.slice(2)).catch((error: unknown) => {
    if (!(error instanceof Fault) || error.kind !== "configuration") throw error;
    console.error(`soak: ${error.message}`);
    return 2;
  }),
);
