// Decommissions one of four nodes under load, with an interruption half way. Fails if a record is
// lost or duplicated, or if the p99 of the producer triples.

import { type ChildProcess, execFileSync } from "node:child_process";
import { once } from "node:events";
import { setTimeout as delay } from "node:timers/promises";
import { parseArgs } from "node:util";
import { type Cluster, connect, topic } from "@odradek/client";
import { bundleNodes } from "../../scripts/tests/bundled_nodes.ts";
import { startCluster, type TestCluster } from "../harness/cluster.ts";
import { untilHealthy } from "../harness/health.ts";
import { LoadProcess } from "../harness/load_process.ts";
import { spawnOdradek } from "../harness/processes.ts";
import { p99 } from "../harness/statistics.ts";
import { passesTarget } from "../harness/verdicts.ts";
import { ensureTopics } from "../harness/topics.ts";

const TOPIC = "orders";
const NODE = 4;
const RECORD_BYTES = 16 * 1024;
const SENDS_IN_FLIGHT = 512;
const SLOWDOWN_MAX = 3;

const { values: flags } = parseArgs({
  options: {
    partitions: { type: "string", default: "300" },
    megabytes: { type: "string", default: "2048" },
    throttle: { type: "string" },
    concurrency: { type: "string" },
    timeline: { type: "boolean", default: false },
    rate: { type: "string", default: "1000" },
    seconds: { type: "string", default: "20" },
  },
});
const partitions = Number(flags.partitions);
const stored = Math.ceil((Number(flags.megabytes) * 2 ** 20) / RECORD_BYTES);

async function fill(cluster: Cluster): Promise<void> {
  const created = { name: TOPIC, partitions, replicationFactor: 3 };
  await ensureTopics(cluster.admin, [created]);
  await using producer = cluster.producer();
  const value = Buffer.alloc(RECORD_BYTES, "x");
  for (let from = 0; from < stored; from += SENDS_IN_FLIGHT) {
    const numbers = Array.from(
      { length: Math.min(SENDS_IN_FLIGHT, stored - from) },
      (_, i) => from + i,
    );
    await Promise.all(
      numbers.map((n) =>
        producer.send({ topic: TOPIC, partition: n % partitions, key: `${n}`, value }),
      ),
    );
  }
}

async function replicasOnNode({ admin }: Cluster): Promise<number> {
  const all = (await admin.listTopics()).flatMap((one) => one.partitions);
  return all.filter(({ replicas }) => replicas.includes(NODE)).length;
}

/** Runs the command, and calls `act` once `isDue` holds. Returns the exit status. */
async function decommission(
  nodes: TestCluster,
  isDue: (output: string) => Promise<boolean> | boolean,
  act: (command: ChildProcess) => unknown,
): Promise<number | null> {
  const args = ["decommission", `${NODE}`, "--execute"];
  if (flags.throttle !== undefined) args.push("--throttle", flags.throttle);
  if (flags.concurrency !== undefined) args.push("--concurrency", flags.concurrency);
  const command = spawnOdradek(
    [...args, "--bootstrap-server", nodes.addresses],
    ["ignore", "pipe", "inherit"],
  );
  const closed = once(command, "close");
  let output = "";
  command.stdout?.on("data", (chunk: Buffer) => {
    output += chunk.toString();
    process.stdout.write(chunk);
  });
  const isRunning = (): boolean => command.exitCode === null && command.signalCode === null;
  while (isRunning() && !(await isDue(output))) await delay(1000);
  if (isRunning()) await act(command);
  await closed;
  return command.exitCode;
}

/** The stored records have unique keys, and those of the load have none. */
async function countRecords(cluster: Cluster): Promise<{ all: number; keys: number }> {
  const keys = new Set<string>();
  let all = 0;
  for await (const batch of cluster.read(topic(TOPIC), { until: "end" })) {
    for (const { key } of batch) {
      all++;
      if (key !== null) keys.add(key);
    }
  }
  return { all, keys: keys.size };
}

await using cleanup = new AsyncDisposableStack();
// The nodes and the command start from a bundle, like those of an installed package.
cleanup.defer(await bundleNodes());
await using nodes = await startCluster({
  nodes: 4,
  quorum: "dynamic",
  config: ["min.insync.replicas=2"],
});
await untilHealthy(nodes, 4);
await using cluster = connect(nodes.addresses);
await fill(cluster);
// Writing back the stored records would inflate the baseline.
execFileSync("sync", ["--file-system", nodes.folder]);
using load = new LoadProcess(nodes.addresses, {
  topic: TOPIC,
  partitions,
  recordsPerSecond: Number(flags.rate),
});
const latencies: number[] = [];
let failed = 0;
const sample = async (command?: "stop"): Promise<void> => {
  const { times, ...rest } = await load.sample(command);
  latencies.push(...times);
  failed = rest.failed;
  if (flags.timeline) console.log(`${times.length} records, p99 ${p99(times).toFixed(1)} ms`);
};
const endPhase = async (command?: "stop"): Promise<number[]> => {
  await sample(command);
  return latencies.splice(0);
};
const sampling = setInterval(() => void sample(), 1000);
await delay(1000 * Number(flags.seconds));
const warmUp = await endPhase();
await delay(1000 * Number(flags.seconds));
const before = await endPhase();
const [replicas, startMs] = [await replicasOnNode(cluster), performance.now()];
const statuses = [
  await decommission(
    nodes,
    async () => (await replicasOnNode(cluster)) <= replicas / 2,
    (command) => command.kill("SIGINT"),
  ),
  await decommission(
    nodes,
    (output) => output.includes(`Stop node ${NODE} now`),
    () => nodes.stop(NODE),
  ),
];
const seconds = (performance.now() - startMs) / 1000;
clearInterval(sampling);
const during = await endPhase("stop");
const acknowledged = stored + warmUp.length + before.length + during.length;
const { all, keys } = await countRecords(cluster);
const slowdown = p99(during) / p99(before);
const left = await replicasOnNode(cluster);
console.log(`moved ${replicas - left} of ${replicas} replicas in ${seconds.toFixed(1)} s`);
console.log(`exit statuses: ${statuses.join(", ")}`);
console.log(`records: ${acknowledged} acknowledged, ${all} read, ${failed} failed`);
console.log(`p99: ${p99(before).toFixed(1)} ms before, ${p99(during).toFixed(1)} ms during`);
const isComplete = all === acknowledged && keys === stored && failed === 0 && left === 0;
const isFast = passesTarget("p99 ratio", slowdown <= SLOWDOWN_MAX);
process.exitCode = isComplete && statuses.join() === "130,0" && isFast ? 0 : 1;
