// The commands and queries of transactions, and the replies to them. All are plain values: they may
// come from another thread.

import type { ErrorName } from "@odradek/protocol/errors";
import type { DescribeTransactions } from "@odradek/protocol/messages/describe_transactions";
import type { ListTransactionsResponse } from "@odradek/protocol/messages/list_transactions";
import type { ResponseDraft } from "@odradek/protocol/schema/mod";
import type { TransactionStateName } from "@odradek/protocol/schemas/transaction/mod";
import type { PartitionsOfTopic } from "../groups/commands.ts";
import type { Transaction } from "./state.ts";

/** The partitions of one topic in a transaction. */
export type EnlistedPartitions = Pick<PartitionsOfTopic, "topic" | "partitions">;

export interface ProducerAndEpoch {
  readonly producerId: number;
  readonly epoch: number;
}

/**
 * A command that may need an unused producer id. Without one it is tried first; the reply
 * says if it is to be sent again with one.
 */
interface MayNeedProducerId {
  readonly freshProducerId?: number | undefined;
}

/** Gives a producer its id and epoch, and ends what an earlier one has left open. */
export interface InitProducerIdCommand extends MayNeedProducerId {
  readonly type: "initProducerId";
  readonly transactionalId: string;
  readonly timeoutMs: number;
  /** The id and epoch that the producer wants to go on with (KIP-360); undefined: it is new. */
  readonly expected: ProducerAndEpoch | undefined;
  /** A coordinator whose ids have this weight rejects a new one with POLICY_VIOLATION. */
  readonly idsMax?: number;
}

export interface AddPartitionsCommand extends ProducerAndEpoch {
  readonly type: "addPartitions";
  readonly transactionalId: string;
  readonly partitions: readonly EnlistedPartitions[];
  /** The transaction.version that the client speaks. */
  readonly clientVersion: number;
  /**
   * When its wait for the markers of the previous transaction begins. Default: now. "decision": at
   * the end of that transaction, so that a stuck one does not delay a shared connection again and
   * again. "over": it has waited.
   */
  readonly wait?: "decision" | "over" | undefined;
}

export interface EndTransactionCommand extends ProducerAndEpoch, MayNeedProducerId {
  readonly type: "endTransaction";
  readonly transactionalId: string;
  readonly isCommit: boolean;
  /** The transaction.version that the client speaks. */
  readonly clientVersion: number;
}

/** Changes nothing. After its reply, queries see all earlier decisions. */
export interface BarrierCommand {
  readonly type: "barrier";
  readonly transactionalId: "";
}

export type TransactionRequest =
  InitProducerIdCommand | AddPartitionsCommand | EndTransactionCommand | BarrierCommand;

/** The result of the effect `writeMarkers`. */
export interface MarkersWritten extends ProducerAndEpoch {
  readonly type: "markersWritten";
  readonly transactionalId: string;
}

export type TransactionChore =
  /** The transaction is open for too long. */
  | { readonly type: "timeOut"; readonly transactionalId: string }
  /** The coordinator has loaded the transaction. */
  | { readonly type: "resume"; readonly transactionalId: string }
  /** Forgets the transactional id if it was not used for long. */
  | { readonly type: "expire"; readonly transactionalId: string };

export type TransactionCommand = TransactionRequest | MarkersWritten | TransactionChore;

/** Asks which partitions are in an open transaction (KIP-890). */
export interface VerifyPartitionsQuery extends ProducerAndEpoch {
  readonly type: "verifyPartitions";
  readonly transactionalId: string;
  readonly partitions: readonly EnlistedPartitions[];
}

export interface ListTransactionsQuery {
  readonly type: "listTransactions";
  /** Empty: all. */
  readonly states: readonly TransactionStateName[];
  /** Empty: all. */
  readonly producerIds: readonly number[];
  /** Only those that began before, wall clock ms; undefined: all. */
  readonly startedBeforeMs: number | undefined;
}

export type TransactionQuery =
  | VerifyPartitionsQuery
  | ListTransactionsQuery
  | { readonly type: "describeTransaction"; readonly transactionalId: string }
  | { readonly type: "clientProtocol"; readonly transactionalId: string };

/** The id and epoch that a producer goes on with. */
export type ProducerReply =
  | ({ readonly type: "producer" } & ProducerAndEpoch)
  /** An older transaction is being aborted. The producer asks again. */
  | { readonly type: "busy" }
  /** The command is to be sent again with a fresh producer id. */
  | { readonly type: "needsProducerId" };

export type TransactionDescription = ResponseDraft<
  typeof DescribeTransactions
>["transactionStates"][number];

/** The replies, by the type of the command or query. */
export interface TransactionReplies {
  readonly initProducerId: ProducerReply;
  readonly addPartitions: object;
  readonly endTransaction: ProducerReply;
  readonly barrier: object;
  /** An error for each partition, in the order of the query. */
  readonly verifyPartitions: { readonly errors: readonly ErrorName[] };
  readonly describeTransaction: TransactionDescription;
  /** The transaction.version of the latest transaction, which no Kafka response contains. */
  readonly clientProtocol: Pick<Transaction, "state" | "epoch" | "clientVersion">;
  readonly listTransactions: {
    readonly transactions: ListTransactionsResponse["transactionStates"];
  };
}

export type TransactionReply = TransactionReplies[keyof TransactionReplies];
