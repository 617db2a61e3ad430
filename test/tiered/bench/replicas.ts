// Measures a leader with one follower: the follower's rebuild, and the requests of both when idle.

import { connect, unwrap } from "@odradek/client";
import { startCluster, type TestCluster } from "../../harness/cluster.ts";
import { removeFolder } from "../../harness/folders.ts";
import { startMinio } from "../../harness/minio.ts";
import { runCommand } from "../../harness/run_command.ts";
import { pause, until } from "../../harness/wait.ts";
import { localBytes } from "../local_size.ts";
import { MB, megabytes, progress } from "../progress.ts";
import { Backlog } from "./backlog.ts";
import type { Result, Sizes } from "./part.ts";
import { startProxy } from "./s3_proxy.ts";

const NODES = [{}, { role: "broker" }] as const;
const FOLLOWER = 2;
const TOPIC = "rebuilt";
const PARTITIONS = 4;
/** The active segment is half full, as it is on average. */
const SEGMENTS_PER_PARTITION = 40.5;
const POLL_MS = 20;
const REJOIN_MS_MAX = 600_000;

/** Rebuilds the same records twice: before and after tiering is enabled. */
export async function wipedBroker({ config, rebuildBytes }: Sizes): Promise<Result[]> {
  await using minio = await startMinio();
  await using nodes = await startCluster({ nodes: NODES, config: [...minio.config, ...config] });
  const segmentBytes = Math.max(MB, Math.floor(rebuildBytes / PARTITIONS / SEGMENTS_PER_PARTITION));
  const topic = await Backlog.create(nodes, { name: TOPIC, partitions: PARTITIONS, segmentBytes });
  await wipe(nodes);
  progress(`writing ${megabytes(rebuildBytes)}`);
  await topic.write(rebuildBytes);
  const baseline = await rejoin(nodes);
  await wipe(nodes);
  await topic.tier();
  const what = `a wiped broker with ${megabytes(rebuildBytes)} starts and rejoins the ISR, s`;
  return [{ what, value: await rejoin(nodes), against: "no tiering", baseline, atMost: 0.1 }];
}

async function wipe(nodes: TestCluster): Promise<void> {
  await nodes.stop(FOLLOWER);
  await removeFolder(nodes.folderOf(FOLLOWER));
}

/** Returns the seconds from the start of the process until all its replicas are in sync. */
async function rejoin(nodes: TestCluster): Promise<number> {
  await using cluster = connect(nodes.addressOf(1));
  const inSync = async (): Promise<number> => {
    const { partitions } = unwrap((await cluster.admin.describeTopics([TOPIC])).get(TOPIC));
    return partitions.filter((one) => one.inSyncReplicas.includes(FOLLOWER)).length;
  };
  await until("the follower has left the ISR", async () => (await inSync()) === 0);
  // The nodes share a disk, so the leader's writeback would slow the follower down.
  await runCommand("sync", ["-f", nodes.folder]);
  const startMs = performance.now();
  await nodes.start(FOLLOWER);
  progress(`the follower has started in ${Math.round(performance.now() - startMs)} ms`);
  // The growing intervals of `until` would add up to a tenth.
  while ((await inSync()) < PARTITIONS) {
    if (performance.now() - startMs > REJOIN_MS_MAX) throw new Error("The follower did not rejoin");
    await pause(POLL_MS);
  }
  const seconds = (performance.now() - startMs) / 1000;
  const copied = megabytes(await localBytes(cluster.admin, FOLLOWER, TOPIC));
  progress(`it is in sync after ${seconds.toFixed(1)} s, and has copied ${copied}`);
  return seconds;
}

export async function idlePartition({ config, phaseMs, rounds }: Sizes): Promise<Result[]> {
  await using minio = await startMinio();
  using proxy = await startProxy(minio.port);
  await using nodes = await startCluster({
    nodes: NODES,
    config: [...minio.config, proxy.config, ...config],
  });
  await (await Backlog.remote(nodes, 8 * MB)).read(8 * MB);
  // Lets the leader delete the manifests that it has replaced.
  await pause(phaseMs);
  const [baseline, idleMs] = [proxy.requests, 3 * rounds * phaseMs];
  const what = `S3 requests of a partition that is idle for ${idleMs / 1000} s`;
  progress(`counting the ${what}`);
  await pause(idleMs);
  const value = proxy.requests - baseline;
  return [
    { what, value, against: "uploading and reading 8 MB", baseline, atMost: 0, isExact: true },
  ];
}
