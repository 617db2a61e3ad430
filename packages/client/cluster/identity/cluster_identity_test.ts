// Clients whose connections reach another broker or another cluster.

import type { Address } from "@odradek/base";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { FakeCluster } from "../../testing/fake_cluster.ts";
import type { ClusterSettings } from "../connections.ts";

const test = suite("cluster_identity");

/** Node 1 leads topic "t". All addresses have the host "broker", which `resolveTo` redirects. */
function bench(apiVersionsMax: number, settings: ClusterSettings = {}) {
  const fake = new FakeCluster({ nodes: 2, apiVersionsMax });
  const addresses = new Map(fake.addresses);
  fake.addresses.delete(2);
  fake.addTopic("t", 1);
  const warnings: string[] = [];
  const cluster = fake.cluster({ ...settings, onWarning: ({ code }) => void warnings.push(code) });
  const producer = cluster.producer();
  const resolveTo = (id: number) => fake.names.set("broker", addresses.get(id) as Address);
  return {
    ...{ fake, cluster, warnings },
    send: (value: string) => producer.send({ topic: "t", value }),
    /** Runs a call while new connections reach node 2 for 3 s. */
    async misrouted(call: () => Promise<unknown>): Promise<void> {
      resolveTo(2);
      fake.cut();
      fake.clock.schedule(3000, () => resolveTo(1));
      await fake.clock.runFor(call());
    },
    sentToOther: () => [...new Set(fake.asked.filter((_, at) => fake.askedNodes[at] === 2))],
  };
}

for (const version of [5, 4, 3]) {
  test(`ApiVersions ${version}: a producer recovers from reaching another broker`, async () => {
    const { fake, send, misrouted, warnings, sentToOther } = bench(version);
    await fake.clock.runFor(send("a"));
    await misrouted(() => send("b"));
    assert.equal(fake.log("t").values(), ["a", "b"]);
    assert.is(warnings.filter((code) => code === "ODRADEK_WRONG_NODE").length, 1);
    assert.is(sentToOther().includes("Produce"), version < 5);
  });

  test(`ApiVersions ${version}: no record goes to another cluster on rebootstrap`, async () => {
    const { fake, send, misrouted, sentToOther } = bench(version, { rebootstrapMs: 500 });
    fake.clusterIds.set(2, "other");
    await fake.clock.runFor(send("a"));
    await misrouted(() => send("b"));
    assert.equal(sentToOther(), ["Metadata"]);
  });

  test(`ApiVersions ${version}: an admin client deletes no topic of another cluster`, async () => {
    const { fake, cluster, misrouted, sentToOther } = bench(version);
    fake.clusterIds.set(2, "other");
    await fake.clock.runFor(cluster.admin.deleteTopics(["unknown"]));
    await misrouted(() => cluster.admin.deleteTopics(["t"]));
    assert.equal(sentToOther(), ["Metadata"]);
  });

  for (const clusterCheck of ["follow", "off"] as const) {
    test(`ApiVersions ${version}: clusterCheck "${clusterCheck}" allows a switch`, async () => {
      const { fake, cluster, send, warnings } = bench(version, { clusterCheck });
      await fake.clock.runFor(send("a"));
      fake.clusterIds.set(1, "other");
      fake.cut();
      await fake.clock.runFor(send("b"));
      assert.equal(fake.log("t").values(), ["a", "b"]);
      await fake.clock.runFor(cluster.topics());
      assert.ok(warnings.includes("ODRADEK_CLUSTER_CHANGED"));
    });
  }
}

test("a bootstrap connection is verified before it is used for a broker", async () => {
  const { fake, send, misrouted, sentToOther } = bench(5);
  await misrouted(() => send("a"));
  assert.not(sentToOther().includes("Produce"));
  assert.equal(fake.log("t").values(), ["a"]);
});

test("a verified bootstrap connection is reused for its broker", async () => {
  const { fake, send, warnings } = bench(5);
  await fake.clock.runFor(send("a"));
  assert.equal([fake.connectionCount, warnings], [1, []]);
});

test("clusterId is verified on the first connection", async () => {
  const { fake, cluster } = bench(5, { clusterId: "prod", callTimeoutMs: 1000 });
  const error = await fake.clock.runFor(cluster.admin.listTopics().catch(String));
  assert.match(String(error), /a broker of cluster prod at broker:\d+, but .* to cluster fake/);
  assert.throws(() => bench(5, { clusterId: "prod", clusterCheck: "off" }), /clusterId is set/);
});

test.run();
