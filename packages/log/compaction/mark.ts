// Checkpoints a cleaner offset before a log has its first gap between two segments. Without it,
// recovery under `cleanup.policy=delete` takes the gap for a lost write, and ends the log there.

import type { LogCore } from "../core.ts";
import { removeGaplessMark } from "../opening/gapless_mark.ts";

/** For a log without a cleaner offset. `checkpoint` writes the log's current offsets. */
export async function markCompacted(
  core: LogCore,
  checkpoint: () => Promise<void> | undefined,
): Promise<void> {
  // From now on recovery accepts gaps, and the marks of earlier rolls may not be on disk.
  await core.files.syncDirectory(core.directory);
  await removeGaplessMark(core);
  core.compactedTo = 0;
  try {
    await checkpoint();
  } catch (error) {
    core.compactedTo = undefined;
    throw error;
  }
}
