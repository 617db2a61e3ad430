// Loads the rest of this folder when a restore sends its first batches.

import type { CopyAppender } from "../../partitions/serving/copy_appender.ts";

let copyAppends: typeof import("./copy_appends.ts") | undefined;

/** A simulation calls this in advance, because an import does not run in simulated time. */
export async function loadCopyAppends(): Promise<NonNullable<typeof copyAppends>> {
  return (copyAppends ??= await import("./copy_appends.ts"));
}

export const appendCopyLazily: CopyAppender = async (replica, call, context) =>
  (await loadCopyAppends()).appendCopy(replica, call, context);
