// The node on which the client's suites run. Other runtimes never load this file.

import { startCluster } from "../../harness/cluster.ts";
import { pemFile, USERS } from "../../harness/security.ts";
import type { Software } from "../../harness/software.ts";
import type { TestedBrokers } from "./tested_brokers.ts";

export async function startTestedBroker(
  software: Software,
): Promise<TestedBrokers & AsyncDisposable> {
  const config = ["group.initial.rebalance.delay.ms=0", "odradek.reactors=3"];
  const node = await startCluster({ nodes: 1, software, isSecure: true, config });
  const mechanisms = ["PLAIN", "SCRAM-SHA-256", "SCRAM-SHA-512"] as const;
  const sasl = { mechanisms, username: "admin", password: USERS.admin };
  return {
    address: node.addresses,
    secure: { address: node.addressOf(1, "SASL_SSL"), ca: pemFile("ca"), sasl },
    [Symbol.asyncDispose]: () => node[Symbol.asyncDispose](),
  };
}
