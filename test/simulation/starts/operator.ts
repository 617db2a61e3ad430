// What an operator does to a simulated cluster: writes and reads records, and unmounts volumes.

import { Admin, type Cluster, text, topic } from "@odradek/client";
import type { ControlPlane } from "../controllers/scenarios/control_plane.ts";

export interface TopicShape {
  readonly name: string;
  readonly partitions: number;
  readonly replicationFactor?: number;
}

export function withClient<T>(
  nodes: ControlPlane,
  what: string,
  use: (client: Cluster) => Promise<T>,
): Promise<T> {
  const client = nodes.connect();
  return nodes.settle(what, use(client)).finally(() => void client.close());
}

/** Creates the topic if it is missing, and appends to each partition. Returns as `readAll`. */
export function write(nodes: ControlPlane, shape: TopicShape, value: string): Promise<string[]> {
  return withClient(nodes, `${shape.name} is written`, async (client) => {
    await new Admin(client).createTopics([shape]);
    await using producer = client.producer();
    const sent = Array.from({ length: shape.partitions }, async (_, partition) => {
      const { offset } = await producer.send({ topic: shape.name, partition, value });
      return `${shape.name}-${partition}@${offset}=${value}`;
    });
    return await Promise.all(sent);
  });
}

/** All records of a topic, as sorted `topic-partition@offset=value`. */
export function readAll(nodes: ControlPlane, name: string): Promise<string[]> {
  return withClient(nodes, `${name} is read`, async (client) => {
    const records: string[] = [];
    for await (const batch of client.read(topic(name, { value: text }), { until: "end" })) {
      for (const { offset, value } of batch)
        records.push(`${name}-${batch.partition}@${offset}=${value}`);
    }
    return records.sort();
  });
}

export async function shutDown(nodes: ControlPlane, id: number): Promise<void> {
  if (!nodes.machine(id).stop()) nodes.kill(id);
  await nodes.until(`node ${id} exits`, () => !nodes.machine(id).hasProcess);
}

/** Leaves an empty mount point on a stopped node. Returns the function that mounts it again. */
export function unmount(nodes: ControlPlane, id: number, path: string): () => void {
  const { tree } = nodes.machine(id).disk;
  tree.rename(path, `${path}.unmounted`);
  tree.makeDirectory(path);
  return () => tree.rename(`${path}.unmounted`, path);
}

export function namesIn(nodes: ControlPlane, id: number, path: string): string[] {
  return (nodes.machine(id).disk.tree.list(path) ?? []).map(({ name }) => name);
}
