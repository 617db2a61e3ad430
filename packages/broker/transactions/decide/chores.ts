// Decisions that no client asks for: about markers, about time, and after loading.

import { ageOf } from "@odradek/base";
import type { Change, ChangeContext } from "../change.ts";
import type { MarkersWritten } from "../commands.ts";
import { isEnding, NO_PARTITIONS, type Transaction } from "../state.ts";
import { fenced } from "./fence.ts";

const NOTHING: Change = {};
/** The timeout of transactions that stay open until they are ended explicitly (KIP-939). */
const NEVER_MS = 2_147_483_647;

/** All partitions of a transaction have their marker: it is over. */
export function decideMarkersWritten(
  known: Transaction | undefined,
  { producerId, epoch }: MarkersWritten,
  { now }: ChangeContext,
): Change {
  if (known === undefined || !isEnding(known)) return NOTHING;
  if (known.producerId !== producerId || known.epoch !== epoch) return NOTHING;
  const isReplaced = known.nextProducerId >= 0;
  return {
    next: {
      ...known,
      state: known.state === "PrepareCommit" ? "CompleteCommit" : "CompleteAbort",
      producerId: isReplaced ? known.nextProducerId : producerId,
      previousProducerId: producerId,
      nextProducerId: -1,
      epoch: isReplaced ? 0 : epoch,
      partitions: NO_PARTITIONS,
      updatedMs: now,
    },
  };
}

/** Aborts a transaction whose timer has run. The wall clock may have stepped since it began. */
export function decideTimeOut(known: Transaction | undefined, context: ChangeContext): Change {
  const isLate = known !== undefined && dueOf(known) !== undefined;
  return isLate ? { next: fenced(known, context) } : NOTHING;
}

/** The time, wall clock ms, after which a transaction is aborted; undefined: it never is. */
export function dueOf({ state, startedMs, timeoutMs }: Transaction): number | undefined {
  return state === "Ongoing" && timeoutMs !== NEVER_MS ? startedMs + timeoutMs : undefined;
}

/** Forgets a transactional id that no producer has used for long. */
export function decideExpire(
  known: Transaction | undefined,
  context: ChangeContext,
  expirationMs: number,
): Change {
  const isExpired =
    known !== undefined && mayExpire(known) && ageOf(known.updatedMs, context) >= expirationMs;
  return isExpired ? { next: null } : NOTHING;
}

export function mayExpire({ state }: Transaction): boolean {
  return state === "Empty" || state === "CompleteCommit" || state === "CompleteAbort";
}
