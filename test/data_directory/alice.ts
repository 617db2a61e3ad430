// The user whose SCRAM credentials and ACLs are in Kafka's archived data directory.

import { type Cluster, connect, Producer, type ScramMechanism } from "@odradek/client";
import type { TestCluster } from "../harness/cluster.ts";

export const DENIED = { error: "TOPIC_AUTHORIZATION_FAILED" };
export const UNAUTHENTICATED = { error: "SASL_AUTHENTICATION_FAILED" };

export function connectAlice(
  node: TestCluster,
  password = "alice-secret",
  mechanism: ScramMechanism = "SCRAM-SHA-512",
): Cluster {
  const sasl = { mechanism, username: "alice", password };
  return connect(node.addressOf(1, "SASL_PLAINTEXT"), { sasl });
}

/** Writes to the only topic that she may read. */
export async function writeAsAlice(...args: Parameters<typeof connectAlice>): Promise<void> {
  await using alice = connectAlice(...args);
  await using producer = new Producer(alice, { idempotent: false });
  await producer.send({ topic: "od-plain", partition: 0, value: "from alice" });
}
