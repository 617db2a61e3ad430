// The data directories in test/fixtures. NAME.tar.gz has a directory for each node, and NAME.json
// has the contents that the software that wrote them returned after a restart.

import { globSync, statSync } from "node:fs";
import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { formatCluster, type TestCluster } from "../harness/cluster.ts";
import { FIXTURES } from "../harness/folders.ts";
import type { ClusterOptions } from "../harness/layout.ts";
import type { Contents, Features } from "./contents.ts";
import { unpack } from "./files.ts";
import { KEEP_ALL } from "./keep_all.ts";

export interface Archived {
  readonly nodes: number;
  readonly has: Features;
  /** When the directories were packed. */
  readonly sinceMs: number;
  readonly contents: Contents;
}

export const ARCHIVE_CONFIG: readonly string[] = [
  ...KEEP_ALL,
  "offsets.topic.num.partitions=4",
  "transaction.state.log.num.partitions=4",
  "share.coordinator.state.topic.num.partitions=2",
  "group.initial.rebalance.delay.ms=0",
  "group.consumer.max.session.timeout.ms=1800000",
  "group.consumer.session.timeout.ms=1800000",
  "log.segment.delete.delay.ms=3600000",
  "log.index.interval.bytes=256",
  "log.index.size.max.bytes=65536",
  "metadata.log.max.record.bytes.between.snapshots=6000",
];
export const AUTHORIZER: readonly string[] = [
  "authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer",
  "super.users=User:ANONYMOUS;User:admin",
];

export async function readArchived(name: string): Promise<Archived> {
  return JSON.parse(await readFile(join(FIXTURES, `${name}.json`), "utf8"));
}

/** A command prefix under which the clock of Node.js continues from `sinceMs`. */
export function shiftedClock(sinceMs: number): string[] {
  const clock = `const now = Date.now; Date.now = () => now() + ${sinceMs - Date.now()};`;
  return ["env", `NODE_OPTIONS=--import=data:text/javascript,${encodeURIComponent(clock)}`];
}

/** The nodes' clocks continue from the recording, so producers and transactions never expire. */
export async function openArchive(
  name: string,
  more: ClusterOptions = {},
  beforeStart?: (cluster: TestCluster) => void,
): Promise<TestCluster> {
  const { nodes, sinceMs } = await readArchived(name);
  const through = shiftedClock(sinceMs);
  await using cleanup = new AsyncDisposableStack();
  // Producers use the real time, which is in the nodes' future.
  const anyTimestamp = `log.message.timestamp.after.max.ms=${2n ** 63n - 1n}`;
  const config = [...ARCHIVE_CONFIG, ...AUTHORIZER, anyTimestamp];
  const options = { nodes: Array(nodes).fill({ through }), config, ...more };
  const cluster = cleanup.use(await formatCluster({ quorum: "dynamic", ...options }));
  await unpack(join(FIXTURES, `${name}.tar.gz`), cluster.folder);
  beforeStart?.(cluster);
  await cluster.startAll();
  cleanup.move();
  return cluster;
}

/** The sizes of the segments of user topics, which show what recovery has truncated. */
export function segmentsOf(cwd: string): Record<string, number> {
  const files = globSync("od-*[0-9]/*.log", { cwd }).sort();
  return Object.fromEntries(files.map((file) => [file, statSync(join(cwd, file)).size]));
}
