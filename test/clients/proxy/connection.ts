// The connections of the clients behind the proxies.

import { type Cluster, connect } from "@odradek/client";
import { type LoadOptions, NumberedLoad } from "../../harness/load.ts";

/** A proxy can hold a connection without forwarding, so the clients time out early. */
const REQUEST_MS_MAX = 5000;

export function patiently(addresses: string, connection?: LoadOptions["connection"]): Cluster {
  return connect(addresses, { ...connection, requestTimeoutMs: REQUEST_MS_MAX });
}

/** Starts an idempotent producer of small keyed records. */
export function startKeyedLoad(
  options: LoadOptions & { readonly addresses: string; readonly acks?: 1 | -1 },
): NumberedLoad {
  const { addresses, acks = -1, partitions: _, ...load } = options;
  const connection = { ...options.connection, requestTimeoutMs: REQUEST_MS_MAX };
  const producer = { acks, replicationTimeoutMs: REQUEST_MS_MAX };
  return new NumberedLoad(addresses, { ...load, connection, producer, valueBytes: 200 });
}
