// Lets one rewrite of a log's segments run at a time. Compaction and the rebuild of indexes both
// write `.cleaned` files, and each removes those that it finds.

import type { LogCore } from "../core.ts";

const latest = new WeakMap<LogCore, Promise<unknown>>();

/** Starts `rewrite` when all earlier rewrites of the log have ended, successfully or not. */
export async function inRewriteTurn<T>(core: LogCore, rewrite: () => Promise<T>): Promise<T> {
  const turn = latest.get(core)?.then(rewrite, rewrite) ?? rewrite();
  latest.set(core, turn);
  try {
    return await turn;
  } finally {
    if (latest.get(core) === turn) latest.delete(core);
  }
}
