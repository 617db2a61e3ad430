// DescribeTransactions: the newest transactions of transactional ids that this broker coordinates
// (KIP-664).

import type { Clock } from "@odradek/base";
import { type Endpoint, endpoint, type RequestContext } from "@odradek/network";
import { type ErrorName, errors } from "@odradek/protocol/errors";
import {
  DescribeTransactions,
  type DescribeTransactionsRequest,
  type DescribeTransactionsResponse,
} from "@odradek/protocol/messages/describe_transactions";
import { Refusal } from "@odradek/protocol/refusal";
import type { TransactionDescription } from "../transactions/commands.ts";
import { describeInSlices } from "../calls/long_lists.ts";
import type { Services } from "./services.ts";

type DescribeTransactionsServices = Pick<Services, "transactions" | "hooks"> & {
  readonly clock: Clock;
};

export function describeTransactionsEndpoint(services: DescribeTransactionsServices): Endpoint {
  return endpoint(DescribeTransactions, {
    handle: (request, context) => handleDescribeTransactions(services, request, context),
    refuse: ({ transactionalIds }, { error }) => ({
      transactionStates: transactionalIds.map((id) => refused(id, error)),
    }),
  });
}

async function handleDescribeTransactions(
  services: DescribeTransactionsServices,
  { transactionalIds }: DescribeTransactionsRequest,
  context: RequestContext,
): Promise<DescribeTransactionsResponse> {
  const transactionStates = await describeInSlices(services.clock, transactionalIds, {
    keyOf: (id) => id,
    describe: (id) => describe(services, context, id),
  });
  return { transactionStates };
}

async function describe(
  { transactions, hooks }: DescribeTransactionsServices,
  context: RequestContext,
  transactionalId: string,
): Promise<TransactionDescription> {
  try {
    if (!hooks.authorize(context, "Describe", { type: "TransactionalId", name: transactionalId })) {
      throw new Refusal("TRANSACTIONAL_ID_AUTHORIZATION_FAILED");
    }
    if (transactionalId === "") throw new Refusal("INVALID_REQUEST");
    const query = { type: "describeTransaction", transactionalId } as const;
    const description = await transactions.query(transactionalId, query);
    const topics = description.topics.filter(({ topic: name }) =>
      hooks.allows(context, "Describe", { type: "Topic", name }),
    );
    return { ...description, topics };
  } catch (error) {
    if (error instanceof Refusal) return refused(transactionalId, error.error);
    throw error;
  }
}

function refused(transactionalId: string, error: ErrorName): TransactionDescription {
  return {
    errorCode: errors[error].code,
    transactionalId,
    transactionState: "",
    transactionTimeoutMs: 0,
    transactionStartTimeMs: 0n,
    producerId: 0n,
    producerEpoch: 0,
    topics: [],
  };
}
