// A replica that moves while its disk is offline, or before that disk is restored from a copy, ends
// up in two log directories. The node then does not start, and the operator does what it says.

import type { SimulatedNode } from "../node/composition.ts";
import type { Machine } from "../world/machine.ts";

const DUPLICATE = /partition managed-\S+ is in "([^"]+)"( \(used last\))? and in "([^"]+)"/;

/** Removes the stale copy that an exit message names. Returns false for any other message. */
export function removeStaleCopy({ disk }: Machine<SimulatedNode>, message: string): boolean {
  const [, first, isFirstUsed, second] = DUPLICATE.exec(message) ?? [];
  const stale = isFirstUsed ? second : first;
  if (stale === undefined) return false;
  disk.tree.remove(stale);
  disk.tree.parent(stale).synced.delete(stale.slice(stale.lastIndexOf("/") + 1));
  return true;
}
