// What a reactor's partitions have to write down at intervals: see `checkpoint_files.ts`.

import type { Clock } from "@odradek/base";
import { type CheckpointLines, offsetLine, tieredStartKey } from "@odradek/log";
import { Slices } from "../calls/slices.ts";
import type { Replica } from "../replica/replica.ts";

type Checkpointed = Pick<Replica, "topic" | "partition" | "log" | "highWatermark">;

/** `partitions`: those in one log directory. Thousands are read a few at a time. */
export async function checkpointLines(
  partitions: Iterable<Checkpointed>,
  clock: Clock,
): Promise<CheckpointLines> {
  const slices = new Slices(clock, new AbortController().signal);
  let [recoveryPoints, logStarts, highWatermarks, compactedTo] = ["", "", "", ""];
  for (const { topic, partition, log, highWatermark } of partitions) {
    const line = (offset: number): string => offsetLine(topic, partition, offset);
    recoveryPoints += line(log.recoveryPoint);
    // During a truncation the high watermark can be above the new end offset.
    highWatermarks += line(Math.min(highWatermark, log.endOffset));
    if (log.compactedTo !== undefined) compactedTo += line(log.compactedTo);
    const { localStartOffset, tier } = log;
    if (!log.isStartImplied) logStarts += line(localStartOffset);
    if (tier?.isAttached) {
      logStarts += `${tieredStartKey(topic, partition, tier.id)} ${tier.startOffset}\n`;
    }
    if (slices.isOverAfterStep) await slices.pause();
  }
  return { recoveryPoints, logStarts, highWatermarks, compactedTo };
}
