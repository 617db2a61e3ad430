// Completes the segments of a log directory from its journals, if the last run has left any.

import type { Files, PartitionRef } from "@odradek/base";
import { writeMarks } from "@odradek/broker/identity/incomplete_marks";
import { parsePartitionDirectory, readTopicId } from "@odradek/log/directories/mod";
import { journalIdOf } from "@odradek/log/journal/names";
import type { Logger } from "@odradek/network";

const NAMES_LOGGED_MAX = 20;

/** After a Fault, no log of the directory may be opened. */
export async function replayJournal(
  files: Files,
  path: string,
  logger: Pick<Logger, "info" | "error">,
): Promise<void> {
  const entries = (await files.list(path)) ?? [];
  if (!entries.some(({ name }) => journalIdOf(name) !== undefined)) return;
  // A start after a clean shutdown does not load this code.
  const { removeJournals, replayJournals } = await import("@odradek/log/journal/replay");
  logger.info(`Replaying the journal in "${path}"`);
  const { partitions, bytes, incomplete } = await replayJournals(files, path);
  if (incomplete.length > 0) {
    const more = incomplete.length - NAMES_LOGGED_MAX;
    const names = incomplete.slice(0, NAMES_LOGGED_MAX).join(", ");
    logger.error(
      `The journal in "${path}" is damaged, so these replicas may lack acknowledged records: ` +
        `${names}${more > 0 ? `, and ${more} more` : ""}. Check the disk`,
    );
    await markIncomplete(files, path, incomplete);
  }
  await removeJournals(files, path);
  logger.info(`Replayed ${bytes} bytes of the journal in "${path}" into ${partitions} partitions`);
}

/** The recovery table then withholds each replica until it has caught up, or reports a loss. */
async function markIncomplete(files: Files, path: string, names: readonly string[]): Promise<void> {
  const replicas: PartitionRef[] = [];
  for (const name of names) {
    const topicId = await readTopicId(files, `${path}/${name}`);
    const { partition = 0 } = parsePartitionDirectory(name) ?? {};
    // A log confirms nothing before its topic id is on disk.
    if (topicId !== undefined && topicId !== "none") replicas.push({ topicId, partition });
  }
  await writeMarks(
    files,
    [path],
    replicas.map((replica) => ({ ...replica, isMarked: true })),
  );
}
