// Saturates a node with precompressed zstd batches for one small topic, and prints each thread's
// share of its CPU time. Exits with status 1 unless two threads have at least 30 % each.

import { readdirSync, readFileSync } from "node:fs";
import { setTimeout as delay } from "node:timers/promises";
import { parseArgs } from "node:util";
import { seededRandom } from "@odradek/base";
import { Admin, connect, OFFSET_TIMES, unwrap } from "@odradek/client";
import { buildBatch, errorName } from "@odradek/protocol";
import { CODECS } from "@odradek/protocol/records/compression";
import { removeFolder, temporaryFolder } from "../harness/folders.ts";
import { freePort } from "../harness/ports.ts";
import { runPipeline } from "./bench/pipeline.ts";
import { ANSWERS, produceRequest } from "./bench/requests.ts";
import { type NodeProcess, startProcess } from "../harness/processes.ts";

const TOPIC = "saturated";
const SHARE_MIN = 0.3;
/** Long enough for the node to notice the load and to move partitions twice. */
const WARM_UP_MS = 8000;
const RECORDS_PER_BATCH = 500;

function parseOptions() {
  const { values } = parseArgs({
    options: {
      reactors: { type: "string", default: "2" },
      partitions: { type: "string", default: "6" },
      seconds: { type: "string", default: "10" },
      override: { type: "string", multiple: true, default: [] },
    },
  });
  const count = (name: "reactors" | "partitions" | "seconds"): number => {
    if (/^[1-9]\d*$/.test(values[name])) return Number(values[name]);
    throw new Error(`Invalid --${name} ${values[name]}: expected a positive integer`);
  };
  return {
    overrides: [`odradek.reactors=${count("reactors")}`, ...values.override],
    partitions: count("partitions"),
    seconds: count("seconds"),
  };
}

async function main(): Promise<number> {
  const { overrides, partitions, seconds } = parseOptions();
  await using cleanup = new AsyncDisposableStack();
  const dataDir = cleanup.adopt(await temporaryFolder("thread-shares"), removeFolder);
  const node = await startProcess({ port: await freePort(), dataDir, overrides });
  // A clean shutdown would sync data that is deleted anyway.
  cleanup.defer(() => node.kill());
  await createTopic(node, partitions);
  const progress = { batches: 0 };
  const load = saturate(node, partitions, progress);
  await Promise.race([load, delay(WARM_UP_MS)]);
  const [before, batchesBefore] = [threadTimes(node), progress.batches];
  await Promise.race([load, delay(1000 * seconds)]);
  const used = [...threadTimes(node)]
    .map(([thread, ms]) => ({ thread, ms: ms - (before.get(thread) ?? 0) }))
    .sort((a, b) => b.ms - a.ms);
  const totalMs = used.reduce((sum, { ms }) => sum + ms, 0);
  const records = ((progress.batches - batchesBefore) * RECORDS_PER_BATCH) / seconds;
  for (const [line] of node.output().matchAll(/Moved \d+ partition[^"\n]*/g)) console.log(line);
  console.log(`${Math.round(records)} records/s, ${(totalMs / 1000 / seconds).toFixed(2)} cores`);
  for (const { thread, ms } of used.filter((one) => one.ms >= totalMs / 100)) {
    console.log(`${((100 * ms) / totalMs).toFixed(1).padStart(5)} %  ${thread}`);
  }
  const isShared = (used[1]?.ms ?? 0) >= SHARE_MIN * totalMs;
  console.log(`${isShared ? "ok" : "FAIL"} two threads with at least ${100 * SHARE_MIN} % each`);
  return isShared ? 0 : 1;
}

async function createTopic(node: NodeProcess, partitions: number): Promise<void> {
  await using cluster = connect(node.address);
  const topic = { name: TOPIC, partitions };
  const admin = new Admin(cluster);
  unwrap((await admin.createTopics([topic])).get(topic));
  // Waits until each partition has a leader.
  const queries = Array.from({ length: partitions }, (_, partition) => ({
    topic: TOPIC,
    partition,
    timestamp: OFFSET_TIMES.latest,
  }));
  for (const outcome of (await admin.listOffsets(queries)).values()) unwrap(outcome);
}

/** JSON-like values of about 500 bytes, which zstd shrinks to less than a tenth. */
function zstdBatch(): Uint8Array {
  const random = seededRandom(1);
  const records = Array.from({ length: RECORDS_PER_BATCH }, () => {
    const fields = Array.from({ length: 24 }, (_, i) => [`attribute_${i}`, `v${random.below(8)}`]);
    return { value: new TextEncoder().encode(JSON.stringify(Object.fromEntries(fields))) };
  });
  return buildBatch(records, { codec: CODECS.indexOf("zstd"), timestamp: Date.now() });
}

/** Runs until the node exits, and rejects on the first error. */
function saturate(
  { port }: NodeProcess,
  partitions: number,
  progress: { batches: number },
): Promise<number> {
  const batch = zstdBatch();
  let sent = 0;
  return runPipeline({
    address: { host: "127.0.0.1", port },
    connections: 4,
    inFlight: 8,
    requests: Number.MAX_SAFE_INTEGER,
    make: () => produceRequest(TOPIC, batch, -1),
    prepare: (request) => request.setPartition(sent++ % partitions),
    check(head) {
      const code = head.getInt16(ANSWERS.produceErrorAt(TOPIC));
      if (code !== 0) throw new Error(`Produce failed with ${errorName(code)}`);
      progress.batches++;
    },
  });
}

/** The CPU time of each thread so far, in ms, by its name and id. */
function threadTimes({ pid }: NodeProcess): Map<string, number> {
  const times = new Map<string, number>();
  for (const id of readdirSync(`/proc/${pid}/task`)) {
    const read = (name: string): string => readFileSync(`/proc/${pid}/task/${id}/${name}`, "utf8");
    try {
      times.set(`${read("comm").trim()} (${id})`, Number.parseInt(read("schedstat"), 10) / 1e6);
    } catch (error) {
      // A pool thread may exit at any time.
      if (!["ENOENT", "ESRCH"].includes((error as NodeJS.ErrnoException).code ?? "")) throw error;
    }
  }
  return times;
}

process.exit(await main());
