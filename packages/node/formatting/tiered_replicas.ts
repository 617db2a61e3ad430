// Rejects the directories of a Kafka broker that has replicas of tiered topics, before any file is
// changed. It reads the metadata log on disk. The broker repeats the check with current metadata.

import { Fault, type Files, METADATA_TOPIC } from "@odradek/base";
import { rejectTieredReplicas, tieredReplicas } from "@odradek/broker/identity/tiered_topics";
import { storedSnapshots } from "@odradek/controller/snapshots/stored";
import { segmentFileName } from "@odradek/log/segments/parts";
import { scan } from "@odradek/log/segments/scan";
import { segmentOffsets } from "@odradek/log/segments/segment_files";
import {
  applyBatch,
  type ClusterImage,
  EMPTY_STATE,
  metadataBatch,
  snapshotState,
} from "@odradek/metadata";
import type { NodeConfig } from "@odradek/metadata/configs/mod";
import { Malformed } from "@odradek/protocol/wire/malformed";

type Node = Pick<NodeConfig, "nodeId" | "logDirs" | "metadataLogDir">;

/**
 * Throws Fault "configuration". Only replicas on disk count, so that removing one that was
 * reassigned lets the node start and fetch newer metadata.
 */
export async function checkTieredReplicas(node: Node, files: Files): Promise<void> {
  const { nodeId, logDirs, metadataLogDir } = node;
  let stored: string[];
  try {
    const image = await storedImage(files, `${metadataLogDir}/${METADATA_TOPIC}-0`);
    stored = tieredReplicas(image, nodeId).filter((name) =>
      logDirs.some((path) => files.modifiedMs(`${path}/${name}`) !== undefined),
    );
  } catch (error) {
    // The start itself repairs or reports damaged metadata and failed disks.
    if (error instanceof Fault || error instanceof Malformed) return;
    throw error;
  }
  rejectTieredReplicas(stored, nodeId);
}

async function storedImage(files: Files, directory: string): Promise<ClusterImage> {
  const snapshot = (await storedSnapshots(files, directory)).at(-1);
  const bytes = snapshot && (await files.readWhole(snapshot.path));
  let state = snapshot && bytes ? snapshotState({ ...snapshot, bytes }) : EMPTY_STATE;
  const from = snapshot?.endOffset ?? 0;
  const segments = await segmentOffsets(files, directory);
  for (const [i, offset] of segments.entries()) {
    if ((segments[i + 1] ?? Number.POSITIVE_INFINITY) <= from) continue;
    const file = await files.open(`${directory}/${segmentFileName(offset, "log")}`);
    try {
      for await (const { batch } of scan(file)) {
        if (!batch.isCrcValid()) return state.image;
        if (batch.nextOffset > from) state = applyBatch(state, metadataBatch(batch));
      }
    } finally {
      await file.close();
    }
  }
  return state.image;
}
