// The client settings of the soak. A paused node accepts connections and never responds, so with
// the default timeouts the soak would measure the client's patience, not the cluster's stalls.
// The client notices a new leader only after a timeout, so a measured stall exceeds the cluster's
// by up to `requestTimeoutMs`.

import { type Cluster, connect } from "@odradek/client";

export function connectClient(addresses: string): Cluster {
  return connect(addresses, {
    requestTimeoutMs: 2500,
    connectTimeoutMs: 1500,
    connectTimeoutMsMax: 1500,
  });
}
