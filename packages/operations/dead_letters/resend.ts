// Resends the chosen dead letters of a topic, each once.

import type { Cluster } from "@odradek/client";
import type { Letter } from "./letter.ts";
import type { ResendBatches } from "./resend_batch.ts";
import type { Resending } from "./resending.ts";
import { SourceRecords } from "./source_records.ts";

export interface ResendOptions {
  readonly cluster: Cluster;
  readonly warn: (message: string) => void;
  readonly isChosen: (letter: Letter) => boolean;
  readonly batches: ResendBatches;
  readonly resending: Resending;
  /** Checked between transactions. */
  readonly signal: AbortSignal;
}

/** Yields the number of records in each committed transaction. */
export async function* resendChosen(
  letters: AsyncIterable<Letter>,
  { cluster, warn, isChosen, batches, resending, signal }: ResendOptions,
): AsyncGenerator<number> {
  using sources = new SourceRecords(cluster);
  /** The letters of the next transaction whose headers are lost. */
  const unrestored: Letter[] = [];
  async function* write(): AsyncGenerator<number> {
    const { records, offsets } = batches.take();
    if (records.length === 0) return;
    signal.throwIfAborted();
    await resending.write(records, offsets);
    if (unrestored.length > 0) warn(lostHeadersWarning(unrestored.splice(0)));
    yield records.length;
  }
  for await (const letter of letters) {
    if (batches.isResent(letter)) continue;
    if (!isChosen(letter) || letter.isIncomplete || letter.isCallback) batches.leave(letter);
    else {
      const restored = letter.lacksHeaders ? await sources.restore(letter, signal) : letter;
      if (restored === undefined) unrestored.push(letter);
      batches.add(restored ?? letter);
    }
    if (batches.isFull) yield* write();
  }
  yield* write();
}

function lostHeadersWarning(letters: readonly Letter[]): string {
  const { topic, partition, offset } = letters[0] as Letter;
  const others = letters.length > 1 ? ` and ${letters.length - 1} more` : "";
  const what = `Resent ${topic}-${partition} at offset ${offset}${others} without headers`;
  return `${what}: the originals were deleted`;
}
