// How all clients of these runs connect.

import { type Cluster, connect } from "@odradek/client";

/** A node that is paused never responds: it is given up soon. */
const REQUEST_MS_MAX = 5000;

export function patiently(addresses: string): Cluster {
  return connect(addresses, { requestTimeoutMs: REQUEST_MS_MAX });
}
