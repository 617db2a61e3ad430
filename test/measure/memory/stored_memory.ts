// Fills the active segments of a node to two sizes, and compares its anonymous memory at both.
// Exits with status 1 if the memory has grown by more than the limit.

import { readdirSync, statSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import { parseArgs } from "node:util";
import { Admin, connect, OFFSET_TIMES, unwrap } from "@odradek/client";
import { Batch, errorName } from "@odradek/protocol";
import { anonymousBytes } from "../../harness/costs.ts";
import { removeFolder, temporaryFolder } from "../../harness/folders.ts";
import { freePort } from "../../harness/ports.ts";
import { median } from "../../harness/statistics.ts";
import { runPipeline } from "../bench/pipeline.ts";
import { ANSWERS, batchOf, produceRequest } from "../bench/requests.ts";
import { type NodeProcess, startProcess, TEST_REACTORS } from "../../harness/processes.ts";
import { forPrecision, passesTarget } from "../../harness/verdicts.ts";
import { ensureTopics } from "../../harness/topics.ts";

const MB = 1024 * 1024;
const GB = 1024 * MB;
const TOPIC = "stored";
/** Below the default segment size of 1 GiB, so that no segment rolls. */
const PARTITION_BYTES_MAX = 0.9 * GB;
/** A thread collects garbage after ten idle seconds, so memory must be steady for longer. */
const STEADY_SAMPLES = forPrecision(15);
const STEADY_BYTES = MB;
const SAMPLES_MAX = forPrecision(120);

function parseOptions() {
  const { values } = parseArgs({
    options: {
      "from-gb": { type: "string", default: "2" },
      "to-gb": { type: "string", default: "20" },
      "batch-bytes": { type: "string", default: "1024" },
      "growth-mb-max": { type: "string", default: "20" },
      reactors: { type: "string", default: TEST_REACTORS },
    },
  });
  const positive = (name: keyof typeof values): number => {
    const value = Number(values[name]);
    if (value > 0 && Number.isFinite(value)) return value;
    throw new Error(`Invalid --${name} ${values[name]}: expected a positive number`);
  };
  const [fromBytes, toBytes] = [positive("from-gb") * GB, positive("to-gb") * GB];
  if (toBytes <= fromBytes) throw new Error("Invalid --to-gb: expected more than --from-gb");
  return {
    fromBytes,
    toBytes,
    batchBytes: positive("batch-bytes"),
    growthBytesMax: positive("growth-mb-max") * MB,
    reactors: positive("reactors"),
  };
}

async function main(): Promise<number> {
  const { fromBytes, toBytes, batchBytes, growthBytesMax, reactors } = parseOptions();
  await using cleanup = new AsyncDisposableStack();
  const dataDir = cleanup.adopt(await temporaryFolder("stored-memory"), removeFolder);
  const overrides = [`odradek.reactors=${reactors}`];
  const node = await startProcess({ port: await freePort(), dataDir, overrides });
  // A clean shutdown would sync data that is deleted anyway.
  cleanup.defer(() => node.kill());
  const partitions = Math.ceil(toBytes / PARTITION_BYTES_MAX);
  await createTopic(node, partitions);

  const batch = batchOf(batchBytes, batchBytes).bytes;
  const measure = async (bytes: number): Promise<number> => {
    await produce(node, { batch, partitions, bytes: bytes - activeBytes(dataDir, partitions) });
    const memory = await steadyMemory(node);
    const stored = (activeBytes(dataDir, partitions) / GB).toFixed(2);
    console.log(`${stored} GB in ${partitions} active segments: ${(memory / MB).toFixed(1)} MB`);
    return memory;
  };
  const before = await measure(fromBytes);
  const growth = (await measure(toBytes)) - before;
  const isWithin = passesTarget("memory growth", growth <= growthBytesMax);
  const result = `anonymous memory grew by ${(growth / MB).toFixed(1)} MB`;
  console.log(`${isWithin ? "ok" : "FAIL"} ${result}, at most ${growthBytesMax / MB} MB`);
  return isWithin ? 0 : 1;
}

async function createTopic(node: NodeProcess, partitions: number): Promise<void> {
  await using cluster = connect(node.address);
  const topic = { name: TOPIC, partitions };
  const admin = new Admin(cluster);
  await ensureTopics(admin, [topic]);
  // Waits until each partition has a leader.
  const queries = Array.from({ length: partitions }, (_, partition) => ({
    topic: TOPIC,
    partition,
    timestamp: OFFSET_TIMES.latest,
  }));
  for (const outcome of (await admin.listOffsets(queries)).values()) unwrap(outcome);
}

interface Load {
  readonly batch: Uint8Array;
  readonly partitions: number;
  readonly bytes: number;
}

async function produce({ port }: NodeProcess, { batch, partitions, bytes }: Load): Promise<void> {
  const batchAt = Buffer.from(produceRequest(TOPIC, batch, 1).frame).indexOf(batch);
  let sent = 0;
  await runPipeline({
    address: { host: "127.0.0.1", port },
    connections: 2,
    inFlight: 64,
    requests: Math.max(1, Math.ceil(bytes / batch.length)),
    make: () => produceRequest(TOPIC, batch, 1),
    prepare(request) {
      // Runs of batches for one partition are written together, which saves time.
      request.setPartition(Math.floor(sent++ / 64) % partitions);
      stamp(request.frame.subarray(batchAt, batchAt + batch.length));
    },
    check(head) {
      const code = head.getInt16(ANSWERS.produceErrorAt(TOPIC));
      if (code !== 0) throw new Error(`Produce failed with ${errorName(code)}`);
    },
  });
}

/** Begins two days ago and advances 1 ms with each batch, so that the time index grows too. */
let timestamp = Date.now() - 2 * 86_400_000;
const BASE_TIMESTAMP_AT = 27;

function stamp(bytes: Uint8Array): void {
  const view = new DataView(bytes.buffer, bytes.byteOffset);
  view.setBigInt64(BASE_TIMESTAMP_AT, BigInt(++timestamp));
  const batch = new Batch(bytes);
  batch.setMaxTimestamp("CreateTime", timestamp);
  batch.updateCrc();
}

/** The total size of the last segment of each partition. */
function activeBytes(dataDir: string, partitions: number): number {
  let bytes = 0;
  for (let partition = 0; partition < partitions; partition++) {
    const directory = join(dataDir, `${TOPIC}-${partition}`);
    const segments = readdirSync(directory).filter((name) => name.endsWith(".log"));
    if (segments.length !== 1) throw new Error(`Expected one segment in "${directory}"`);
    bytes += statSync(join(directory, segments[0] as string)).size;
  }
  return bytes;
}

/** Samples once a second until the memory is steady, and returns the median of that period. */
async function steadyMemory({ pid }: NodeProcess): Promise<number> {
  let samples: number[] = [];
  for (let i = 0; i < SAMPLES_MAX; i++) {
    await delay(1000);
    samples = [...samples, anonymousBytes(pid)].slice(-STEADY_SAMPLES);
    const spread = Math.max(...samples) - Math.min(...samples);
    if (samples.length === STEADY_SAMPLES && spread <= STEADY_BYTES) break;
  }
  return median(samples);
}

process.exit(await main());
