// The client settings of the soak. A paused node accepts connections and never responds, so with
// the default timeouts the soak would measure the client's patience, not the cluster's stalls.

import { type Cluster, connect } from "@odradek/client";

export function connectClient(addresses: string): Cluster {
  return connect(addresses, {
    requestTimeoutMs: 5000,
    connectTimeoutMs: 1500,
    connectTimeoutMsMax: 1500,
  });
}
