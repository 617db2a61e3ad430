// The common parts of requests to transaction coordinators.

import type { Operation, RequestContext } from "@odradek/network";
import { Refusal } from "@odradek/protocol/refusal";
import type {
  EndTransactionCommand,
  InitProducerIdCommand,
  ProducerAndEpoch,
  ProducerReply,
} from "../transactions/commands.ts";
import type { Services } from "./services.ts";

export type TransactionServices = Pick<Services, "transactions" | "hooks">;

/** Refuses with TRANSACTIONAL_ID_AUTHORIZATION_FAILED. */
export function authorizeTransaction(
  { hooks }: Pick<Services, "hooks">,
  context: RequestContext,
  {
    operation,
    transactionalId,
  }: {
    readonly operation: Operation;
    readonly transactionalId: string;
  },
): void {
  if (hooks.authorize(context, operation, { type: "TransactionalId", name: transactionalId }))
    return;
  throw new Refusal("TRANSACTIONAL_ID_AUTHORIZATION_FAILED");
}

/** Refuses the empty id with INVALID_REQUEST. */
export function checkTransactionalId(transactionalId: string): void {
  if (transactionalId === "") throw new Refusal("INVALID_REQUEST", "The transactional id is empty");
}

/**
 * Sends a command, a second time with a fresh producer id if it needs one. Throws Refusal.
 * `onAbort` is called if InitProducerId has aborted an open transaction.
 */
export async function askForProducer(
  { transactions, producerIds }: Pick<Services, "transactions" | "producerIds">,
  command: InitProducerIdCommand | EndTransactionCommand,
  onAbort?: () => void,
): Promise<ProducerAndEpoch> {
  const { transactionalId } = command;
  let reply: ProducerReply = await transactions.ask(transactionalId, command);
  if (reply.type === "needsProducerId") {
    const freshProducerId = await producerIds.next();
    reply = await transactions.ask(transactionalId, { ...command, freshProducerId });
  }
  if (reply.type === "producer") return reply;
  if (reply.type === "busy") onAbort?.();
  throw new Refusal("CONCURRENT_TRANSACTIONS");
}
