// Compares a restored store with a commit, and returns it to that commit if its changelog is newer.

import type { StoreCommit } from "../group/commit_metadata.ts";
import { checksumOf } from "../storage/checksum.ts";
import { decodeChange, type RowChange, type RowId } from "../storage/row.ts";
import type { LocalStore } from "./local_state.ts";
import { readRange } from "./log_reads.ts";
import type { InstanceContext } from "./options.ts";

/** Without a checksum, the commit matches if only markers and aborted records follow it. */
export async function matchesCommit(
  context: InstanceContext,
  local: LocalStore,
  [, , offset, checksum]: StoreCommit,
): Promise<boolean> {
  const { checkpoint } = local.store;
  if (checksum !== undefined) return checksum === checkpoint.checksum;
  for await (const record of readRange(context, local, [offset, checkpoint.offset])) {
    if (decodeChange(record) !== undefined) return false;
  }
  return true;
}

/**
 * The writes that undo the changelog's records after a commit. Undefined unless they result in the
 * commit's checksum: compaction may have removed the earlier values.
 */
export async function planRollback(
  context: InstanceContext,
  local: LocalStore,
  [, , offset, expected]: StoreCommit,
): Promise<RowChange[] | undefined> {
  const idOf = ({ key, time, sequence }: RowId): string => `${time},${sequence},${key}`;
  const writes = new Map<string, RowChange>();
  for await (const record of readRange(context, local, [offset, local.store.checkpoint.offset])) {
    const change = decodeChange(record);
    if (change !== undefined) writes.set(idOf(change), { ...change, entry: undefined });
  }
  if (writes.size === 0 || expected === undefined) return undefined;
  for await (const record of readRange(context, local, [0, offset])) {
    const change = decodeChange(record);
    if (change !== undefined && writes.has(idOf(change))) writes.set(idOf(change), change);
  }
  context.signal.throwIfAborted();
  let { checksum } = local.store.checkpoint;
  for (const row of writes.values()) {
    checksum = (checksum + checksumOf(row, row.entry) - checksumOf(row, local.store.get(row))) | 0;
  }
  return checksum === expected ? [...writes.values()] : undefined;
}
