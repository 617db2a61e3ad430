// Retries the write of one dead letter until it succeeds, fails permanently, or times out.

import { Fault, reason, sleep, unlessAborted } from "@odradek/base";
import { within } from "@odradek/base/async/deadline";
import { type Backoff, backoffMs } from "../../cluster/backoff.ts";
import type { Connections } from "../../cluster/connections.ts";
import { placeText, type RecordEvents } from "../../consumer/records/record_events.ts";
import { RecordError } from "../../record_error.ts";
import { BrokerRefused, mayRetry } from "../../refused.ts";
import { TransactionError } from "../../transactions/transaction_error.ts";
import { type DeadLetter, isTooLarge, smallerLetter, unwrittenLetter } from "./dead_letters.ts";

export interface DeadLetterAttempts {
  readonly cluster: Connections;
  readonly events: RecordEvents;
  readonly deadLetterTimeoutMs: number;
  readonly write: (letter: DeadLetter) => Promise<void>;
  /** Ends the wait for a write in progress. */
  readonly signal: AbortSignal;
}

const BACKOFF: Backoff = { initialMs: 100, maxMs: 1000 };
/** A write that a rebalance or an election delays succeeds sooner, and needs no warning. */
const QUIET_MS = 2000;

/** Errors that end one transaction, but not the next. */
const TRANSIENT: ReadonlySet<string> = new Set([
  "ILLEGAL_GENERATION",
  "STALE_MEMBER_EPOCH",
  "GROUP_ID_NOT_FOUND",
  "UNKNOWN_MEMBER_ID",
  "REBALANCE_IN_PROGRESS",
  "PRODUCER_FENCED",
  "INVALID_PRODUCER_EPOCH",
  "INVALID_PRODUCER_ID_MAPPING",
  "INVALID_TXN_STATE",
  "TRANSACTION_ABORTABLE",
  "UNKNOWN_PRODUCER_ID",
  "OUT_OF_ORDER_SEQUENCE_NUMBER",
  "UNKNOWN_SERVER_ERROR",
]);

/** Throws RecordError if the dead letter is not written. */
export async function writeDeadLetter(
  original: DeadLetter,
  { cluster, events, deadLetterTimeoutMs, write, signal }: DeadLetterAttempts,
): Promise<void> {
  const { clock, random } = cluster;
  const { record, isCancelled } = original;
  const startMs = clock.monotonic();
  const leftMs = (): number => deadLetterTimeoutMs - (clock.monotonic() - startMs);
  let letter = original;
  let lastError: unknown = new Fault("network", "The brokers have not acknowledged it");
  let hasWarned = false;
  for (let failures = 1; leftMs() > 0 && isCancelled?.() !== true; failures++) {
    try {
      if (await within(clock, leftMs(), unlessAborted(write(letter), signal))) return;
      break;
    } catch (error) {
      lastError = error;
    }
    const smaller = isTooLarge(lastError) ? smallerLetter(letter) : undefined;
    if (smaller !== undefined) {
      letter = smaller;
      continue;
    }
    if (!isRetriable(lastError) || isCancelled?.() === true) {
      throw unwrittenLetter(record, lastError);
    }
    if (!hasWarned && clock.monotonic() - startMs >= QUIET_MS) {
      hasWarned = true;
      const what = `Retrying the dead letter for ${placeText(record)}`;
      events.warn("ODRADEK_STUCK", `${what}: ${reason(lastError)}`);
    }
    await sleep(clock, backoffMs(failures, BACKOFF, random));
  }
  const what = `Cannot write a dead letter within deadLetterTimeoutMs (${deadLetterTimeoutMs} ms)`;
  throw new RecordError(`${what} for`, record, lastError);
}

function causeOf(error: unknown): unknown {
  return error instanceof TransactionError ? error.cause : error;
}

/** Whether another attempt to write a dead letter can succeed. */
export function isRetriable(error: unknown): boolean {
  const cause = causeOf(error);
  // A transaction that timed out has no cause.
  if (error instanceof TransactionError && cause === undefined) return true;
  return (cause instanceof BrokerRefused && TRANSIENT.has(cause.error)) || mayRetry(cause);
}
