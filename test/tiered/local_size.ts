// Observes how much of a topic is on a broker's disk.

import type { Admin } from "@odradek/client";
import { until } from "../harness/wait.ts";
import { megabytes, reporting } from "./progress.ts";

export async function localBytes(admin: Admin, node: number, topic: string): Promise<number> {
  const replicas = (await admin.describeLogDirs(node)).flatMap((dir) => dir.replicas);
  return replicas.reduce((sum, one) => sum + (one.topic === topic ? one.sizeBytes : 0), 0);
}

/** Waits for uploads and local deletions. It times out only if the size stops falling. */
export async function untilDrained(
  admin: Admin,
  { node, topic, bytesMax }: { node: number; topic: string; bytesMax: number },
): Promise<void> {
  let bytes = await localBytes(admin, node, topic);
  const status = (): string => `node ${node} still has ${megabytes(bytes)} of ${topic} on disk`;
  using _ = reporting(status);
  while (bytes > bytesMax) {
    bytes = await until(status, async () => {
      const current = await localBytes(admin, node, topic);
      return current < bytes && current;
    });
  }
}
