// The replicas and min.insync.replicas that topics get, and files that disagree with the cluster.
// Runs in test:full.

import { type NewTopic, unwrap } from "@odradek/client";
import { storedTopicConfigs, topicNamed } from "@odradek/metadata";
import { clusterMinIsr } from "@odradek/metadata/redundancy";
import { brokerRecord } from "@odradek/metadata/testing/image_of";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { hostOf } from "../properties.ts";
import { addressOf, ControlPlane } from "./control_plane.ts";
import { dynamic } from "./dynamic_voters.ts";

const test = suite("redundancy by default");

const THREE = [1, 2, 3];
const MIN_ISR = "min.insync.replicas";

async function create(cluster: ControlPlane, topic: NewTopic): Promise<void> {
  await using client = cluster.connect();
  (await cluster.settle("it is created", client.admin.createTopics([topic]))).forEach(unwrap);
  await cluster.pass(500);
}

/** The number of replicas of the first partition, and the topic's own minimum. */
function layout(cluster: ControlPlane, name: string): [number | undefined, string | undefined] {
  const { image } = cluster.controller();
  const replicas = topicNamed(image, name)?.partitions[0]?.replicas.length;
  return [replicas, storedTopicConfigs(image, name)?.get(MIN_ISR)];
}

async function alter(
  cluster: ControlPlane,
  change: Parameters<ReturnType<ControlPlane["connect"]>["admin"]["alterConfigs"]>[0][number],
): Promise<void> {
  await using client = cluster.connect();
  (await cluster.settle("it is altered", client.admin.alterConfigs([change]))).forEach(unwrap);
}

async function restartWith(cluster: ControlPlane, id: number, minIsr?: number): Promise<void> {
  cluster.kill(id);
  cluster.overrides.set(id, { [MIN_ISR]: minIsr });
  cluster.powerOn(id);
  await cluster.pass(15_000);
}

test("a new topic gets three replicas and a minimum of two, even with a broker down", async () => {
  const cluster = await ControlPlane.started({ controllers: [1], brokers: THREE });
  await create(cluster, { name: "two", replicationFactor: 2 });
  await create(cluster, { name: "own", configs: { [MIN_ISR]: "1" } });
  cluster.kill(3);
  await cluster.pass(15_000);
  await create(cluster, { name: "plain" });
  assert.equal(layout(cluster, "two"), [2, undefined]);
  assert.equal(layout(cluster, "own"), [3, "1"]);
  assert.equal(layout(cluster, "plain"), [3, "2"]);

  await alter(cluster, { type: "topic", name: "own", unset: [MIN_ISR] });
  assert.equal(layout(cluster, "own"), [3, "2"]);
  await using client = cluster.connect();
  const keys = ["default.replication.factor"];
  const describing = client.admin.describeConfigs([{ type: "broker", name: "2" }], { keys });
  const [described] = (await cluster.settle("it is described", describing)).values();
  assert.is(unwrap(described)[0]?.value, "3");
});

test("keys that are set to 1 apply", async () => {
  const settings = { "default.replication.factor": 1 };
  const cluster = await ControlPlane.started({ controllers: [1], brokers: THREE, settings });
  await create(cluster, { name: "plain" });
  await restartWith(cluster, 2, 1);
  await create(cluster, { name: "file", replicationFactor: 3 });
  await restartWith(cluster, 2);
  await create(cluster, { name: "unset", replicationFactor: 3 });
  await alter(cluster, { type: "broker", name: "", set: { [MIN_ISR]: "1" } });
  await create(cluster, { name: "dynamic", replicationFactor: 3 });
  assert.equal(
    ["plain", "file", "unset", "dynamic"].map((name) => layout(cluster, name)),
    [
      [1, undefined],
      [3, undefined],
      [3, "2"],
      [3, undefined],
    ],
  );
});

test("a cluster with a Kafka broker keeps Kafka's defaults", async () => {
  const cluster = await ControlPlane.started({ controllers: [1], brokers: THREE });
  const records = [brokerRecord({ id: 7, epoch: 1, isKafka: true, isFenced: true })];
  await cluster.settle(
    "it registers",
    cluster.controller().decide(() => ({ records, reply: 0 })),
  );
  await create(cluster, { name: "plain" });
  await create(cluster, { name: "three", replicationFactor: 3 });
  assert.equal(
    [layout(cluster, "plain"), layout(cluster, "three")],
    [
      [1, undefined],
      [3, undefined],
    ],
  );
});

test("a topic that is created before all brokers have registered gets their replicas", async () => {
  const cluster = new ControlPlane({ controllers: [4, 5, 6], brokers: THREE });
  await cluster.start(4, 5, 6, 1);
  await create(cluster, { name: "early", partitions: 4 });
  await create(cluster, { name: "single", replicationFactor: 1 });
  assert.equal(layout(cluster, "early"), [1, undefined]);
  await cluster.start(2, 3);
  await cluster.until("it has grown", () => layout(cluster, "early")[1] === "2");
  const { image } = cluster.controller();
  assert.equal(
    topicNamed(image, "early")?.partitions.map(({ isr }) => isr.length),
    [3, 3, 3, 3],
  );
  assert.equal([...(storedTopicConfigs(image, "early")?.keys() ?? [])], [MIN_ISR]);
  assert.equal(layout(cluster, "single"), [1, undefined]);
});

test("a topic of more than an hour ago does not grow by itself", async () => {
  const cluster = new ControlPlane({ controllers: [4, 5, 6], brokers: THREE });
  await cluster.start(4, 5, 6, 1);
  const resource = { resourceType: 2, resourceName: "old" };
  await create(cluster, { name: "old" });
  const value = `${cluster.world.clock.now() - 3_600_001}`;
  const records = [
    { type: "ConfigRecord", ...resource, name: "odradek.extension.early.topic", value } as const,
  ];
  await cluster.settle(
    "it has aged",
    cluster.controller().decide(() => ({ records, reply: 0 })),
  );
  await cluster.start(2);
  assert.equal(layout(cluster, "old"), [1, undefined]);
  assert.is(storedTopicConfigs(cluster.controller().image, "old")?.size ?? 0, 0);
});

for (const [role, id] of [
  ["combined node", 1],
  ["broker", 2],
  ["controller", 4],
] as const) {
  test(`the file of a ${role} raises the cluster's minimum, and cannot lower it`, async () => {
    const cluster = await ControlPlane.started({ controllers: [1, 4, 5], brokers: [1, 2] });
    const stored = () => clusterMinIsr(cluster.controller().image);
    await restartWith(cluster, id, 2);
    assert.is(stored(), 2);
    await restartWith(cluster, id, 1);
    assert.match(cluster.deaths.get(id)?.message ?? "", /min.insync.replicas.*remove the key/);
    assert.is(stored(), 2);

    await restartWith(cluster, id, 2);
    await alter(cluster, { type: "broker", name: "", set: { [MIN_ISR]: "1" } });
    await restartWith(cluster, id, 2);
    assert.equal([stored(), cluster.deaths.size], [1, 0], "a later dynamic change stays");
    assert.is(cluster.logged(/min.insync.replicas=1 overrides the 2/).length > 0, id !== 4);
  });
}

test("a new controller whose list differs from the dynamic voters exits", async () => {
  const cluster = new ControlPlane({ ...dynamic([1], [1]), controllers: [1, 2] });
  await cluster.start(1);
  cluster.overrides.set(2, {
    "controller.quorum.voters": [1, 2].map((id) => `${id}@${addressOf(id)}`).join(),
    "controller.quorum.bootstrap.servers": undefined,
    "controller.quorum.auto.join.enable": undefined,
  });
  cluster.powerOn(2);
  await cluster.until("it exits", () => cluster.deaths.has(2));
  assert.match(cluster.deaths.get(2)?.message ?? "", /lists 1,2, but .* the voters 1,/);
});

test("new controllers join a voter whose address has changed", async () => {
  const cluster = new ControlPlane({ ...dynamic([1], [1]), controllers: THREE });
  await cluster.start(1);
  cluster.kill(1);
  const servers = [`${hostOf(1)}:9193`, addressOf(2), addressOf(3)];
  const shared = { "controller.quorum.bootstrap.servers": servers.join() };
  const listeners = `PLAINTEXT://${hostOf(1)}:9092,CONTROLLER://${servers[0]}`;
  cluster.overrides
    .set(1, { ...shared, listeners })
    .set(2, shared)
    .set(3, shared);
  await cluster.start(2, 3, 1);
  await cluster.until("all have registered", () => cluster.controller().image.controllers.size > 2);
  await cluster.pass(10_000);
  cluster.kill(1);
  await cluster.until("another voter leads", () => cluster.active !== undefined);
});

test("the only voter of a static quorum rejects a file without the list", async () => {
  const cluster = await ControlPlane.started({ controllers: [1], brokers: [1] });
  cluster.kill(1);
  cluster.overrides.set(1, dynamic(THREE, THREE).settings ?? {});
  cluster.powerOn(1);
  await cluster.until("it exits", () => cluster.deaths.has(1));
  assert.match(cluster.deaths.get(1)?.message ?? "", "--feature kraft.version=1");
});

test.run();
