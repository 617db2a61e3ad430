// Reads a metadata log without opening or changing it, for the checks before a start.

import { type Files, METADATA_TOPIC } from "@odradek/base";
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

/** Includes uncommitted records. Throws Fault or Malformed if the files are damaged. */
export async function storedImage(files: Files, metadataLogDir: string): Promise<ClusterImage> {
  const directory = `${metadataLogDir}/${METADATA_TOPIC}-0`;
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
