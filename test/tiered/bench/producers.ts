// Measures the latency of a steady producer of small records. A bulk producer runs beside it in
// every phase: to an untiered topic for the baseline, and to a tiered one to cause uploads.

import { startCluster } from "../../harness/cluster.ts";
import { NumberedLoad } from "../../harness/load.ts";
import { LoadProcess } from "../../harness/load_process.ts";
import { median, p99 } from "../../harness/statistics.ts";
import { pause } from "../../harness/wait.ts";
import { FOLDER_TIERING } from "../brokers.ts";
import { MB, progress } from "../progress.ts";
import { Backlog } from "./backlog.ts";
import type { Result, Sizes } from "./part.ts";

const UPLOAD_MB_S = 20;
const READ_MB_S = 100;
const BULK = { recordsPerSecond: 8 * UPLOAD_MB_S, valueBytes: MB / 8 };

export async function producerLatency(sizes: Sizes): Promise<Result[]> {
  const { config, backlogBytes, phaseMs } = sizes;
  await using node = await startCluster({ nodes: 1, config, ...FOLDER_TIERING });
  const backlog = await Backlog.remote(node, backlogBytes);
  for (const name of ["steady", "untiered", "tiered"]) {
    const topic = await Backlog.create(node, { name, segmentBytes: 16 * MB });
    if (name !== "untiered") await topic.tier();
  }
  using steady = new LoadProcess(node.addresses, { topic: "steady", recordsPerSecond: 1000 });
  const measure = async (topic: string, readMbS: number): Promise<number> => {
    const bulk = new NumberedLoad(node.addresses, { topic, ...BULK });
    await steady.sample();
    const read = { signal: AbortSignal.timeout(phaseMs), bytesPerSecond: readMbS * MB };
    const speeds = readMbS === 0 ? [0] : [];
    if (readMbS === 0) await pause(phaseMs);
    else while (!read.signal.aborted) speeds.push(await backlog.read(backlogBytes, read));
    const { times, failed } = await steady.nonEmptySample();
    await bulk.stop();
    if (failed + bulk.failed > 0) throw new Error(`${failed + bulk.failed} writes have failed`);
    const speed = median(speeds).toFixed(0);
    progress(`${topic}, reading ${speed} MB/s: p99 ${p99(times).toFixed(1)} ms`);
    return p99(times);
  };
  // Warms up the node and the producers.
  await measure("tiered", Infinity);
  const [quiet, paced, unlimited]: [number[], number[], number[]] = [[], [], []];
  for (let round = 0; round < sizes.rounds; round++) {
    quiet.push(await measure("untiered", 0));
    paced.push(await measure("tiered", READ_MB_S));
    unlimited.push(await measure("tiered", Infinity));
  }
  const compare = (reads: string, values: number[]): Result => ({
    what: `producer's p99 with uploads at ${UPLOAD_MB_S} MB/s and remote reads at ${reads}, ms`,
    value: median(values),
    against: "no uploads or reads",
    baseline: median(quiet),
  });
  // An unlimited consumer saturates a small machine, whichever tier it reads.
  return [
    { ...compare(`${READ_MB_S} MB/s`, paced), atMost: 1.5 },
    compare("full speed", unlimited),
  ];
}
