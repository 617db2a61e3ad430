// AddOffsetsToTxn: the offsets of a group become part of a transaction, as a partition of
// `__consumer_offsets` that gets a marker at the end.

import { safeInteger } from "@odradek/base";
import { type Endpoint, endpoint, type RequestContext } from "@odradek/network";
import { errors } from "@odradek/protocol/errors";
import {
  AddOffsetsToTxn,
  type AddOffsetsToTxnRequest,
  type AddOffsetsToTxnResponse,
} from "@odradek/protocol/messages/add_offsets_to_txn";
import { OFFSETS_TOPIC } from "../cluster/internal_topics/definitions.ts";
import { createdPlaceOf, type PlaceServices } from "./coordinator_place.ts";
import { authorizeGroup } from "./group_requests.ts";
import {
  authorizeTransaction,
  checkTransactionalId,
  type TransactionServices,
} from "./transaction_requests.ts";

type AddOffsetsToTxnServices = TransactionServices & PlaceServices;

export function addOffsetsToTxnEndpoint(services: AddOffsetsToTxnServices): Endpoint {
  return endpoint(AddOffsetsToTxn, {
    handle: (request, context) => handleAddOffsetsToTxn(services, request, context),
    refuse: (_, { code: errorCode }) => ({ errorCode }),
  });
}

async function handleAddOffsetsToTxn(
  services: AddOffsetsToTxnServices,
  { transactionalId, producerId, producerEpoch, groupId }: AddOffsetsToTxnRequest,
  context: RequestContext,
): Promise<AddOffsetsToTxnResponse> {
  authorizeTransaction(services, context, { operation: "Write", transactionalId });
  authorizeGroup(services, context, { operation: "Read", groupId });
  checkTransactionalId(transactionalId);
  const { partition } = await createdPlaceOf(services, OFFSETS_TOPIC, { key: groupId, context });
  await services.transactions.ask(transactionalId, {
    type: "addPartitions",
    transactionalId,
    producerId: safeInteger(producerId),
    epoch: producerEpoch,
    partitions: [{ topic: OFFSETS_TOPIC.name, partitions: [partition.partition] }],
    // Newer clients do not send this request (KIP-890).
    clientVersion: 0,
  });
  return { errorCode: errors.NONE.code };
}
