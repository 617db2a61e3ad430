// ListTransactions: the transactional ids that this broker coordinates (KIP-664).

import { type Clock, safeInteger } from "@odradek/base";
import { LinearPattern } from "@odradek/base/patterns/linear_pattern";
import { PatternError } from "@odradek/base/patterns/pattern_error";
import { type Endpoint, endpoint, type RequestContext } from "@odradek/network";
import { errors } from "@odradek/protocol/errors";
import {
  ListTransactions,
  type ListTransactionsRequest,
  type ListTransactionsResponse,
} from "@odradek/protocol/messages/list_transactions";
import { Refusal } from "@odradek/protocol/refusal";
import {
  TRANSACTION_STATES,
  type TransactionStateName,
} from "@odradek/protocol/schemas/transaction/mod";
import { Slices } from "../calls/slices.ts";
import type { Services } from "./services.ts";

type ListTransactionsServices = Pick<Services, "transactions" | "hooks"> & {
  readonly clock: Clock;
};

export function listTransactionsEndpoint(services: ListTransactionsServices): Endpoint {
  return endpoint(ListTransactions, {
    handle: (request, context) => handleListTransactions(services, request, context),
    refuse: (_, { code }) => ({
      errorCode: code,
      unknownStateFilters: [],
      transactionStates: [],
    }),
  });
}

async function handleListTransactions(
  { transactions, hooks, clock }: ListTransactionsServices,
  request: ListTransactionsRequest,
  context: RequestContext,
): Promise<ListTransactionsResponse> {
  const { stateFilters, producerIdFilters, durationFilter, transactionalIdPattern } = request;
  const pattern = patternOf(transactionalIdPattern);
  const states = stateFilters.filter(isState);
  const unknownStateFilters = stateFilters.filter((name) => !isState(name));
  const nothing = { errorCode: errors.NONE.code, unknownStateFilters, transactionStates: [] };
  if (stateFilters.length > 0 && states.length === 0) return nothing;
  const replies = await transactions.queryAll({
    type: "listTransactions",
    states,
    producerIds: producerIdFilters.map(safeInteger),
    startedBeforeMs: durationFilter < 0n ? undefined : clock.now() - Number(durationFilter),
  });
  const slices = new Slices(clock, context.signal);
  const transactionStates = [];
  for (const one of replies.flatMap((reply) => reply.transactions)) {
    if (slices.isOverAfterStep) await slices.pause();
    const { transactionalId: name } = one;
    if (pattern !== undefined && !(await slices.run(pattern.match(name)))) continue;
    if (!hooks.allows(context, "Describe", { type: "TransactionalId", name })) continue;
    transactionStates.push(one);
  }
  return { ...nothing, transactionStates };
}

function isState(name: string): name is TransactionStateName {
  return (TRANSACTION_STATES as readonly string[]).includes(name);
}

/** Undefined: all ids match. Refuses with INVALID_REGULAR_EXPRESSION. */
function patternOf(text: string | null): LinearPattern | undefined {
  if (text === null || text === "") return undefined;
  try {
    return new LinearPattern(text);
  } catch (error) {
    if (!(error instanceof PatternError)) throw error;
    throw new Refusal("INVALID_REGULAR_EXPRESSION", error.message);
  }
}
