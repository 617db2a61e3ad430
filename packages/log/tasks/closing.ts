// Ends an incarnation of a log. Afterwards it has no task, no sync in progress and no open file.
// A shutdown and a deletion can both end the same log. The later one waits for the first.

import { Fault } from "@odradek/base";
import type { LogCore } from "../core.ts";
import { removeGaplessMark } from "../opening/gapless_mark.ts";
import type { Survey } from "../opening/survey.ts";
import { writeSnapshot } from "../producers/snapshot_files.ts";

type ClosedSurvey = Omit<Survey, "topicId"> | undefined;

const ignore = (): undefined => undefined;

/** As `PartitionLog.close`. It writes nothing to a log that is abandoned or closed already. */
export function closeLog(core: LogCore): Promise<ClosedSurvey> {
  if (core.closing !== undefined) return core.closing.then(ignore);
  const closed = completeFiles(core);
  core.closing = closed.then(ignore, ignore);
  return closed;
}

/** As `PartitionLog.abandon`. */
export function abandonLog(core: LogCore, keepOpenUntil?: Promise<void>): Promise<void> {
  const release = (): Promise<void> => releaseFiles(core, keepOpenUntil);
  const abandoned = core.closing?.then(release) ?? release();
  core.closing = abandoned.catch(ignore);
  return abandoned;
}

async function completeFiles(core: LogCore): Promise<ClosedSurvey> {
  const { durability, list, files, directory } = core;
  core.confirmation?.stop();
  await core.tasks.close();
  await durability.settled();
  const producers = core.producerCount === 0 ? [] : core.producers.all();
  if (!core.isAsClosed) {
    list.active.finishIndexes();
    await writeSnapshot(files, directory, { offset: core.endOffset, producers });
    durability.hasNewNames();
    await durability.flush();
  }
  await core.endGeneration();
  await removeGaplessMark(core);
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

async function releaseFiles(core: LogCore, keepOpenUntil?: Promise<void>): Promise<void> {
  const { durability } = core;
  core.confirmation?.stop();
  await core.tasks.close();
  await durability.drained();
  // A later sync would work by path, perhaps in the directory of a new log.
  durability.fail(new Fault("process", "it is closed"));
  if (keepOpenUntil !== undefined) await keepOpenUntil;
  for (const segment of core.segments) await segment.close();
  await durability.drained();
}
