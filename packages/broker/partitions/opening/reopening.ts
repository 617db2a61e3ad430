// Closes the log of a replica that has failed or was repaired, so that it can be opened again while
// the broker runs. The log is recovered as after a crash of the process.

import { Fault, type Files } from "@odradek/base";
import { offsetsKey, partitionDirectoryName, tieredStartKey } from "@odradek/log";
import type { LogDirectory } from "../../directories/log_directories.ts";
import type { Replica } from "../../replica/replica.ts";

/**
 * Closes the log of a partition that is no longer used. Returns its log directory as a start after
 * a crash would find it. Fault "disk" if the files are missing: an empty log would hide the loss.
 */
export async function closeForReopening(previous: Replica, files: Files): Promise<LogDirectory> {
  const { log, directory, topic, partition } = previous;
  await log.tasks.close();
  await previous.holdWrites();
  await log.abandon();
  // Background work may have met a lost write since, which a new descriptor would not report.
  if (log.failure instanceof Fault && log.failure.kind === "disk") throw log.failure;
  await log.leaveJournal();
  if ((await files.list(log.directory)) === undefined) {
    throw new Fault("disk", `Cannot reopen "${log.directory}": no such directory`);
  }
  const entry = (offset: number | undefined): Map<string, number> =>
    new Map(offset === undefined ? [] : [[offsetsKey(topic, partition), offset]]);
  const { tier, localStartOffset } = log;
  // With an entry, recovery would ignore the producer snapshot at the first segment.
  const needsSnapshot = tier !== undefined && localStartOffset === log.segments[0]?.baseOffset;
  const logStarts = entry(needsSnapshot ? undefined : localStartOffset);
  if (tier?.isAttached) logStarts.set(tieredStartKey(topic, partition, tier.id), tier.startOffset);
  return {
    ...directory,
    wasClean: false,
    checkpoints: {
      recoveryPoints: entry(log.recoveryPoint),
      logStarts,
      highWatermarks: entry(previous.highWatermark),
      compactedTo: entry(log.compactedTo),
    },
    closedLogs: new Map(),
    replicas: new Set([partitionDirectoryName(previous)]),
  };
}
