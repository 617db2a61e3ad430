// Ends an incarnation of a log. Afterwards it has no task, no sync in progress and no open file.

import { Fault } from "@odradek/base";
import type { LogCore } from "../core.ts";
import type { Survey } from "../opening/survey.ts";
import { writeSnapshot } from "../producers/snapshot_files.ts";

/** As `PartitionLog.close`. */
export async function closeLog(core: LogCore): Promise<Omit<Survey, "topicId"> | undefined> {
  const { durability, list, files, directory } = core;
  await core.tasks.close();
  await durability.settled();
  const producers = core.producerCount === 0 ? [] : core.producers.all();
  if (!core.isAsClosed) {
    list.active.finishIndexes();
    await writeSnapshot(files, directory, { offset: core.endOffset, producers });
    durability.hasNewNames();
    await durability.flush();
  }
  const segments = core.segments.map((segment) => segment.state);
  for (const segment of core.segments) {
    // An earlier flush may have been in progress, without the latest index entries.
    await segment.syncIndexes();
    await segment.close();
  }
  if (core.doomedFiles > 0 || core.hasCleaned) return undefined;
  const { endOffset } = core;
  // An epoch without records is not in the files.
  const epochs = core.epochs.entries.filter(({ startOffset }) => startOffset < endOffset);
  return { segments, endOffset, epochs, producers, recovered: undefined };
}

/** As `PartitionLog.abandon`. */
export async function abandonLog(core: LogCore): Promise<void> {
  const { durability } = core;
  await core.tasks.close();
  await durability.drained();
  // A later sync would work by path, perhaps in the directory of a new log.
  durability.fail(new Fault("process", "it is closed"));
  for (const segment of core.segments) await segment.close();
  await durability.drained();
}
