// InitProducerId: an id and an epoch for a producer that wants its batches once and in order
// (KIP-98). With a transactional id the transaction coordinator gives them.

import { safeInteger } from "@odradek/base";
import { CLUSTER, type Endpoint, endpoint, type RequestContext } from "@odradek/network";
import { actorOf } from "@odradek/network/audit/event";
import { errors } from "@odradek/protocol/errors";
import {
  InitProducerId,
  type InitProducerIdRequest,
  type InitProducerIdResponse,
} from "@odradek/protocol/messages/init_producer_id";
import { Refusal } from "@odradek/protocol/refusal";
import type { ProducerAndEpoch } from "../transactions/commands.ts";
import type { Services } from "./services.ts";
import {
  askForProducer,
  authorizeTransaction,
  checkTransactionalId,
  type TransactionServices,
} from "./transaction_requests.ts";
import { type LimitServices, TransactionalIdLimit } from "./transactional_id_limit.ts";

type InitProducerIdServices = TransactionServices &
  LimitServices &
  Pick<Services, "producerIds" | "config" | "logger">;

const FIRST_EPOCH = 0;

export function initProducerIdEndpoint(services: InitProducerIdServices): Endpoint {
  const limit = new TransactionalIdLimit(services);
  return endpoint(InitProducerId, {
    handle: async (request, context): Promise<InitProducerIdResponse> => {
      const { producerId, epoch } = await producerFor(services, request, { context, limit });
      return {
        errorCode: errors.NONE.code,
        producerId: BigInt(producerId),
        producerEpoch: epoch,
      };
    },
    refuse: (_, { code: errorCode }) => ({ errorCode, producerId: -1n, producerEpoch: -1 }),
  });
}

async function producerFor(
  services: InitProducerIdServices,
  request: InitProducerIdRequest,
  { context, limit }: { readonly context: RequestContext; readonly limit: TransactionalIdLimit },
): Promise<ProducerAndEpoch> {
  const { transactionalId, transactionTimeoutMs: timeoutMs } = request;
  if (transactionalId !== null) {
    authorizeTransaction(services, context, { operation: "Write", transactionalId });
  } else if (!mayWriteIdempotently(services, context)) {
    throw new Refusal("CLUSTER_AUTHORIZATION_FAILED");
  }
  const expected = expectedProducer(request);
  if (transactionalId === null) {
    return { producerId: await services.producerIds.next(), epoch: FIRST_EPOCH };
  }
  checkTransactionalId(transactionalId);
  const timeoutMaxMs = services.config.value("transaction.max.timeout.ms");
  if (timeoutMs <= 0 || timeoutMs > timeoutMaxMs) {
    throw new Refusal("INVALID_TRANSACTION_TIMEOUT");
  }
  const command = { type: "initProducerId", transactionalId, timeoutMs, expected } as const;
  const onAbort = (): void => {
    // A producer that names its epoch aborts its own transaction. An admin client names none.
    if (expected !== undefined) return;
    services.logger.audit?.record({
      kind: "change",
      api: InitProducerId.name,
      ...actorOf(context.connection),
      clientId: context.clientId,
      outcome: "success",
      resources: [{ type: "TransactionalId", name: transactionalId, values: { op: "abort" } }],
    });
  };
  const init = (idsMax: number) => askForProducer(services, { ...command, idsMax }, onAbort);
  return await limit.admit(context, transactionalId, init);
}

/** Whoever may write to any topic may do so with idempotence (KIP-679). */
function mayWriteIdempotently(
  { hooks }: InitProducerIdServices,
  context: RequestContext,
): boolean {
  return (
    hooks.allowsSome(context, "Write", "Topic") ||
    hooks.authorize(context, "IdempotentWrite", CLUSTER)
  );
}

/** The id and epoch that the producer had (KIP-360); undefined: none. Half of them says nothing. */
function expectedProducer(
  { producerId, producerEpoch: epoch }: InitProducerIdRequest,
): ProducerAndEpoch | undefined {
  if ((producerId === -1n) !== (epoch === -1)) throw new Refusal("INVALID_REQUEST");
  return epoch === -1 ? undefined : { producerId: safeInteger(producerId), epoch };
}
