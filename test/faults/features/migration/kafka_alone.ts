// Checks that Odradek has left nothing that Kafka cannot read. Kafka logs a failed load or snapshot
// and keeps running, so the damage would otherwise appear only much later.

import { readdir } from "node:fs/promises";
import { join } from "node:path";
import { METADATA_TOPIC } from "@odradek/base";
import { type Cluster, connect, unwrap } from "@odradek/client";
import { untilClear } from "../../../harness/wait.ts";
import { mainTopic } from "../../faults/victims.ts";
import type { Run } from "../../run.ts";
import type { ProcessSite } from "../../site.ts";

/** Metadata records per poll; together they exceed the snapshot threshold of the nodes. */
const CHANGES = 60;

/** Restarts all nodes at once. Throws if a load or snapshot is missing. */
export async function checkKafkaAlone(run: Run<ProcessSite>): Promise<void> {
  const { nodes } = run.deployment;
  if (nodes.origin.kind !== "kafka") return;
  await nodes.killAll();
  await nodes.startAll();
  await using cluster = connect(nodes.addresses);
  const internal = (await cluster.admin.listTopics()).filter(({ isInternal }) => isInternal);
  const names = internal.flatMap(({ name, partitions }) =>
    partitions.map(({ partition }) => `${name}-${partition}`),
  );
  await untilClear("Kafka to load its internal topics", () => {
    const log = nodes.ids.map((id) => nodes.outputOf(id)).join("\n");
    const missing = names.filter((name) => !RegExp(`Finished loading .*from ${name}\\b`).test(log));
    return missing.length === 0 ? undefined : `not loaded: ${missing}`;
  });
  const { highWatermark } = await cluster.admin.describeQuorum();
  await untilClear("Kafka to write snapshots", async () => {
    await growMetadataLog(cluster, mainTopic(run));
    const offsets = await Promise.all(nodes.ids.map((id) => lastSnapshot(nodes.folderOf(id))));
    const isWritten = offsets.every((offset) => offset > highWatermark);
    return isWritten ? undefined : `snapshots end at ${offsets}, before ${highWatermark}`;
  });
  const topics = internal.map(({ name }) => name).join(", ");
  run.log(`Kafka alone loaded ${names.length} partitions of ${topics}, and wrote snapshots`);
}

async function growMetadataLog({ admin }: Cluster, name: string): Promise<void> {
  for (let i = 0; i < CHANGES; i++) {
    const set = { "retention.ms": `${Date.now() + i}` };
    const change = { type: "topic", name, set } as const;
    unwrap((await admin.alterConfigs([change])).get(change));
  }
}

async function lastSnapshot(data: string): Promise<number> {
  const files = await readdir(join(data, `${METADATA_TOPIC}-0`));
  const snapshots = files.filter((name) => name.endsWith(".checkpoint"));
  return Math.max(0, ...snapshots.map((name) => Number.parseInt(name, 10)));
}
