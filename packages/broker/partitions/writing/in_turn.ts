// Keeps a leader's appends in arrival order. Some take time: they roll a segment, validate a large
// batch in pieces, or write on another thread. Later appends then wait for them.

import { retain } from "@odradek/network/incoming/spare_buffers";
import { Batch } from "@odradek/protocol/records/batch";
import { Refusal } from "@odradek/protocol/refusal";
import type { PartitionCore } from "../core.ts";
import type { Appending } from "./appended.ts";

/** A batch is in the log. Its result may still wait for a sync, but later appends do not. */
export interface InLog {
  readonly result: Appending;
}

export type Storing = InLog | Promise<InLog>;

/** Calls `append` at once, or with a retained batch when earlier writes are done. */
export function inTurn(
  core: PartitionCore,
  batch: Batch,
  append: (batch: Batch) => Storing,
): Appending {
  if (core.isWriteWaiting) {
    const { bytes, release } = retain(batch.bytes);
    const appendKept = async (): Promise<InLog> => {
      try {
        return await append(new Batch(bytes));
      } finally {
        release();
      }
    };
    return core.activity.writes.take(appendKept).then(resultOf);
  }
  core.writeShared();
  const stored = append(batch);
  if (stored instanceof Promise) return core.activity.writes.hold(stored).then(resultOf);
  return stored.result;
}

function resultOf({ result }: InLog): Appending {
  return result;
}

/**
 * Does work that an append needs first and that takes time. Later appends wait for it. Refuses with
 * NOT_LEADER_OR_FOLLOWER if this replica has stopped leading meanwhile. Long work can find that out
 * earlier by `checkLed`.
 */
export async function takingTime<T>(
  core: PartitionCore,
  work: (checkLed: () => void) => Promise<T>,
): Promise<T> {
  const { leaderEpoch } = core;
  const checkLed = (): void => {
    if (!core.isLeaderIn(leaderEpoch)) throw new Refusal("NOT_LEADER_OR_FOLLOWER");
  };
  const done = await work(checkLed);
  checkLed();
  return done;
}

/** Copies a batch that has to wait, because the buffer that it is in is used again. */
export function copyOf(batch: Batch): Batch {
  return new Batch(batch.bytes.slice());
}
