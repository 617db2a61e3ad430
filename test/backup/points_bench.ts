// Benchmarks a long chain of small incremental points on one node: the requests of a point without
// changes, and the verification and restore of the newest point beside those of a full point.

import { parseArgs } from "node:util";
import { connect, topic } from "@odradek/client";
import { createBackup } from "@odradek/operations/backup/backups";
import type { PointSummary } from "@odradek/protocol/schemas/backup";
import { startCluster, type TestCluster } from "../harness/cluster.ts";
import { unusable, wholeNumber } from "../harness/command_line.ts";
import { ensureTopics } from "../harness/topics.ts";
import { Verdicts } from "../harness/verdicts.ts";
import { judge, printResults, type Result } from "../tiered/bench/part.ts";
import { progress } from "../tiered/progress.ts";
import { backupConfig, bucketFlags, NEW_CLUSTER_ID, restore, verify } from "./bucket.ts";
import { withMemoryPeak } from "./memory_peak.ts";
import { MemoryS3, type RequestKind } from "./memory_s3.ts";

interface Cost {
  readonly seconds: number;
  readonly requests: number;
  readonly memory: Result;
}

const TOPIC = "points";
const VALUE_BYTES = 100;
/** Matches the keys and prefixes that belong to one partition. */
const PARTITION_KEY = /\/logs\/[^/]+\/[^/]+\/\d+\//;

const { values } = parseArgs({
  options: {
    partitions: { type: "string", default: "1000" },
    points: { type: "string", default: "100" },
    "changed-percent": { type: "string", default: "25" },
    "delay-ms": { type: "string", default: "30" },
  },
});
const partitions = wholeNumber("--partitions", values.partitions, 1);
const points = wholeNumber("--points", values.points, 1);
const percent = wholeNumber("--changed-percent", values["changed-percent"], 1);
const delayMs = wholeNumber("--delay-ms", values["delay-ms"], 0);
if (percent > 100) throw unusable(`Invalid --changed-percent ${percent}: expected at most 100`);

using store = await MemoryS3.start();
const config = backupConfig(store, "points");
const verdicts = new Verdicts();
/** `PARTITION OFFSET VALUE` of each record. */
const written = new Set<string>();

/** All partitions change before the first point, and a rotating share before each later one. */
function changedBefore(point: number): number {
  return point === 1 ? partitions : Math.ceil((partitions * percent) / 100);
}

async function buildPoints(node: TestCluster): Promise<void> {
  await using cluster = connect(node.addresses);
  await using producer = cluster.producer();
  await ensureTopics(cluster.admin, [{ name: TOPIC, partitions }]);
  const write = async (): Promise<void> => {
    const [partition, value] = [sent % partitions, `${sent++}`.padEnd(VALUE_BYTES, ".")];
    const { offset } = await producer.send({ topic: TOPIC, partition, value });
    written.add(`${partition} ${offset} ${value}`);
  };
  let sent = 0;
  for (let point = 1; point <= points; point++) {
    await Promise.all(Array.from({ length: changedBefore(point) }, write));
    await createBackup(cluster);
    if (point % 10 === 0) progress(`point ${point}: the bucket has ${store.objectCount} objects`);
  }
}

async function takePoint(node: TestCluster, isFull: boolean): Promise<PointSummary> {
  await using cluster = connect(node.addresses);
  return await createBackup(cluster, { isFull });
}

/** The counts include the end of the previous point's sweep. */
async function countPoint(what: string, node: TestCluster): Promise<[PointSummary, Result[]]> {
  const counts: Record<RequestKind, number> = { GET: 0, PUT: 0, LIST: 0, DELETE: 0 };
  let own = 0;
  store.onRequest = (kind, key) => {
    counts[kind]++;
    if (PARTITION_KEY.test(key)) own++;
  };
  const point = await takePoint(node, false);
  store.onRequest = undefined;
  progress(`${what}: ${JSON.stringify(counts)}`);
  const all = Object.values(counts).reduce((sum, count) => sum + count);
  const base = { against: "partitions", baseline: partitions, isExact: true };
  // A point reads each manifest that its predecessor has written once, and then caches it.
  const atMost = point.id > points + 1 ? 0 : changedBefore(points) / partitions;
  const total = { what: `${what}, requests`, value: all, ...base };
  return [point, [total, { what: `${what}, requests of partitions`, value: own, ...base, atMost }]];
}

async function costOf(what: string, node: TestCluster, run: () => Promise<unknown>): Promise<Cost> {
  let requests = 0;
  store.onRequest = () => requests++;
  store.delayMs = delayMs;
  const startMs = performance.now();
  const [, memory] = await withMemoryPeak(what, node, run);
  const seconds = (performance.now() - startMs) / 1000;
  [store.onRequest, store.delayMs] = [undefined, 0];
  progress(`${what}: ${seconds.toFixed(1)} s, ${requests} requests`);
  return { seconds, requests, memory };
}

function verifyCost(what: string, node: TestCluster, flags: readonly string[]): Promise<Cost> {
  return costOf(what, node, async () => {
    verdicts.none(`${what} finds no damage`, (await verify(node, flags)).problems);
  });
}

async function restoreCost(what: string, flags: readonly string[]): Promise<Cost> {
  await using target = await startCluster({ nodes: 1, config: [NEW_CLUSTER_ID] });
  const cost = await costOf(what, target, () => restore(target, config, flags));
  await using cluster = connect(target.addresses);
  const read = new Set<string>();
  for await (const batch of cluster.read(topic(TOPIC), { from: 0, until: "end" })) {
    for (const { partition, offset, value } of batch) {
      read.add(`${partition} ${offset} ${Buffer.from(value ?? [])}`);
    }
  }
  verdicts.none(`${what} has all ${written.size} records`, [...read.symmetricDifference(written)]);
  return cost;
}

await using source = await startCluster({ nodes: 1, config });
await buildPoints(source);
const [, first] = await countPoint("first point without changes", source);
const [newest, second] = await countPoint("second point without changes", source);
const full = await takePoint(source, true);
const sizes = `${full.sizeBytes} and ${newest.sizeBytes} bytes`;
verdicts.add(
  "the full point is as large as the newest",
  full.sizeBytes === newest.sizeBytes,
  sizes,
);

/** The incremental point is first, so that a warm node can only favor the baseline. */
async function compare(
  what: string,
  measure: (what: string, flags: readonly string[]) => Promise<Cost>,
): Promise<Result[]> {
  const chain = await measure(what, ["--point", `${newest.id}`]);
  const base = await measure(`${what} (full point)`, ["--point", `${full.id}`]);
  const against = "full point";
  return [
    { what: `${what}, s`, value: chain.seconds, against, baseline: base.seconds, atMost: 3 },
    { what: `${what}, requests`, value: chain.requests, against, baseline: base.requests },
    chain.memory,
    base.memory,
  ];
}

const bucket = await bucketFlags(source, config);
const results = [
  ...first,
  ...second,
  ...(await compare("verify", (what, flags) => verifyCost(what, source, flags))),
  ...(await compare("verify --config", (what, flags) => {
    return verifyCost(what, source, [...flags, ...bucket]);
  })),
];
await source[Symbol.asyncDispose]();
results.push(...(await compare("restore", restoreCost)));
printResults(results.map((result) => judge(verdicts, result)));
process.exitCode = verdicts.end();
