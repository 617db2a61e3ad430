// Restarts a log after a segment in tiered storage, with that segment's epochs and producers.
//
// The new segment is created last. After a crash before that, the log opens empty at offset 0 and
// is rebuilt again. It never continues at the new offset without its epochs and producers.

import type { LogCore } from "../core.ts";
import type { EpochEntry } from "../directories/checkpoints.ts";
import { ProducerStates } from "../producers/producers.ts";
import { decodeSnapshot } from "../producers/snapshot.ts";
import { writeSnapshot } from "../producers/snapshot_files.ts";
import { discard } from "../removal.ts";
import { makeSegment } from "../rolling.ts";
import { asTruncation, restartAt } from "../truncation.ts";

export interface RebuildPoint {
  readonly logStartOffset: number;
  /** The end of the remote segment, and so the new local start offset. */
  readonly endOffset: number;
  readonly epochs: readonly EpochEntry[];
  readonly producerSnapshot: Uint8Array;
}

/** Rejects as `PartitionLog.truncateTo`, or with Malformed before it has changed anything. */
export async function rebuild(
  core: LogCore,
  tieringId: string,
  point: RebuildPoint,
): Promise<void> {
  const { durability, list } = core;
  const { endOffset: offset, logStartOffset } = point;
  const producers = decodeSnapshot(point.producerSnapshot);
  await asTruncation(core, async () => {
    await restartAt(core, 0);
    await durability.exclusively(async () => {
      const { files, directory } = core;
      await durability.firstNames();
      list.active.part();
      await discard(core, [list.active]);
      await writeSnapshot(files, directory, { offset, producers });
      core.epochs.prepend(point.epochs);
      await core.storeEpochs();
      const segment = await makeSegment(core, offset);
      await files.syncDirectory(directory);
      list.replaceAll([segment]);
      core.producers = new ProducerStates(producers);
      core.publish({ localStartOffset: offset, endOffset: offset });
      core.resetTier();
      // Tiering may have been turned off meanwhile.
      if (core.tier?.id !== tieringId) return;
      core.tier.startOffset = logStartOffset;
      core.tier.uploadedEndOffset = offset;
      core.tier.isAttached = true;
    });
  });
}
