// The client settings of the soak. A paused node accepts connections and never responds, so with
// the default timeouts the soak would measure the client's patience, not the cluster's stalls.
// The client notices a new leader only after a timeout, so a measured stall exceeds the cluster's
// by up to `requestTimeoutMs`.

import { readFileSync } from "node:fs";
import { type Cluster, connect } from "@odradek/client";
import type { ClusterLayout } from "../harness/layout.ts";
import { pemFile, USERS } from "../harness/security.ts";
import type { Soak } from "./soak.ts";

export const CA: string = readFileSync(pemFile("ca"), "utf8");

/** With all features, the loads run as this user, who has only the ACLs that they need. */
export const APPLICATION_USER = "alice";
const TIMEOUTS = { requestTimeoutMs: 2500, connectTimeoutMs: 1500, connectTimeoutMsMax: 1500 };
/** For clients whose waits do not count as stalls. */
const CHECK_TIMEOUTS = { requestTimeoutMs: 10_000, connectTimeoutMs: 5000 };

type User = keyof typeof USERS;

export function credentialsOf(username: User): Parameters<typeof connect>[1] {
  return { tls: { ca: CA }, sasl: { mechanism: "PLAIN", username, password: USERS[username] } };
}

export function connectClient(soak: Soak): Cluster {
  const { addresses, tlsAddresses, hasAllFeatures, settings } = soak;
  if (tlsAddresses === undefined) return connect(addresses, TIMEOUTS);
  const hasPauses = Number.isFinite(settings.faultIntervalMs);
  const credentials = credentialsOf(hasAllFeatures ? APPLICATION_USER : "admin");
  return connect(tlsAddresses, { ...(hasPauses && TIMEOUTS), ...credentials });
}

export function connectUser(nodes: ClusterLayout, user: User = APPLICATION_USER): Cluster {
  const addresses = nodes.ids.map((id) => nodes.addressOf(id, "SASL_SSL")).join();
  return connect(addresses, { ...CHECK_TIMEOUTS, ...credentialsOf(user) });
}

/** Connects as a super user. */
export function connectOperator(nodes: ClusterLayout): Cluster {
  return connect(nodes.addresses, CHECK_TIMEOUTS);
}
