// The records of `__transaction_state`, and what they change. Each has the whole of one
// transactional id.

import { safeInteger } from "@odradek/base";
import {
  encodeCoordinatorKey,
  encodeCoordinatorRecord,
} from "@odradek/protocol/schemas/coordinator";
import type { KeyValue } from "@odradek/protocol/schemas/key_value";
import {
  TRANSACTION_STATES,
  TransactionLog,
  type TransactionRecord,
  type TransactionStateName,
} from "@odradek/protocol/schemas/transaction/mod";
import { Malformed } from "@odradek/protocol/wire/malformed";
import type { Place } from "../coordinators/fold.ts";
import { partitionSet } from "./partitions.ts";
import {
  NO_PARTITIONS,
  type Transaction,
  type TransactionsState,
  withoutTransaction,
  withTransaction,
} from "./state.ts";

type TransactionValue = NonNullable<TransactionRecord["value"]>;

/** `version`: 0 as long as the cluster has transaction.version 0, else 1. */
export function transactionRecord(transaction: Transaction, version: number): TransactionRecord {
  const { state, partitions } = transaction;
  const stored: { topic: string; partitionIds: number[] }[] = [];
  partitions.forEach((numbers, topic) => stored.push({ topic, partitionIds: [...numbers] }));
  const hasTags = version > 0;
  const value: TransactionValue = {
    producerId: BigInt(transaction.producerId),
    previousProducerId: BigInt(hasTags ? transaction.previousProducerId : -1),
    nextProducerId: BigInt(hasTags ? transaction.nextProducerId : -1),
    producerEpoch: transaction.epoch,
    nextProducerEpoch: -1,
    transactionTimeoutMs: transaction.timeoutMs,
    transactionStatus: TRANSACTION_STATES.indexOf(state),
    transactionPartitions: state === "Empty" ? null : stored,
    transactionLastUpdateTimestampMs: BigInt(transaction.updatedMs),
    transactionStartTimestampMs: BigInt(transaction.startedMs),
    clientTransactionVersion: hasTags ? transaction.clientVersion : 0,
  };
  return { type: "TransactionLog", key: { transactionalId: transaction.id }, value, version };
}

export function transactionTombstone(transactionalId: string): TransactionRecord {
  return { type: "TransactionLog", key: { transactionalId }, value: null, version: -1 };
}

export function encodeTransactionRecord({ key, value, version }: TransactionRecord): KeyValue {
  if (value === null) return { key: encodeCoordinatorKey(TransactionLog, key), value };
  return encodeCoordinatorRecord(TransactionLog, { key, value }, version);
}

/** Throws Malformed if the record has a state that does not exist. */
export function applyTransactionRecord(
  state: TransactionsState,
  { key: { transactionalId: id }, value }: TransactionRecord,
  { edit }: Pick<Place, "edit">,
): TransactionsState {
  const name = value === null ? "Dead" : stateName(value);
  if (value === null || name === "Dead") return withoutTransaction(state, id);
  const stored = value.transactionPartitions ?? [];
  const partitions =
    stored.length === 0
      ? NO_PARTITIONS
      : partitionSet(
          stored.map(({ topic, partitionIds }) => ({ topic, partitions: partitionIds })),
        );
  return withTransaction(
    state,
    {
      id,
      producerId: safeInteger(value.producerId),
      previousProducerId: safeInteger(value.previousProducerId),
      nextProducerId: safeInteger(value.nextProducerId),
      epoch: value.producerEpoch,
      lastEpoch: -1,
      timeoutMs: value.transactionTimeoutMs,
      state: name === "PrepareEpochFence" ? "PrepareAbort" : name,
      partitions,
      startedMs: safeInteger(value.transactionStartTimestampMs),
      updatedMs: safeInteger(value.transactionLastUpdateTimestampMs),
      clientVersion: value.clientTransactionVersion,
    },
    edit,
  );
}

function stateName({ transactionStatus }: TransactionValue): TransactionStateName {
  const name = TRANSACTION_STATES[transactionStatus];
  if (name === undefined) throw new Malformed(`Transaction state ${transactionStatus} is unknown`);
  return name;
}
