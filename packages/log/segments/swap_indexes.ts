// A crash can leave a swap whose transaction index has its final name, while its log has not.
// Recovery must distinguish that index from the replaced segment's: without it, consumers would
// read aborted records, and a stale one could hide committed records.

import type { Files } from "@odradek/base";
import { Malformed } from "@odradek/protocol/wire/malformed";
import { scan } from "./scan.ts";
import { decodeAborted } from "./transaction_index.ts";

interface FileNames {
  /** The files of segments that have their final names. */
  readonly own: readonly string[];
  /** The files of finished swaps. */
  readonly finished: readonly string[];
}

/** The names of the `.txnindex` files that belong to a `.log.swap`. */
export async function renamedTransactionIndexes(
  files: Files,
  directory: string,
  { own, finished }: FileNames,
): Promise<string[]> {
  const renamed: string[] = [];
  for (const swap of finished.filter((name) => name.endsWith(".log.swap"))) {
    const index = swap.replace(".log.swap", ".txnindex");
    if (!own.includes(index) || finished.includes(`${index}.swap`)) continue;
    if (await matches(files, `${directory}/${index}`, `${directory}/${swap}`)) renamed.push(index);
  }
  return renamed;
}

/** Whether the log has the marker of every entry. A corrupt index stays, so that it is rebuilt. */
async function matches(files: Files, indexPath: string, logPath: string): Promise<boolean> {
  const bytes = (await files.readWhole(indexPath)) ?? new Uint8Array(0);
  let markers: Set<number>;
  try {
    markers = new Set(decodeAborted(bytes).map(({ lastOffset }) => lastOffset));
  } catch (error) {
    if (error instanceof Malformed) return true;
    throw error;
  }
  const file = await files.open(logPath);
  try {
    // Compaction empties a marker's batch before it removes the batch.
    for await (const { batch } of scan(file)) {
      if (batch.recordCount > 0) markers.delete(batch.lastOffset);
    }
  } finally {
    await file.close();
  }
  return markers.size === 0;
}
