// Section "partitions": the batches in the last segment of each replica of some partitions, so that
// replicas can be compared. Records stay where they are.

import { METADATA_TOPIC } from "@odradek/base";
import { readReport } from "@odradek/client/admin/report";
import { parsePartitionDirectory } from "@odradek/log/directories/mod";
import type { Miss, ReportStep, Save } from "@odradek/operations/diagnosis/collect/step";
import {
  type LiveCluster,
  nodeSource,
  onLink,
} from "@odradek/operations/diagnosis/collect/live_cluster";

const LIMIT_MS = 45_000;

/** `partitions`: `topic-0` each. */
export function partitionSteps(live: LiveCluster, partitions: readonly string[]): ReportStep[] {
  return partitions.map((partition) => ({
    section: "partitions",
    name: partition,
    folder: "nodes/",
    source: live.servers,
    limitMs: LIMIT_MS,
    async collect(save, signal, miss) {
      const ids = await replicasOf(live, partition);
      const asked = { partition, save, signal, miss };
      await Promise.all(ids.map((id) => readReplica(live, id, asked)));
    },
  }));
}

/** Ids of nodes. */
async function replicasOf(live: LiveCluster, name: string): Promise<readonly number[]> {
  const { topic, partition } = parsePartitionDirectory(name) ?? { topic: name, partition: -1 };
  if (topic === METADATA_TOPIC) return live.nodes.map(({ id }) => id);
  if (live.cluster.settings.ofControllers) {
    throw new Error(`only brokers can locate ${name}: use --bootstrap-server`);
  }
  const known = (await live.topics()).find((one) => one.name === topic);
  const replicas = known?.partitions.find((one) => one.partition === partition)?.replicas;
  if (replicas === undefined) throw new Error(`partition ${name} does not exist`);
  return replicas;
}

interface AskedReplica {
  readonly partition: string;
  readonly save: Save;
  readonly signal: AbortSignal;
  readonly miss: Miss;
}

async function readReplica(
  live: LiveCluster,
  id: number,
  { partition, save, signal, miss }: AskedReplica,
): Promise<void> {
  const folder = `nodes/${id}/partitions/`;
  try {
    const node = live.nodes.find((one) => one.id === id);
    if (node === undefined) throw new Error(`the address of node ${id} is unknown`);
    await onLink(live, node, async (link) => {
      let isThere = false;
      for await (const { name, bytes } of readReport(link, "partition", { partition, signal })) {
        isThere = true;
        await save(folder + name, bytes, nodeSource(node));
      }
      if (!isThere) throw new Error(`node ${id} has no replica of ${partition}`);
    });
  } catch (error) {
    miss(`${folder}${partition}.txt`, error);
  }
}
