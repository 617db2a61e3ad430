// The types of transaction coordinators, for the coordinators' runtime.

import type { TransactionRecord } from "@odradek/protocol/schemas/transaction/mod";
import type {
  TransactionCommand,
  TransactionQuery,
  TransactionReplies,
  TransactionReply,
  TransactionRequest,
} from "./commands.ts";
import type { WriteMarkers } from "./effects.ts";
import type { TransactionsState } from "./state.ts";

/** The part of the configuration that decisions use. */
export interface TransactionSettings {
  /** The time between two looks for transactions that are open for too long. */
  readonly timeoutCheckMs: number;
  /** The time for which a transactional id is kept after its last use. */
  readonly idExpirationMs: number;
  /** How long a new transaction may wait for the markers of the previous one. */
  readonly addWaitMs: number;
}

export interface TransactionTypes {
  settings: TransactionSettings;
  state: TransactionsState;
  record: TransactionRecord;
  command: TransactionCommand;
  request: TransactionRequest;
  query: TransactionQuery;
  reply: TransactionReply;
  replies: TransactionReplies;
  effect: WriteMarkers;
}
