// The client settings of the soak. A paused node accepts connections and never responds, so with
// the default timeouts the soak would measure the client's patience, not the cluster's stalls.
// The client notices a new leader only after a timeout, so a measured stall exceeds the cluster's
// by up to `requestTimeoutMs`.

import { readFileSync } from "node:fs";
import { type Cluster, connect } from "@odradek/client";
import { pemFile, USERS } from "../harness/security.ts";
import type { Soak } from "./soak.ts";

export const CA: string = readFileSync(pemFile("ca"), "utf8");

export function connectClient({ addresses, tlsAddresses }: Soak): Cluster {
  const sasl = { mechanism: "PLAIN", username: "admin", password: USERS.admin } as const;
  return connect(tlsAddresses ?? addresses, {
    requestTimeoutMs: 2500,
    connectTimeoutMs: 1500,
    connectTimeoutMsMax: 1500,
    ...(tlsAddresses !== undefined && { tls: { ca: CA }, sasl }),
  });
}
