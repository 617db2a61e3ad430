// Restarts of a static voter with an edited controller.quorum.voters.
// Runs in test:full.

import { replaceFile } from "@odradek/log";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { namesIn, readAll, write } from "../../starts/operator.ts";
import { addressOf, ControlPlane } from "./control_plane.ts";

const test = suite("static voters");

const IDS = [1, 2, 3];
const LOG = "/meta/__cluster_metadata-0";
const ORDERS = { name: "orders", partitions: 3, replicationFactor: 3 };

function start(settings = {}) {
  const all = { "metadata.log.dir": "/meta", ...settings };
  return ControlPlane.started({ controllers: IDS, brokers: IDS, settings: all });
}

function voters(...ids: number[]) {
  const list = ids.map((id) => `${id}@${addressOf(id)}`).join(",");
  return { "controller.quorum.voters": list };
}

async function startError(cluster: ControlPlane, settings: Record<string, unknown>) {
  cluster.kill(1);
  cluster.deaths.delete(1);
  cluster.overrides.set(1, settings);
  cluster.powerOn(1);
  await cluster.until("node 1 exits", () => cluster.deaths.has(1));
  return cluster.deaths.get(1)?.message ?? "";
}

test("a list that allows a second quorum stops the start, and changes nothing", async () => {
  const cluster = await start();
  const records = await write(cluster, ORDERS, "before");
  cluster.kill(1);
  // As in a directory of Kafka or of release 0.4.0.
  cluster.machine(1).disk.tree.remove(`${LOG}/.odradek_voters`);
  for (const ids of [[1], [1], [1, 2, 4], [1, 2, 3, 4, 5]]) {
    const error = await startError(cluster, voters(...ids));
    assert.match(error, `voters from 1,2,3 to ${ids}:`);
  }
  cluster.overrides.delete(1);
  await cluster.start(1);
  assert.equal(await readAll(cluster, ORDERS.name), records);
});

test("the voters are known after retention has deleted the last election", async () => {
  const cluster = await start({
    "metadata.log.segment.ms": 1000,
    "metadata.log.max.snapshot.interval.ms": 2000,
    "metadata.max.retention.ms": 1000,
  });
  const first = `${"0".repeat(20)}.log`;
  for (let i = 0; i < 20 && namesIn(cluster, 1, LOG).includes(first); i++) {
    await cluster.createTopics(`topic${i}`);
    await cluster.pass(5000);
  }
  assert.not(namesIn(cluster, 1, LOG).includes(first));
  assert.match(await startError(cluster, voters(1)), "voters from 1,2,3 to 1:");
  const files = cluster.machine(1).disk.mount();
  await cluster.settle("the file is deleted", files.remove(`${LOG}/.odradek_voters`));
  const currentVoters = IDS.map((voterId) => ({ voterId }));
  for (const state of [{ leaderId: 1, currentVoters }, { leaderId: 3 }]) {
    const text = JSON.stringify({ ...state, leaderEpoch: 1, votedId: -1, data_version: 0 });
    const written = replaceFile(cluster.machine(1).disk.mount(), `${LOG}/quorum-state`, text);
    await cluster.settle("quorum-state is written", written);
    assert.match(await startError(cluster, voters(1)), /voters from 1,(2,)?3 to 1:/);
  }
});

test("a rolling restart adds or removes one voter", async () => {
  const cluster = await start();
  for (const ids of [[1, 2, 3, 4], IDS]) {
    for (const id of IDS) {
      cluster.kill(id);
      cluster.overrides.set(id, voters(...ids));
      await cluster.start(id);
    }
    await cluster.createTopics(`with${ids.length}`);
  }
  assert.equal([...cluster.deaths.keys()], []);
});

test("the override accepts only the list that it names, and is needed once", async () => {
  const cluster = await start();
  await cluster.createTopics("early");
  await cluster.pass(1000);
  cluster.kill(...IDS);
  const key = "odradek.quorum.accept.voters";
  assert.match(await startError(cluster, { ...voters(1), [key]: "1,2" }), `${key} does not name`);
  for (const override of [{ [key]: "1" }, {}]) {
    cluster.kill(1);
    cluster.overrides.set(1, { ...voters(1), ...override });
    await cluster.start(1);
  }
  assert.equal(cluster.topicsOf(1), ["early"]);
});

test.run();
