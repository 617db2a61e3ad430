// The request by which the leader of a partition asks a coordinator about transactions.

import { type ErrorName, errorName } from "@odradek/protocol/errors";
import type { AddPartitionsToTxn } from "@odradek/protocol/messages/add_partitions_to_txn";
import type { RequestDraft, Response } from "@odradek/protocol/schema/mod";
import type { MembershipQuestion } from "../../partitions/serving/transaction_entry.ts";
import type { EnlistedPartitions } from "../commands.ts";

type Transaction = Omit<MembershipQuestion, "topic" | "partition">;

/** The partitions of one transaction that wait for its coordinator. */
export class PendingPartitions {
  readonly transaction: Transaction;
  readonly partitions: EnlistedPartitions[] = [];
  readonly #byTopic = new Map<string, number[]>();
  /** Resolves with the result of all partitions, or with the result of each. */
  readonly result = Promise.withResolvers<ErrorName | PartitionErrors>();

  constructor(transaction: Transaction) {
    this.transaction = transaction;
  }

  isOf({ producerId, epoch, adds }: Transaction): boolean {
    const own = this.transaction;
    return own.producerId === producerId && own.epoch === epoch && own.adds === adds;
  }

  add(topic: string, partition: number): Promise<ErrorName> {
    const known = this.#byTopic.get(topic);
    if (known === undefined) {
      const partitions = [partition];
      this.#byTopic.set(topic, partitions);
      this.partitions.push({ topic, partitions });
    } else known.push(partition);
    return this.result.promise.then((result) => {
      if (typeof result === "string") return result;
      return result.get(topic)?.get(partition) ?? "UNKNOWN_SERVER_ERROR";
    });
  }
}

/** By topic and partition. */
export type PartitionErrors = Map<string, Map<number, ErrorName>>;

export function membershipRequest(
  pending: readonly PendingPartitions[],
): RequestDraft<typeof AddPartitionsToTxn> {
  const transactions = pending.map(({ transaction, partitions: topics }) => ({
    transactionalId: transaction.transactionalId,
    producerId: BigInt(transaction.producerId),
    producerEpoch: transaction.epoch,
    verifyOnly: !transaction.adds,
    topics: topics.map(({ topic, partitions }) => ({ name: topic, partitions })),
  }));
  return { transactions };
}

/** Resolves the transactions of a request with the response, which may have another order. */
export function resolveMembership(
  pending: readonly PendingPartitions[],
  { errorCode, resultsByTransaction }: Response<typeof AddPartitionsToTxn>,
): void {
  const byId = new Map<string, PartitionErrors>();
  for (const { transactionalId, topicResults } of resultsByTransaction) {
    const topics: PartitionErrors = new Map();
    byId.set(transactionalId, topics);
    for (const { name, resultsByPartition } of topicResults) {
      const errors = new Map<number, ErrorName>();
      topics.set(name, errors);
      for (const { partitionIndex, partitionErrorCode } of resultsByPartition) {
        errors.set(partitionIndex, errorName(partitionErrorCode));
      }
    }
  }
  const otherwise = errorCode === 0 ? "UNKNOWN_SERVER_ERROR" : errorName(errorCode);
  for (const { transaction, result } of pending) {
    result.resolve(byId.get(transaction.transactionalId) ?? otherwise);
  }
}
