// EndTxn: commits or aborts a transaction. It is answered when the decision is committed; the
// partitions get their markers after that.

import { safeInteger } from "@odradek/base";
import { type Endpoint, endpoint, type RequestContext } from "@odradek/network";
import { errors } from "@odradek/protocol/errors";
import {
  EndTxn,
  type EndTxnRequest,
  type EndTxnResponse,
} from "@odradek/protocol/messages/end_txn";
import { WITH_EPOCHS } from "../transactions/epochs.ts";
import type { Services } from "./services.ts";
import {
  askForProducer,
  authorizeTransaction,
  checkTransactionalId,
  type TransactionServices,
} from "./transaction_requests.ts";

type EndTxnServices = TransactionServices & Pick<Services, "producerIds">;

/** The first version whose transactions each have an epoch of their own. */
const EPOCHS_SINCE = 5;

export function endTxnEndpoint(services: EndTxnServices): Endpoint {
  return endpoint(EndTxn, {
    handle: (request, context) => handleEndTxn(services, request, context),
    refuse: (_, { code: errorCode }) => ({ errorCode }),
  });
}

async function handleEndTxn(
  services: EndTxnServices,
  { transactionalId, producerId, producerEpoch, committed }: EndTxnRequest,
  context: RequestContext,
): Promise<EndTxnResponse> {
  authorizeTransaction(services, context, { operation: "Write", transactionalId });
  checkTransactionalId(transactionalId);
  const next = await askForProducer(services, {
    type: "endTransaction",
    transactionalId,
    producerId: safeInteger(producerId),
    epoch: producerEpoch,
    isCommit: committed,
    clientVersion: context.version >= EPOCHS_SINCE ? WITH_EPOCHS : 0,
  });
  return {
    errorCode: errors.NONE.code,
    producerId: BigInt(next.producerId),
    producerEpoch: next.epoch,
  };
}
