// A node that is killed during its first start after a power loss, which has removed a topic id.

import type { Files } from "@odradek/base";
import { Admin, Producer } from "@odradek/client";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { House } from "./house.ts";

const test = suite("an interrupted start after a power loss");

/** The directories of both partitions have a record, but neither an id nor a checkpoint. */
async function afterPowerLoss() {
  const house = new House();
  await house.start();
  const cluster = house.connect();
  const topic = { name: "t", partitions: 2, replicationFactor: 1 };
  await house.within(5000, new Admin(cluster).createTopics([topic]));
  const producer = new Producer(cluster);
  for (const partition of [0, 1]) {
    await house.within(5000, producer.send({ topic: "t", partition, value: "x" }));
  }
  cluster.close();
  house.kill();
  const files: Files = house.disk.mount();
  const removed = ["t-0/partition.metadata", "t-1/partition.metadata"];
  await house.within(5000, Promise.all(removed.map((name) => files.remove(`/data/${name}`))));
  return house;
}

test("the next start trusts no log without an id, and reports every loss", async () => {
  const house = await afterPowerLoss();
  const resume = house.disk.faults.hang("/data/t-1");
  await house.start().catch(() => undefined);
  house.kill();
  resume();
  const node = await house.start();
  const endOffsets = [...node.partitions()].map(({ log }) => log.endOffset);
  assert.equal(endOffsets, [0, 0]);
  const entries = await house.within(5000, house.disk.mount().list("/data"));
  assert.is(entries?.filter(({ name }) => name.startsWith(".odradek_lost.")).length, 2);
});

test.run();
