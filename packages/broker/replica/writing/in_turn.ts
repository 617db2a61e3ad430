// Keeps a leader's appends in arrival order. Some take time: they roll a segment, validate a large
// batch in pieces, or write on another thread. Later appends then wait for them.

import { retain } from "@odradek/network/incoming/spare_buffers";
import { Batch } from "@odradek/protocol/records/batch";
import { Refusal } from "@odradek/protocol/refusal";
import type { Replica } from "../replica.ts";
import type { Appended, Appending } from "./appended.ts";

/** Calls `append` at once, or with a retained batch when earlier writes are done. */
export function inTurn(
  replica: Replica,
  batch: Batch,
  append: (batch: Batch) => Appending,
): Appending {
  if (replica.isWriteWaiting) {
    const { bytes, release } = retain(batch.bytes);
    const appendKept = async (): Promise<Appended> => {
      try {
        return await append(new Batch(bytes));
      } finally {
        release();
      }
    };
    return replica.activity.writes.take(appendKept);
  }
  replica.writeShared();
  const stored = append(batch);
  return stored instanceof Promise ? replica.activity.writes.hold(stored) : stored;
}

/**
 * The leader epoch in which a batch must be appended. A client's batch may be appended in any: if a
 * new epoch of the same leader rejected it, the client's next batches would overtake it.
 */
export type RequiredEpoch = number | "any";

/** Throws Refusal unless this replica may append in the required epoch. */
export function checkLeaderIn(replica: Replica, epoch: RequiredEpoch): void {
  // The topic may have been fenced since a client's batch was admitted.
  if (epoch === "any") replica.check("write");
  else if (!replica.isLeaderIn(epoch)) throw new Refusal("NOT_LEADER_OR_FOLLOWER");
}

/**
 * Does slow work that an append needs first, then checks as `checkLeaderIn`. Later appends wait for
 * it. Long work can check earlier with `checkLed`.
 */
export async function takingTime<T>(
  replica: Replica,
  epoch: RequiredEpoch,
  work: (checkLed: () => void) => Promise<T>,
): Promise<T> {
  const checkLed = (): void => checkLeaderIn(replica, epoch);
  const done = await work(checkLed);
  checkLed();
  return done;
}

/** Copies a batch that has to wait, because the buffer that it is in is used again. */
export function copyOf(batch: Batch): Batch {
  return new Batch(batch.bytes.slice());
}
