// Measures the CPU time and memory of @odradek/streams and Kafka Streams on the same input.
// docs/reference/feature_measurements.md describes the method.

import { spawn } from "node:child_process";
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { parseArgs } from "node:util";
import { seededRandom } from "@odradek/base";
import { connect, topic } from "@odradek/client";
import { buildSync } from "esbuild";
import { startCluster } from "../../harness/cluster.ts";
import { cpuMs } from "../../harness/costs.ts";
import { root } from "../../harness/folders.ts";
import { compileJava, kafkaVersion } from "../../harness/java/kafka.ts";
import { mavenClasses } from "../../harness/java/maven.ts";
import { median } from "../../harness/statistics.ts";
import { ensureTopics } from "../../harness/topics.ts";
import { Verdicts } from "../../harness/verdicts.ts";
import { lookupRate } from "./lookup.ts";

const { values: flags } = parseArgs({
  options: {
    records: { type: "string", default: "10000000" },
    keys: { type: "string", default: "10000" },
    only: { type: "string", default: "memory,disk,growth,backlog,lookup" },
  },
});
const records = Number(flags.records);
const parts = flags.only.split(",");

interface CostSample {
  readonly count: number;
  readonly cpuMs: number;
  readonly residentMb: number;
}

await using nodes = await startCluster({
  nodes: 1,
  config: ["group.initial.rebalance.delay.ms=0"],
});
await using kafka = connect(nodes.addresses);
const verdicts = new Verdicts();
let runCount = 0;

/** Event time advances by 1 ms per 100 records. */
async function fill(name: string, keyOf: (i: number) => string, valueBytes: number): Promise<void> {
  await ensureTopics(kafka.admin, [{ name, partitions: 4 }]);
  await using producer = kafka.producer();
  const [value, startMs] = [Buffer.alloc(valueBytes, "x"), Date.now()];
  for (let first = 0; first < records; first += 10_000) {
    const recordOf = (i: number) => ({
      key: keyOf(i),
      value,
      timestamp: startMs + Math.floor(i / 100),
    });
    await producer.sendAll(
      topic(name),
      Array.from({ length: 10_000 }, (_, i) => recordOf(first + i)),
    );
  }
}

async function sample(
  [command = "", ...args]: readonly string[],
  workload: readonly string[],
  total = records,
): Promise<CostSample[]> {
  const id = `bench-${runCount++}`;
  const all = [...args, nodes.addresses, id, ...workload, join(nodes.folder, id)];
  const child = spawn(command, all, { stdio: ["ignore", "pipe", "inherit"] });
  const exited = once(child, "exit");
  const samples: CostSample[] = [];
  try {
    for await (const line of createInterface(child.stdout)) {
      const residentKb = /VmRSS:\s+(\d+)/.exec(
        readFileSync(`/proc/${child.pid}/status`, "utf8"),
      )?.[1];
      samples.push({
        count: Number(line),
        cpuMs: cpuMs(child.pid ?? 0),
        residentMb: Number(residentKb) / 1024,
      });
      if (Number(line) >= total) return samples;
    }
    throw new Error(`${command} has exited early`);
  } finally {
    child.kill("SIGKILL");
    await exited;
  }
}

/** The CPU µs per record and the median memory between two shares of the input. */
function costOf(
  samples: readonly CostSample[],
  from: number,
  to: number,
): { micros: number; mb: number } {
  const some = samples.filter(({ count }) => count >= from * records && count <= to * records);
  const growthOf = (name: keyof CostSample): number =>
    (some.at(-1)?.[name] ?? 0) - (some[0]?.[name] ?? 0);
  return {
    micros: (1000 * growthOf("cpuMs")) / growthOf("count"),
    mb: median(some.map((one) => one.residentMb)),
  };
}

/** One partition has 70 % of the records, so the other tasks would run far ahead in event time. */
async function backlogPeakMb(total: number): Promise<number> {
  const input = topic(`backlog-${total}`);
  await ensureTopics(kafka.admin, [{ name: input.name, partitions: 4 }]);
  await using producer = kafka.producer();
  const [value, startMs] = [Buffer.alloc(100, "x"), Date.now() - total];
  const recordOf = (i: number) => ({
    key: `key-${i % 2000}`,
    value,
    timestamp: startMs + i,
    partition: Math.max(0, (i % 10) - 6),
  });
  for (let first = 0; first < total; first += 10_000) {
    await producer.sendAll(
      input,
      Array.from({ length: 10_000 }, (_, i) => recordOf(first + i)),
    );
  }
  const samples = await sample(node, [input.name, "shuffle", "memory"], total);
  return Math.max(...samples.map(({ residentMb }) => residentMb));
}

function judge(what: string, [value, base]: readonly [number, number], target: number): void {
  const seen = `${value.toFixed(2)} / ${base.toFixed(2)} = ${(value / base).toFixed(2)}`;
  verdicts.target(`${what}, at most ${target.toFixed(2)}`, value <= target * base, seen);
}

// Like an installed package, the bundle does not load Node's TypeScript parser.
const outfile = join(root, "dist", "bench-streams.mjs");
const entryPoints = [join(import.meta.dirname, "program.ts")];
buildSync({
  entryPoints,
  outfile,
  bundle: true,
  platform: "node",
  format: "esm",
  conditions: ["odradek"],
  external: ["@node-rs/crc32", "snappy", "lz4-napi"],
});
const node = [process.execPath, outfile];

const storages = ["memory", "disk"].filter((storage) => parts.includes(storage));
if (storages.length > 0) {
  const classes = await mavenClasses([
    `org.apache.kafka:kafka-streams-test-utils:${await kafkaVersion()}`,
  ]);
  const java = [
    "java",
    `-Djava.io.tmpdir=${nodes.folder}`,
    "-cp",
    `${classes}:${nodes.folder}`,
    "Bench",
  ];
  const { below } = seededRandom(1);
  await compileJava([join(import.meta.dirname, "Bench.java")], classes, nodes.folder);
  await fill("random", () => `key-${below(Number(flags.keys))}`, 100);
  for (const storage of storages) {
    for (const workload of ["count", "window"]) {
      const ours = costOf(await sample(node, ["random", workload, storage]), 0.6, 1);
      const theirs = costOf(await sample(java, ["random", workload, storage]), 0.6, 1);
      judge(
        `${workload}, ${storage}: CPU µs per record, ours / Kafka's`,
        [ours.micros, theirs.micros],
        1,
      );
      if (storage === "memory")
        judge(`${workload}, memory: resident MiB, ours / Kafka's`, [ours.mb, theirs.mb], 1 / 3);
    }
  }
}
if (parts.includes("growth")) {
  await fill("distinct", (i) => `key-${i}`, 1);
  const samples = await sample(node, ["distinct", "count", "disk"]);
  const [small, large] = [costOf(samples, 0.07, 0.1), costOf(samples, 0.9, 1)];
  console.log(`a new key on disk takes ${large.micros.toFixed(1)} CPU µs`);
  judge(`disk: resident MiB at ${records} keys / at a tenth`, [large.mb, small.mb], 1.2);
}
if (parts.includes("backlog")) {
  const small = await backlogPeakMb(records / 10);
  judge(
    `peak resident MiB for a backlog of ${records} / of a tenth`,
    [await backlogPeakMb(records), small],
    1.2,
  );
}
if (parts.includes("lookup")) {
  const [serial, byKey] = [
    await lookupRate(kafka, "partition", 200),
    await lookupRate(kafka, "key", 20_000),
  ];
  judge("lookups per second, in the order of the partition / of keys", [serial, byKey], 1 / 20);
}
process.exitCode = verdicts.end();
