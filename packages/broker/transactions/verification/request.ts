// The request by which the leader of a partition asks a coordinator about transactions.

import { type ErrorName, errorName } from "@odradek/protocol/errors";
import type { AddPartitionsToTxn } from "@odradek/protocol/messages/add_partitions_to_txn";
import type { RequestDraft, Response } from "@odradek/protocol/schema/mod";
import type { MembershipQuestion } from "../../partitions/serving/transaction_entry.ts";

/**
 * Splits questions so that each list makes one request. A request names a transactional id once,
 * with all the partitions of one transaction.
 */
export function perRequest<Q extends MembershipQuestion>(questions: readonly Q[]): Q[][] {
  const requests: Map<string, Q[]>[] = [];
  for (const transaction of Map.groupBy(questions, transactionKey).values()) {
    const id = transaction[0]?.transactionalId ?? "";
    let request = requests.find((one) => !one.has(id));
    if (request === undefined) requests.push((request = new Map()));
    request.set(id, transaction);
  }
  return requests.map((request) => [...request.values()].flat());
}

function transactionKey(question: MembershipQuestion): string {
  const { adds, epoch, producerId, transactionalId } = question;
  return `${adds} ${epoch} ${producerId} ${transactionalId}`;
}

/** Writes the questions of one request. */
export function membershipRequest(
  questions: readonly MembershipQuestion[],
): RequestDraft<typeof AddPartitionsToTxn> {
  const byId = Map.groupBy(questions, ({ transactionalId }) => transactionalId);
  const transactions = Array.from(byId, ([transactionalId, all]) => {
    const { producerId = -1, epoch = -1, adds = false } = all[0] ?? {};
    const topics = Array.from(
      Map.groupBy(all, ({ topic }) => topic),
      ([name, own]) => ({
        name,
        partitions: own.map(({ partition }) => partition),
      }),
    );
    return {
      transactionalId,
      producerId: BigInt(producerId),
      producerEpoch: epoch,
      verifyOnly: !adds,
      topics,
    };
  });
  return { transactions };
}

/** Finds the error for each question of a request in the answer. */
export function membershipErrors(
  questions: readonly MembershipQuestion[],
  { errorCode, resultsByTransaction }: Response<typeof AddPartitionsToTxn>,
): ErrorName[] {
  const errors = new Map<string, ErrorName>();
  for (const { transactionalId, topicResults } of resultsByTransaction) {
    for (const { name: topic, resultsByPartition } of topicResults) {
      for (const { partitionIndex: partition, partitionErrorCode } of resultsByPartition) {
        errors.set(placeKey({ transactionalId, topic, partition }), errorName(partitionErrorCode));
      }
    }
  }
  const ofRequest = errorName(errorCode);
  const otherwise = ofRequest === "NONE" ? "UNKNOWN_SERVER_ERROR" : ofRequest;
  return questions.map((question) => errors.get(placeKey(question)) ?? otherwise);
}

type Place = Pick<MembershipQuestion, "transactionalId" | "topic" | "partition">;

function placeKey({ transactionalId, topic, partition }: Place): string {
  return `${partition} ${topic} ${transactionalId}`;
}
