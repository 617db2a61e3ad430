// Finds the decision for a command, and the answer to a query.

import { unreachable } from "@odradek/base";
import { Refusal } from "@odradek/protocol/refusal";
import type { Change, ChangeContext } from "./change.ts";
import type {
  ProducerAndEpoch,
  TransactionCommand,
  TransactionQuery,
  TransactionReply,
} from "./commands.ts";
import { decideAddPartitions, verifyPartitions } from "./decide/add_partitions.ts";
import { decideExpire, decideMarkersWritten, decideTimeOut } from "./decide/chores.ts";
import { describeTransaction, listTransactions } from "./decide/describe_transactions.ts";
import { decideEndTransaction } from "./decide/end_transaction.ts";
import { decideInitProducerId } from "./decide/init_producer_id.ts";
import { isEnding, type Transaction, type TransactionsState } from "./state.ts";
import type { TransactionSettings } from "./types.ts";

/** Throws Refusal for the caller. */
export function decideTransaction(
  known: Transaction | undefined,
  command: TransactionCommand,
  context: ChangeContext & { readonly settings: TransactionSettings },
): Change {
  const producer = command.type === "initProducerId" ? command.expected : command;
  if (producer !== undefined && "producerId" in producer) rejectPendingProducerId(known, producer);
  switch (command.type) {
    case "initProducerId":
      return decideInitProducerId(known, command, context);
    case "addPartitions":
      return decideAddPartitions(known, command, context);
    case "endTransaction":
      return decideEndTransaction(known, command, context);
    case "markersWritten":
      return decideMarkersWritten(known, command, context);
    case "timeOut":
      return decideTimeOut(known, context);
    case "expire":
      return decideExpire(known, context, context.settings.idExpirationMs);
    case "barrier":
      return { reply: {} };
    case "resume":
      return {};
    default:
      return unreachable(command);
  }
}

/** Answers from the committed state. Throws Refusal. */
export function answerTransactions(
  { transactions }: TransactionsState,
  query: TransactionQuery,
): TransactionReply {
  switch (query.type) {
    case "verifyPartitions": {
      const known = transactions.get(query.transactionalId);
      rejectPendingProducerId(known, query);
      return verifyPartitions(known, query);
    }
    case "describeTransaction":
      return describeTransaction(existing(transactions.get(query.transactionalId)));
    case "clientProtocol": {
      const { state, epoch, clientVersion } = existing(transactions.get(query.transactionalId));
      return { state, epoch, clientVersion };
    }
    case "listTransactions":
      return { transactions: listTransactions(transactions.values(), query) };
    default:
      return unreachable(query);
  }
}

function existing(transaction: Transaction | undefined): Transaction {
  if (transaction === undefined) throw new Refusal("TRANSACTIONAL_ID_NOT_FOUND");
  return transaction;
}

/**
 * When a producer exhausts its epochs, EndTxn returns the next producer id at once, but the state
 * keeps the old id until all markers are written. A request with the new id must get a retriable
 * error meanwhile: the errors for an unknown id are fatal to the producer.
 */
function rejectPendingProducerId(
  known: Transaction | undefined,
  { producerId }: ProducerAndEpoch,
): void {
  if (known === undefined || known.nextProducerId < 0 || !isEnding(known)) return;
  if (producerId === known.nextProducerId) throw new Refusal("CONCURRENT_TRANSACTIONS");
}
