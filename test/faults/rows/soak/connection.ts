// How the clients of a soak connect. A client notices a new leader only after a timeout, so a
// measured stall exceeds the cluster's by up to `requestTimeoutMs`.

import { readFileSync } from "node:fs";
import type { Cluster } from "@odradek/client";
import type { ClusterLayout } from "../../../harness/layout.ts";
import { pemFile, USERS } from "../../../harness/security.ts";
import { connectTo, type Endpoint } from "../../site.ts";

/** With all features, the workloads run as this user, who has only the ACLs that they need. */
export const APPLICATION_USER = "alice";
/** A paused node never responds: the default timeouts would hide how soon the cluster recovers. */
export const SHORT_TIMEOUTS = {
  requestTimeoutMs: 2500,
  connectTimeoutMs: 1500,
  connectTimeoutMsMax: 1500,
};
/** For clients whose waits do not count as stalls. */
const CHECK_TIMEOUTS = { requestTimeoutMs: 10_000, connectTimeoutMs: 5000 };
const CA = readFileSync(pemFile("ca"), "utf8");

type User = keyof typeof USERS;

export function secureEndpoint(
  nodes: ClusterLayout,
  username: User,
  timeouts: Endpoint["options"],
): Endpoint {
  const sasl = { mechanism: "PLAIN", username, password: USERS[username] } as const;
  const addresses = nodes.ids.map((id) => nodes.addressOf(id, "SASL_SSL")).join();
  return { addresses, options: { ...timeouts, tls: { ca: CA }, sasl } };
}

export function connectUser(nodes: ClusterLayout, user: User = APPLICATION_USER): Cluster {
  return connectTo(secureEndpoint(nodes, user, CHECK_TIMEOUTS));
}
