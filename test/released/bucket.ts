// The configuration and contents of an archived node whose bucket is a folder.

import { globSync } from "node:fs";
import { join } from "node:path";
import { type Contents, readContents } from "../data_directory/contents.ts";
import type { TestCluster } from "../harness/cluster.ts";
import type { ClusterOptions } from "../harness/layout.ts";
import { until } from "../harness/wait.ts";

/** The bucket's folder, beside the node's directory. */
export const STORE = "store";

export function bucketConfig(folder: string): string[] {
  return [
    `rsm.config.storage.root=${join(folder, STORE)}`,
    "rsm.config.key.prefix=kafka/",
    `odradek.backup.secret=${"test-data-".repeat(4)}`,
  ];
}

export const BUCKET_LAYOUT: ClusterOptions = {
  quorum: "static",
  configOf: (_, directory) => [
    ...bucketConfig(join(directory, "..")),
    "remote.log.storage.system.enable=true",
    "remote.log.manager.task.interval.ms=200",
    "log.segment.delete.delay.ms=0",
    "odradek.backup.enable=true",
    "odradek.backup.retention.ms=-1",
    // An unpacked directory is a copy, which does not write to a bucket unless that is confirmed.
    `odradek.tiered.copies.confirmed.until.ms=${Number.MAX_SAFE_INTEGER}`,
  ],
};

export async function waitUntilTiered(cluster: TestCluster): Promise<void> {
  const segmentsOf = (partition: number) =>
    globSync(`tiered-${partition}/*.log`, { cwd: cluster.folderOf(1) });
  await until("only the active segments are local", () =>
    [0, 1].every((partition) => segmentsOf(partition).length === 1),
  );
}

/** The contents that a restore preserves. */
export async function readRestorable(cluster: TestCluster): Promise<Contents> {
  const restorable = /^(acls|users|quotas|offsets |(partition |config topic:)(?!__))/;
  const entries = Object.entries(await readContents(cluster.addresses));
  return Object.fromEntries(entries.filter(([name]) => restorable.test(name)));
}
