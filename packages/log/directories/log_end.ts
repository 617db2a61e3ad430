// Reads where a log ends without opening or changing it, to compare copies of one replica.

import { Fault, type Files } from "@odradek/base";
import type { Batch } from "@odradek/protocol/records/batch";
import { loadEpochs } from "../epoch_file.ts";
import { LeaderEpochs } from "../epochs.ts";
import { readLastEntry } from "../segments/last_entry.ts";
import { decodeOffsetEntry, OFFSET_ENTRY_BYTES } from "../segments/offset_index.ts";
import { segmentFileName } from "../segments/parts.ts";
import { scan } from "../segments/scan.ts";
import { segmentOffsetsAmong } from "../segments/segment_files.ts";
import type { EpochEntry } from "./checkpoints.ts";

export interface LogEnd {
  /** Only the last batches are checked, so recovery after a power loss may end the log earlier. */
  readonly endOffset: number;
  /** The leader epoch of the last record; -1 if it is unknown. */
  readonly lastEpoch: number;
  readonly epochs: readonly EpochEntry[];
}

/** Throws Fault if the disk fails. */
export async function readLogEnd(files: Files, directory: string): Promise<LogEnd> {
  const entries = (await files.list(directory)) ?? [];
  const baseOffset = segmentOffsetsAmong(entries).at(-1);
  if (baseOffset === undefined) return { endOffset: 0, lastEpoch: -1, epochs: [] };
  const epochs = await loadEpochs(files, directory).catch((error: unknown) => {
    // The damage is reported if this copy is opened.
    if (error instanceof Fault && error.kind === "corrupt") return new LeaderEpochs();
    throw error;
  });
  const index = segmentFileName(baseOffset, "index");
  const size = entries.find(({ name }) => name === index)?.size ?? 0;
  const entry = await readLastEntry(
    files,
    { path: `${directory}/${index}`, size },
    OFFSET_ENTRY_BYTES,
  );
  const position = entry ? decodeOffsetEntry(entry, baseOffset).position : 0;
  const path = `${directory}/${segmentFileName(baseOffset, "log")}`;
  const indexed = position > 0 ? await lastBatch(files, path, position) : undefined;
  const last = indexed ?? (await lastBatch(files, path, 0));
  const endOffset = last?.nextOffset ?? baseOffset;
  const lastEpoch = last?.leaderEpoch ?? epochs.epochAt(endOffset - 1);
  return { endOffset, lastEpoch, epochs: epochs.entries };
}

async function lastBatch(files: Files, path: string, position: number): Promise<Batch | undefined> {
  const file = await files.open(path);
  try {
    let last: Batch | undefined;
    for await (const { batch } of scan(file, position)) {
      if (!batch.isCrcValid()) break;
      last = batch;
    }
    return last;
  } finally {
    await file.close();
  }
}
