// Append as frames: produced bytes are copied once, into the ring, and are read there.

import { isRefused } from "../../calls/refused.ts";
import type { AppendAnswer, AppendCall, Outcomes } from "../../partitions/service.ts";
import { type FlatReader, textBytes, TOPIC_BYTES } from "./flat_fields.ts";
import {
  FRAME,
  type FrameOutput,
  isFlat,
  REFUSED,
  readRefused,
  refusedBytes,
  writeRefused,
} from "./frames.ts";

export interface AppendAsk {
  readonly id: number;
  /** What the asking reactor knows of the metadata: a topic of which it speaks is there then. */
  readonly metadataEnd: number;
  readonly timeoutMs: number;
  readonly calls: readonly AppendCall[];
}

const ASK_BYTES = 1 + 8 + 8 + 8 + 4;
const CALL_BYTES = TOPIC_BYTES + 4 + 4 + 1 + 4;
/** How a call is part of a transaction. */
const PLAIN = 0;
const IN_TRANSACTION = 1;
/** The partition is added to the transaction. */
const ADDS = 2;
/** A bit beside those values: `AppendCall.isFlooding`. */
const FLOODING = 4;
const ANSWER_BYTES = 1 + 3 * 8;

export function writeAppend(output: FrameOutput, ask: AppendAsk): void {
  const { calls } = ask;
  let bytesMax = ASK_BYTES;
  for (const { batch, transaction } of calls) {
    bytesMax += CALL_BYTES + batch.length;
    if (transaction !== undefined) bytesMax += textBytes(transaction.transactionalId);
  }
  const to = output.begin(bytesMax);
  to.byte(FRAME.append);
  to.number(ask.id);
  to.number(ask.metadataEnd);
  to.number(ask.timeoutMs);
  to.int(calls.length);
  for (const { topicId, partition, acks, batch, transaction, isFlooding } of calls) {
    to.known(topicId);
    to.int(partition);
    to.int(acks);
    const flooding = isFlooding ? FLOODING : 0;
    if (transaction === undefined) to.byte(PLAIN | flooding);
    else {
      to.byte((transaction.adds ? ADDS : IN_TRANSACTION) | flooding);
      to.text(transaction.transactionalId);
    }
    to.bytes(batch);
  }
  output.end();
}

/** Its batches are good until the frame is given back. */
export function readAppend(from: FlatReader): AppendAsk {
  const id = from.number();
  const metadataEnd = from.number();
  const timeoutMs = from.number();
  const calls: AppendCall[] = [];
  for (let left = from.int(); left > 0; left--) {
    const topicId = from.topicId();
    const partition = from.int();
    const acks = from.int();
    const kind = from.byte();
    if (kind === PLAIN) {
      calls.push({ topicId, partition, acks, batch: from.bytes() });
      continue;
    }
    const adds = (kind & ADDS) !== 0;
    const transaction = kind === FLOODING ? undefined : { transactionalId: from.text(), adds };
    const batch = from.bytes();
    const call = transaction
      ? { topicId, partition, acks, batch, transaction }
      : { topicId, partition, acks, batch };
    calls.push(kind & FLOODING ? { ...call, isFlooding: true } : call);
  }
  return { id, metadataEnd, timeoutMs, calls };
}

/** False: something in it has no flat fields, and nothing was written. */
export function writeAppended(
  output: FrameOutput,
  id: number,
  outcomes: Outcomes<AppendAnswer>,
): boolean {
  let bytesMax = 1 + 8 + 4;
  for (const outcome of outcomes) {
    if (!isRefused(outcome)) bytesMax += ANSWER_BYTES;
    else if (isFlat(outcome)) bytesMax += refusedBytes(outcome);
    else return false;
  }
  const to = output.begin(bytesMax);
  to.byte(FRAME.appended);
  to.number(id);
  to.int(outcomes.length);
  for (const outcome of outcomes) {
    if (isRefused(outcome)) {
      writeRefused(to, outcome);
      continue;
    }
    to.byte(0);
    to.number(outcome.baseOffset);
    to.number(outcome.logAppendTimeMs);
    to.number(outcome.logStartOffset);
  }
  output.end();
  return true;
}

/** Behind the id. */
export function readAppended(from: FlatReader): Outcomes<AppendAnswer> {
  const outcomes: Outcomes<AppendAnswer>[number][] = [];
  for (let left = from.int(); left > 0; left--) {
    const flags = from.byte();
    if (flags & REFUSED) {
      outcomes.push(readRefused(from, flags));
      continue;
    }
    const baseOffset = from.number();
    const logAppendTimeMs = from.number();
    outcomes.push({ baseOffset, logAppendTimeMs, logStartOffset: from.number() });
  }
  return outcomes;
}
