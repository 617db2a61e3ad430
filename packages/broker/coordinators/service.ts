// The calls of request handlers on coordinators. They name the partition and pass plain values, so
// that the coordinator may be in this reactor or in another one.

import type { PartitionRef } from "@odradek/base";
import type { CallOutcome } from "../calls/refused.ts";
import type { TransactionMarker } from "../replica/writing/transaction_marker.ts";
import type { TransactionClaim } from "./transaction_claims.ts";

export interface CoordinatorService {
  /**
   * Decides a command. Resolves with its reply when the decision is committed. `claim`: the
   * transaction that its records join.
   */
  ask(
    partition: PartitionRef,
    command: unknown,
    claim?: TransactionClaim,
  ): Promise<CallOutcome<object>>;
  /** Resolves when the end of a transaction is committed in the partition of a coordinator. */
  endTransaction(partition: PartitionRef, marker: TransactionMarker): Promise<CallOutcome<object>>;
  /** Answers a query from the committed state. */
  query(partition: PartitionRef, query: unknown): Promise<CallOutcome<object>>;
  /** The answers of all coordinators of a topic, without those whose leadership has just ended. */
  queryAll(topic: string, query: unknown): Promise<readonly CallOutcome<object>[]>;
}
