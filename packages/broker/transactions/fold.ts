// Transactions as a fold over a partition of `__transaction_state`, for the coordinators' runtime.
// Each command is about one transactional id. Its records, timers and effects follow from what that
// id is before and after the decision.

import { ageOf } from "@odradek/base";
import { transactionVersion } from "@odradek/metadata";
import { Refusal } from "@odradek/protocol/refusal";
import { decodeTransactionRecord } from "@odradek/protocol/schemas/transaction/mod";
import type {
  Decision,
  DecisionContext,
  Deferral,
  Fold,
  TimerChange,
} from "../coordinators/fold.ts";
import type { TransactionChore, TransactionCommand } from "./commands.ts";
import { answerTransactions, decideTransaction } from "./decide.ts";
import { dueOf, mayExpire } from "./decide/chores.ts";
import type { WriteMarkers } from "./effects.ts";
import { partitionLists } from "./partitions.ts";
import {
  applyTransactionRecord,
  encodeTransactionRecord,
  transactionRecord,
  transactionTombstone,
} from "./records.ts";
import {
  isEnding,
  NO_TRANSACTIONS,
  type Transaction,
  type TransactionsState,
  withoutTransaction,
  withTransaction,
} from "./state.ts";
import type { TransactionSettings, TransactionTypes } from "./types.ts";

export const transactionsFold: Fold<TransactionTypes> = {
  empty: NO_TRANSACTIONS,
  decide,
  mustBeCurrent: () => true,
  answer: answerTransactions,
  encode: encodeTransactionRecord,
  decode: decodeTransactionRecord,
  apply: applyTransactionRecord,
  // This topic has no transactional writes.
  applyEnd: (state) => state,
  *resume({ transactions }): Generator<TransactionChore> {
    for (const transaction of transactions.values()) {
      const isUnfinished = transaction.state === "Ongoing" || isEnding(transaction);
      if (isUnfinished) yield { type: "resume", transactionalId: transaction.id };
    }
  },
  *chores({ transactions }): Generator<TransactionChore> {
    for (const transaction of transactions.values()) {
      if (mayExpire(transaction)) yield { type: "expire", transactionalId: transaction.id };
    }
  },
  changed: () => [],
};

function decide(
  state: TransactionsState,
  command: TransactionCommand,
  context: DecisionContext<TransactionSettings>,
): Decision<TransactionTypes> {
  const { now, clockHistory, call, image, settings } = context;
  const clusterVersion = transactionVersion(image);
  const { transactionalId: id } = command;
  const known = state.transactions.get(id);
  if (known === undefined && command.type === "initProducerId") {
    const { idsMax = Number.POSITIVE_INFINITY } = command;
    if (state.weight >= idsMax) throw new Refusal("POLICY_VIOLATION");
  }
  const deferral = known && deferralOf(known, command, context);
  if (deferral !== undefined) {
    return {
      replies: [],
      mayBeSplit: false,
      state,
      records: [],
      effects: [],
      timers: [],
      deferral,
    };
  }
  const given = { now, clockHistory, clusterVersion, settings };
  const { next, reply } = decideTransaction(known, command, given);
  const replies = reply === undefined ? [] : [{ call, body: reply }];
  if (next === null) {
    const records = [transactionTombstone(id)];
    const without = withoutTransaction(state, id);
    return { replies, mayBeSplit: false, state: without, records, effects: [], timers: [] };
  }
  const after = next ?? known;
  const isLoaded = command.type === "resume";
  return {
    replies,
    mayBeSplit: false,
    // `next` also has the last epoch, which the record lacks.
    state: next === undefined ? state : withTransaction(state, next),
    records: next === undefined ? [] : [transactionRecord(next, clusterVersion === 0 ? 0 : 1)],
    effects: after !== undefined && (isLoaded || next !== undefined) ? effectsOf(after) : [],
    timers: timersOf(isLoaded ? undefined : known, after, context),
    resumes: command.type === "markersWritten" && next !== undefined ? id : undefined,
  };
}

/** A producer usually begins its next transaction while the markers of the last are in flight. */
function deferralOf(
  known: Transaction,
  command: TransactionCommand,
  context: DecisionContext<TransactionSettings>,
): Deferral<TransactionCommand> | undefined {
  if (command.type !== "addPartitions" || command.wait === "over" || !isEnding(known)) return;
  const spentMs = command.wait === "decision" ? Math.max(0, ageOf(known.updatedMs, context)) : 0;
  const timeoutMs = context.settings.addWaitMs - spentMs;
  if (timeoutMs <= 0) return;
  return { key: known.id, timeoutMs, command: { ...command, wait: "over" } };
}

function effectsOf(transaction: Transaction): readonly WriteMarkers[] {
  const { id, producerId, epoch, state, clientVersion, partitions } = transaction;
  if (!isEnding(transaction)) return [];
  return [
    {
      type: "writeMarkers",
      transactionalId: id,
      producerId,
      epoch,
      isCommit: state === "PrepareCommit",
      raisesEpoch: clientVersion >= 2,
      timestamp: transaction.updatedMs,
      partitions: partitionLists(partitions),
    },
  ];
}

/** The timer of an open transaction runs at the first look after its time is over. */
function timersOf(
  before: Transaction | undefined,
  after: Transaction | undefined,
  context: DecisionContext<TransactionSettings>,
): readonly TimerChange<TransactionCommand>[] {
  const dueMs = after && dueOf(after);
  const wasDueMs = before && dueOf(before);
  if (after === undefined || dueMs === wasDueMs) return [];
  const { id: transactionalId } = after;
  if (dueMs === undefined) return [{ key: transactionalId, due: undefined }];
  const { now, settings } = context;
  const { timeoutCheckMs } = settings;
  // A start in the future is the reading of a clock that was ahead, here or on another broker.
  const leftMs = after.timeoutMs - Math.max(0, ageOf(after.startedMs, context));
  const lookMs = (Math.floor((now + leftMs) / timeoutCheckMs) + 1) * timeoutCheckMs;
  const afterMs = Math.max(0, lookMs - now);
  const command: TransactionCommand = { type: "timeOut", transactionalId };
  return [{ key: transactionalId, due: { afterMs, command } }];
}
