// What a producer hears if its transaction is not confirmed. The errors are chosen for clients that
// do not know those of coordinators, as in Kafka (KIP-890).

import type { ErrorName } from "@odradek/protocol/errors";
import { Refusal } from "@odradek/protocol/refusal";

/** The coordinator may answer soon. The producer tries again, without looking for a new leader. */
const PASSING = new Set<ErrorName>([
  "NETWORK_EXCEPTION",
  "COORDINATOR_LOAD_IN_PROGRESS",
  "COORDINATOR_NOT_AVAILABLE",
  "NOT_COORDINATOR",
]);

/** `adds`: the producer knows CONCURRENT_TRANSACTIONS, since it lets leaders add partitions. */
export function producerRefusal(error: ErrorName, adds: boolean): Refusal {
  if (PASSING.has(error) || (error === "CONCURRENT_TRANSACTIONS" && !adds)) {
    return new Refusal("NOT_ENOUGH_REPLICAS", `The transaction is not verified yet: ${error}`);
  }
  if (error === "PRODUCER_FENCED") return new Refusal("INVALID_PRODUCER_EPOCH");
  // Only leaders of partitions may ask, which is not the producer's concern.
  if (error === "CLUSTER_AUTHORIZATION_FAILED" || error === "INVALID_TXN_STATE") {
    return new Refusal("INVALID_TXN_STATE", "The partition is not in the transaction");
  }
  return new Refusal(error);
}
