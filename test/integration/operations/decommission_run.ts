// The program of scripts/measure/operations/decommission.ts.

import { setTimeout as delay } from "node:timers/promises";
import { parseArgs } from "node:util";
import { run } from "@odradek/cli/program";
import { MemoryTerminal } from "@odradek/cli/testing/memory_terminal";
import { type Cluster, connect, topic, unwrap } from "@odradek/client";
import { DynamicNodes } from "./dynamic_nodes.ts";
import { p99, SteadyLoad } from "../steady_load.ts";

const TOPIC = "orders";
const NODE = 4;
const RECORD_BYTES = 16 * 1024;
const SENDS_IN_FLIGHT = 512;
const SLOWDOWN_MAX = 3;

const { values: flags } = parseArgs({
  options: {
    partitions: { type: "string", default: "300" },
    megabytes: { type: "string", default: "2048" },
    throttle: { type: "string", default: "20MB" },
    rate: { type: "string", default: "1000" },
    seconds: { type: "string", default: "20" },
  },
});
const partitions = Number(flags.partitions);
const stored = Math.ceil((Number(flags.megabytes) * 2 ** 20) / RECORD_BYTES);

async function fill(cluster: Cluster): Promise<void> {
  const created = { name: TOPIC, partitions, replicationFactor: 3 };
  unwrap((await cluster.admin.createTopics([created])).get(created));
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
  nodes: DynamicNodes,
  isDue: (terminal: MemoryTerminal) => Promise<boolean> | boolean,
  act: (terminal: MemoryTerminal) => unknown,
): Promise<number> {
  const terminal = new MemoryTerminal();
  const args = ["decommission", `${NODE}`, "--execute", "--throttle", flags.throttle];
  let status: number | undefined;
  const running = run([...args, "--bootstrap-server", nodes.addresses], terminal);
  void running.then((code) => (status = code));
  while (status === undefined && !(await isDue(terminal))) await delay(100);
  if (status === undefined) await act(terminal);
  await running;
  console.log([terminal.output.trimEnd(), ...terminal.notices, ...terminal.remarks, ""].join("\n"));
  return await running;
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

await using nodes = await DynamicNodes.start(4);
await using cluster = connect(nodes.addresses);
await fill(cluster);
const load = new SteadyLoad(nodes.addresses, {
  topic: TOPIC,
  partitions,
  recordsPerSecond: Number(flags.rate),
});
await delay(500 * Number(flags.seconds));
const warmUp = load.taken();
await delay(1000 * Number(flags.seconds));
const before = load.taken();
const [replicas, startMs] = [await replicasOnNode(cluster), performance.now()];
const statuses = [
  await decommission(
    nodes,
    async () => (await replicasOnNode(cluster)) <= replicas / 2,
    (terminal) => terminal.interrupt(),
  ),
  await decommission(
    nodes,
    (terminal) => terminal.output.includes(`Stop node ${NODE} now`),
    () => nodes.stop(NODE),
  ),
];
const seconds = (performance.now() - startMs) / 1000;
await load.stop();
const during = load.taken();
const acknowledged = stored + warmUp.length + before.length + during.length;
const { all, keys } = await countRecords(cluster);
const slowdown = p99(during) / p99(before);
const left = await replicasOnNode(cluster);
console.log(`moved ${replicas - left} of ${replicas} replicas in ${seconds.toFixed(1)} s`);
console.log(`exit statuses: ${statuses.join(", ")}`);
console.log(`records: ${acknowledged} acknowledged, ${all} read, ${load.failed} failed`);
console.log(`p99: ${p99(before).toFixed(1)} ms before, ${p99(during).toFixed(1)} ms during`);
const isComplete = all === acknowledged && keys === stored && load.failed === 0 && left === 0;
process.exitCode = isComplete && statuses.join() === "130,0" && slowdown <= SLOWDOWN_MAX ? 0 : 1;
