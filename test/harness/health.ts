// Observes a test cluster: whether it has recovered, and what its nodes have logged.

import { deepStrictEqual } from "node:assert";
import { type Admin, connect, unwrap } from "@odradek/client";
import { healthyVoters } from "@odradek/operations/health/can_stop";
import { readSnapshot } from "@odradek/operations/snapshot/read";
import type { TestCluster } from "./cluster.ts";
import { eventually, untilClear } from "./wait.ts";

/** An error in Kafka's or Odradek's format, with the next line, which can name the exception. */
const LOGGED_ERROR = /^(?:.* (?:ERROR|FATAL) |\{"level":"(?:error|fatal)").*\n?.*/gm;
/**
 * Kafka logs these on a slow machine: a slow controller event, a timed-out transaction, and a
 * registration that arrives before its own controller is active.
 */
const HARMLESS =
  /EventPerformanceMonitor|InvalidProducerEpochException|_REGISTRATION.*\n.*NotControllerException/;

/** Waits until this many voters have caught up and all replicas are in sync. */
export async function untilHealthy(nodes: TestCluster, voters: number): Promise<void> {
  await using cluster = connect(nodes.addresses);
  await eventually(async () => {
    const snapshot = await readSnapshot(cluster, { withSizes: false });
    const lagging = snapshot.partitions.filter((one) => one.isr.length < one.replicas.length);
    deepStrictEqual({ voters: healthyVoters(snapshot).length, lagging }, { voters, lagging: [] });
  });
}

/** The errors that the running nodes have logged since their last start. */
export function loggedErrors(nodes: TestCluster): string[] {
  return nodes.ids.flatMap((id) => errorsInLog(nodes.outputOf(id)));
}

export function errorsInLog(output: string): string[] {
  return (output.match(LOGGED_ERROR) ?? []).filter((error) => !HARMLESS.test(error));
}

/** Waits until each ISR has `replicas` members. Returns the problem if that takes too long. */
export function untilInSync(
  admin: Admin,
  { topic, replicas, msMax }: { topic: string; replicas: number; msMax: number },
): Promise<string[]> {
  const lagging = async (): Promise<string | undefined> => {
    const { partitions } = unwrap((await admin.describeTopics([topic])).get(topic));
    const sizes = partitions.map(({ inSyncReplicas }) => inSyncReplicas.length);
    return sizes.every((size) => size === replicas) ? undefined : `the ISR sizes are ${sizes}`;
  };
  return untilClear(`${replicas} replicas of ${topic} in sync`, lagging, msMax).then(
    () => [],
    (error: unknown) => [String(error)],
  );
}
