// Reads the batches of a segment part by part: it may have a gigabyte.

import type { Files, Job } from "@odradek/base";
import { DataSource } from "@odradek/log/disk/data_source";
import { batchLine } from "@odradek/log/batch_fields";
import { decodeOffsetEntry, OFFSET_ENTRY_BYTES } from "@odradek/log/segments/offset_index";
import { segmentFileName } from "@odradek/log/segments/parts";
import { scan } from "@odradek/log/segments/scan";
import { yieldToOthers } from "./priority.ts";

export interface SegmentPart {
  /** The replica's directory. */
  readonly directory: string;
  readonly baseOffset: number;
  /** Position of a batch. Absent: not more than the last 64 MiB are read. */
  readonly from?: number | undefined;
}

export interface PartText {
  readonly text: string;
  /** Position of the next part; undefined: there is none. */
  readonly next: number | undefined;
}

/** Returns a line for each batch, as dumps of logs have it. */
export const readBatches: Job<SegmentPart, PartText> = {
  module: import.meta.url,
  name: "readBatches",
  run: async ({ directory, baseOffset, from }, files) => {
    yieldToOthers();
    const name = segmentFileName(baseOffset, "log");
    await using source = await DataSource.open(`${directory}/${name}`);
    const start = from ?? (await startOf(files, { directory, baseOffset, bytes: source.size }));
    let text = from === undefined && start > 0 ? `The first ${start} bytes are omitted\n` : "";
    let end = start;
    for await (const { position, batch } of scan(source, start)) {
      if (position - start >= PART_BYTES) return { text, next: position };
      text += `${batchLine(batch, position)}\n`;
      end = position + batch.sizeBytes;
    }
    const left = source.size - end;
    // A running node may be writing them.
    if (left > 0) text += `Found ${left} invalid bytes at the end of ${name}\n`;
    return { text, next: undefined };
  },
};

const READ_BYTES_MAX = 64 << 20;
const PART_BYTES = 4 << 20;

interface WholeSegment extends Omit<SegmentPart, "from"> {
  readonly bytes: number;
}

/** The index knows where batches begin. */
async function startOf(
  files: Files,
  { directory, baseOffset, bytes }: WholeSegment,
): Promise<number> {
  if (bytes <= READ_BYTES_MAX) return 0;
  const index = await files.readWhole(`${directory}/${segmentFileName(baseOffset, "index")}`);
  let start = 0;
  for (let at = 0; at + OFFSET_ENTRY_BYTES <= (index?.length ?? 0); at += OFFSET_ENTRY_BYTES) {
    const entry = index?.subarray(at, at + OFFSET_ENTRY_BYTES) ?? new Uint8Array(0);
    const { position } = decodeOffsetEntry(entry, baseOffset);
    // Behind its entries the file of a running node may have zeros.
    if (position < start || position > bytes) break;
    start = position;
    if (bytes - start <= READ_BYTES_MAX) break;
  }
  return start;
}
