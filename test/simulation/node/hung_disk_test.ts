// A whole node whose disk hangs or is slow: when it is fenced, and what it serves afterwards.

import { type DataFile, type Files, type NodeId, sleep } from "@odradek/base";
import { Admin, Producer } from "@odradek/client";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { BROKERS, CONTROLLER, ScriptedCluster } from "../scenarios/scripted_cluster.ts";
import { House } from "./house.ts";

const test = suite("hung disk");

const isFenced = ({ node }: House): boolean | undefined =>
  node?.controller.image.brokers.get(1 as NodeId)?.isFenced;

/** Sends an admin request and lets `ms` pass, whether or not there is a response. */
async function request(house: House, ms: number, call: (admin: Admin) => Promise<unknown>) {
  const cluster = house.connect();
  call(new Admin(cluster)).catch(() => undefined);
  await house.pass(ms);
  cluster.close();
}

async function produce(house: House, topic: string): Promise<void> {
  const cluster = house.connect();
  await house.within(5000, new Producer(cluster).send({ topic, partition: 0, value: "x" }));
  cluster.close();
}

const create = (name: string, partitions: number) => (admin: Admin) =>
  admin.createTopics([{ name, partitions, replicationFactor: 1 }]);

test("a node with a hung log directory is fenced, and then serves the other one", async () => {
  const house = new House({ settings: { "log.dirs": "/a,/b" } });
  const node = await house.start();
  await request(house, 1000, create("old", 1));
  house.disk.faults.hang("/b");
  await request(house, 14_000, create("new", 4));
  assert.equal([isFenced(house), node.hasOfflineDirectory()], [true, false]);
  await house.pass(20_000);
  assert.equal([isFenced(house), node.hasOfflineDirectory()], [false, true]);
  await produce(house, "old");
  await house.stop();
  assert.is(house.fatal, undefined);
});

test("a storage pause on all brokers takes no directory offline", async () => {
  const nodes = new ScriptedCluster(1, { "log.dirs": "/a,/b" });
  for (const id of [CONTROLLER, ...BROKERS]) await nodes.start(id);
  const heals = BROKERS.map((id) => nodes.machine(id).disk.faults.hang("/b"));
  const cluster = nodes.connect("client");
  const topic = { name: "t", partitions: 4, replicationFactor: 3 };
  new Admin(cluster).createTopics([topic]).catch(() => undefined);
  await nodes.world.runUntil(nodes.world.clock.monotonic() + 45_000);
  for (const heal of heals) heal();
  assert.not.ok(BROKERS.some((id) => nodes.machine(id).running?.hasOfflineDirectory()));
  const producer = new Producer(cluster);
  for (let partition = 0; partition < topic.partitions; partition++) {
    assert.ok(await nodes.within(producer.send({ topic: "t", partition, value: "x" })));
  }
});

test("a node is fenced while its metadata apply is stalled, and recovers", async () => {
  const released = Promise.withResolvers<void>();
  const slowToClose = (file: DataFile): DataFile => {
    if (!/^\/data\/t-0\/.*\.log$/.test(file.path)) return file;
    const close = file.close.bind(file);
    return Object.assign(file, { close: () => released.promise.then(close) });
  };
  const over = (files: Files): Files => {
    const [known, open] = [files.known.bind(files), files.open.bind(files)];
    files.open = async (path, options) => slowToClose(await open(path, options));
    files.known = (path, size) => slowToClose(known(path, size));
    return files;
  };
  const house = new House({ over });
  await house.start();
  await request(house, 1000, create("t", 1));
  await produce(house, "t");
  await request(house, 16_000, (admin) => admin.deleteTopics(["t"]));
  assert.is(isFenced(house), true);
  released.resolve();
  await house.pass(2000);
  assert.is(isFenced(house), false);
  await house.stop();
});

test("a node is not fenced during a long metadata apply that makes progress", async () => {
  const house = new House({
    over: (files, { clock }) => {
      const rename = files.rename.bind(files);
      files.rename = async (from, to) => {
        if (to.endsWith("-delete")) await sleep(clock, 2000);
        await rename(from, to);
      };
      return files;
    },
  });
  const node = await house.start();
  await request(house, 1000, create("t", 20));
  await request(house, 25_000, (admin) => admin.deleteTopics(["t"]));
  assert.ok([...node.partitions()].length > 0, "the apply is still in progress");
  assert.is(isFenced(house), false);
  await house.pass(20_000);
  await house.stop();
});

test.run();
