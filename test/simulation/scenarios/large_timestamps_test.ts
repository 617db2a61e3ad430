// Searches among timestamps above 2^53.

import { unwrap } from "@odradek/client";
import { textBatch } from "@odradek/log/testing/batches";
import { ListOffsets } from "@odradek/protocol/messages/list_offsets";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { TieredCluster } from "../tiered/tiered_cluster.ts";

const test = suite("large timestamps");

test("ListOffsets distinguishes timestamps above 2^53", async () => {
  const cluster = await TieredCluster.start();
  const configs = { "message.timestamp.after.max.ms": `${2n ** 63n - 1n}` };
  const topic = { name: "t", replicas: [[1]], configs };
  (await cluster.run(cluster.admin.createTopics([topic]))).forEach(unwrap);
  await cluster.until("the topic has a leader", () => cluster.replica(1, "t")?.isLeader === true);
  for (const timestamp of [2 ** 53, 2 ** 53 + 1000]) {
    await cluster.append(textBatch(["value"], { timestamp }).bytes, "t");
  }
  const offsets: unknown[] = [];
  for (const timestamp of [2n ** 53n, 2n ** 53n + 500n, 2n ** 63n - 1n]) {
    const topics = [{ name: "t", partitions: [{ partitionIndex: 0, timestamp }] }];
    const body = { replicaId: -1, isolationLevel: 0, topics };
    const response = await cluster.send(1, ListOffsets, { version: 7, body });
    offsets.push(response.topics[0]?.partitions[0]?.offset);
  }
  assert.equal(offsets, [0n, 1n, -1n]);
});

test.run();
