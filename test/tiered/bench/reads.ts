// Measures remote reads: beside Kafka, from a distant store, and with many readers.

import { startCluster, type TestCluster } from "../../harness/cluster.ts";
import { cpuMs, nearlyAnonymousBytes } from "../../harness/costs.ts";
import { startMinio } from "../../harness/minio.ts";
import { runCommand } from "../../harness/run_command.ts";
import { median } from "../../harness/statistics.ts";
import { eventually } from "../../harness/wait.ts";
import { KAFKA_JVM } from "../../measure/bench/subjects.ts";
import { AIVEN_KAFKA_VERSION, aivenTiering, FOLDER_TIERING } from "../brokers.ts";
import { MB, megabytes, progress, reporting } from "../progress.ts";
import { Backlog } from "./backlog.ts";
import type { Result, Sizes } from "./part.ts";
import { startProxy } from "./s3_proxy.ts";

const DELAY_MS = 50;
const READERS_PER_PARTITION = 10;
const MEMORY_MARGIN_MB = 100;

export async function besideKafka(sizes: Sizes): Promise<Result[]> {
  const { config, backlogBytes, warmUpMs } = sizes;
  const plugin = await aivenTiering(KAFKA_JVM.split(" "));
  await using ourNode = await startCluster({ nodes: 1, config, ...FOLDER_TIERING });
  await using kafkaNode = await startCluster({ nodes: 1, config, ...plugin });
  const ours = await warmUp(ourNode, backlogBytes, warmUpMs / 10);
  const kafka = await warmUp(kafkaNode, backlogBytes, warmUpMs);
  await runCommand("sync", ["-f", ourNode.folder]);
  for (let round = 0; round < sizes.rounds; round++) {
    for (const { node, backlog, speeds, costs } of round % 2 ? [ours, kafka] : [kafka, ours]) {
      const beforeMs = cpuMs(node.pidOf(1));
      const speed = await backlog.read(backlogBytes);
      const cost = (cpuMs(node.pidOf(1)) - beforeMs) / 1000 / (backlogBytes / MB / 1024);
      speeds.push(speed);
      costs.push(cost);
      progress(`${node.origin.name}: ${speed.toFixed(0)} MB/s, ${cost.toFixed(2)} CPU s/GB`);
    }
  }
  const compare = (key: "speeds" | "costs") => ({
    value: median(ours[key]),
    against: `Kafka ${AIVEN_KAFKA_VERSION} with Aiven's plugin`,
    kafka: AIVEN_KAFKA_VERSION,
    baseline: median(kafka[key]),
  });
  return [
    { what: "reading from a folder, MB/s", ...compare("speeds"), atLeast: 1.5 },
    { what: "reading from a folder, CPU s/GB", ...compare("costs"), atMost: 0.7 },
  ];
}

async function warmUp(node: TestCluster, bytes: number, durationMs: number) {
  const backlog = await Backlog.remote(node, bytes);
  let speed = 0;
  using _ = reporting(() => `warming up ${node.origin.name}: ${speed.toFixed(0)} MB/s`);
  const endMs = performance.now() + durationMs;
  while (performance.now() < endMs) speed = await backlog.read(bytes);
  return { node, backlog, speeds: [] as number[], costs: [] as number[] };
}

/** Both measurements go through the proxy, so that only the delay differs. */
export async function withDelay({ config, backlogBytes, rounds }: Sizes): Promise<Result[]> {
  await using minio = await startMinio();
  using proxy = await startProxy(minio.port);
  await using node = await startCluster({
    nodes: 1,
    config: [...minio.config, proxy.config, ...config],
  });
  const backlog = await Backlog.remote(node, backlogBytes);
  const read = async (delayMs: number): Promise<number> => {
    Object.assign(proxy, { delayMs, requests: 0 });
    const speed = await backlog.read(backlogBytes);
    progress(`${delayMs} ms added to ${proxy.requests} requests: ${speed.toFixed(0)} MB/s`);
    return speed;
  };
  await read(0);
  const [near, far]: [number[], number[]] = [[], []];
  for (let round = 0; round < rounds; round++) {
    near.push(await read(0));
    far.push(await read(DELAY_MS));
  }
  const what = `reading from MinIO with ${DELAY_MS} ms added to each request, MB/s`;
  return [{ what, value: median(far), against: "no delay", baseline: median(near), atLeast: 0.7 }];
}

/** Each reader has its own range of the backlog. */
export async function manyReaders(sizes: Sizes): Promise<Result[]> {
  const { config, backlogBytes, readers } = sizes;
  await using minio = await startMinio();
  await using node = await startCluster({ nodes: 1, config: [...minio.config, ...config] });
  const partitions = Math.ceil(readers / READERS_PER_PARTITION);
  const backlog = await Backlog.remote(node, backlogBytes, partitions);
  // Memory that is left over from the uploads would hide the growth.
  await node.stop(1);
  await node.start(1);
  await eventually(() => backlog.read(1));
  const samples = [nearlyAnonymousBytes(node.pidOf(1))];
  using _ = setInterval(() => samples.push(nearlyAnonymousBytes(node.pidOf(1))), 20);
  const bytes = backlogBytes / partitions / READERS_PER_PARTITION;
  progress(`${readers} consumers read ${megabytes(bytes)} each`);
  const speeds = await Promise.all(
    Array.from({ length: readers }, (_, i) =>
      backlog.read(bytes, { partition: i % partitions, from: Math.floor(i / partitions) * bytes }),
    ),
  );
  const [before = 0, peak] = [samples[0], Math.max(...samples)];
  const speed = (readers * Math.min(...speeds)).toFixed(0);
  progress(`${speed} MB/s in total; memory rose from ${megabytes(before)} to ${megabytes(peak)}`);
  return [
    {
      what: `peak memory growth with ${readers} readers from MinIO, MB`,
      value: (peak - before) / MB,
      against: `the cache plus ${MEMORY_MARGIN_MB} MB`,
      baseline: sizes.cacheBytes / MB + MEMORY_MARGIN_MB,
      atMost: 1,
      isLimit: true,
    },
  ];
}
