// odradek balance and topics --alter --replication-factor on four nodes under load.
// Runs in test:full, for about 40 s.
// Runs nightly.

import { connect, Producer, unwrap } from "@odradek/client";
import { striped } from "@odradek/metadata/testing/balancing";
import type { RebalancePlan } from "@odradek/operations/balance/plan";
import { readSnapshot } from "@odradek/operations/snapshot/read";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { startCluster } from "../../harness/cluster.ts";
import { textOf } from "../../harness/commands.ts";
import { NumberedLoad } from "../../harness/load.ts";

const test = suite("balance");

const PARTITIONS = 40;
const VALUE = Buffer.alloc(100_000, "x");

const BROKER = { role: "broker" } as const;

test("a fourth broker gets its share, and the replication factor changes", async () => {
  await using nodes = await startCluster({
    nodes: [{}, BROKER, BROKER, BROKER],
    config: ["odradek.reactors=1"],
  });
  await using cluster = connect(nodes.addresses);
  const numbers = Array.from({ length: PARTITIONS }, (_, i) => i);
  const topic = { name: "orders", replicas: numbers.map(striped(3, 2)) };
  unwrap((await cluster.admin.createTopics([topic])).get(topic));
  await using producer = new Producer(cluster);
  for (let round = 0; round < 14; round++) {
    const some = numbers.filter((partition) => round < 5 + (partition % 10));
    await Promise.all(
      some.map((partition) => producer.send({ topic: "orders", partition, value: VALUE })),
    );
  }
  const load = new NumberedLoad(nodes.addresses, {
    topic: "orders",
    partitions: PARTITIONS,
    recordsPerSecond: 40,
  });
  const odradek = (...args: string[]) => textOf(...args, "--bootstrap-server", nodes.addressOf(1));
  // The volume of the temporary folder may be fuller than the default limit.
  const balance = (...args: string[]) => odradek("balance", "--max-disk-usage", "100", ...args);
  const planOf = async (): Promise<RebalancePlan> =>
    JSON.parse((await balance("--json")).split("\n")[0] ?? "").plan;
  try {
    const shown = await balance("--verbose");
    assert.match(shown, /^4 +- +0 -> \d+ +0 -> 10 +0 bytes -> [\d.]+ MB/m, shown);
    assert.match(shown, /Nothing was changed\. Add --execute/);
    const plan = await planOf();
    assert.match(await balance("--throttle", "20MB", "--execute"), /Done\.\n$/);
    const { brokers, steps } = await planOf();
    assert.equal(steps, []);
    const meanBytes = brokers.reduce((sum, { before }) => sum + before.bytes, 0) / 4;
    for (const { before } of brokers) {
      assert.ok(Math.abs(before.bytes / meanBytes - 1) <= 0.1, `${before.bytes} of ${meanBytes}`);
      assert.is(before.leaders, PARTITIONS / 4);
    }
    assert.ok(plan.bytesToCopy <= 1.3 * meanBytes);

    await nodes.stop(3);
    const alter = ["topics", "--alter", "--topic", "orders", "--replication-factor"];
    assert.match(
      await odradek(...alter, "5"),
      /factor 5 exceeds the number of available.*\nexit 1/s,
    );
    const warned = await balance("--execute");
    assert.match(warned, "Warning: Broker 3 is down, so it receives no replicas");
    assert.not.match(warned, "exit");
    assert.not.match(await odradek(...alter, "3"), "exit");
    const grown = (await readSnapshot(cluster)).partitions;
    assert.ok(grown.every(({ replicas }) => replicas.length === 3));
    assert.not.match(await odradek(...alter, "2"), "exit");
    const shrunk = (await readSnapshot(cluster)).partitions;
    assert.ok(shrunk.every(({ replicas, isr }) => replicas.length === 2 && isr.length === 2));
    assert.is(
      await odradek("cluster", "unregister", "--id", "3"),
      "Broker 3 is no longer registered.\n",
    );
  } finally {
    await load.stop();
  }
  assert.is(load.failed, 0);
  assert.match(await odradek("replicas", "verify"), /same/);
});

test("invalid flags are rejected before connecting", async () => {
  const cases = [
    [["--replication-factor", "3"], "--replication-factor requires --topic"],
    [["--throttle", "fast"], "such as 50MB"],
    [["--throttle", "50"], "at least 1kB"],
    [["--goals", "bytes,cpu"], "The goals are racks, "],
    [["--tolerance", "0"], "from 1 to 100"],
    [["--concurrency", "0"], "at least 1"],
    [["--cancel", "--topic", "t"], "cannot be used with"],
  ] as const;
  for (const [args, message] of cases) assert.match(await textOf("balance", ...args), message);
});

test.run();
