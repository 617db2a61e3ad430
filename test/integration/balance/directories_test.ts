// Moves between log directories on real files, under load, with the internal topics.
// Runs in test:full.
// Runs nightly.

import { readdir, writeFile } from "node:fs/promises";
import { connect, Producer, unwrap } from "@odradek/client";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { startCluster } from "../../harness/cluster.ts";
import { textOf } from "../../harness/commands.ts";
import { NumberedLoad } from "../../harness/load.ts";
import { until } from "../../harness/wait.ts";

const test = suite("balance between disks");

const PARTITIONS = 6;

test("a cordoned directory is emptied, and the replicas are intact after a kill", async () => {
  await using nodes = await startCluster({
    config: ["odradek.reactors=2", "offsets.topic.num.partitions=2"],
    configOf: (_, folder) => [`log.dirs=${folder}/a,${folder}/b`],
  });
  await using cluster = connect(nodes.addresses);
  const odradek = (...args: string[]) => textOf(...args, "--bootstrap-server", nodes.addressOf(2));
  const configs = { "segment.bytes": `${1024 * 1024}` };
  const topic = { name: "orders", partitions: PARTITIONS, replicationFactor: 3, configs };
  unwrap((await cluster.admin.createTopics([topic])).get(topic));
  await using producer = new Producer(cluster);
  const value = Buffer.alloc(200_000, "x");
  for (let i = 0; i < 12 * PARTITIONS; i++) {
    await producer.send({ topic: "orders", partition: i % PARTITIONS, value });
  }
  const group = ["groups", "--group", "billing"];
  await odradek(...group, "--reset-offsets", "--topic", "orders", "--to-offset", "7", "--execute");
  const from = `${nodes.folderOf(1)}/b`;
  await odradek("configs", "--alter", "--broker", "1", "--add-config", `cordoned.log.dirs=${from}`);
  // The result must not depend on how full this machine's volume is.
  const balance = ["balance", "--goals", "disks", "--max-disk-usage", "100"];
  await until(async () => /Move \d+ replica/.test(await odradek(...balance)));
  const options = { topic: "orders", partitions: PARTITIONS, recordsPerSecond: 100 };
  const load = new NumberedLoad(nodes.addresses, options);
  const output = await odradek(...balance, "--execute").finally(() => load.stop());
  assert.match(output, /Done\.\n$/);
  assert.is(load.failed, 0);
  assert.match(await odradek(...balance), "Nothing to do.");
  const plan = `${nodes.folder}/plan.json`;
  const logDirs = ["any", `${nodes.folderOf(2)}/a`, `${nodes.folderOf(3)}/b`];
  const partitions = [0, 1].map((partition) => ({
    topic: "orders",
    partition,
    replicas: [1, 2, 3],
    log_dirs: logDirs,
  }));
  await writeFile(plan, JSON.stringify({ partitions }));
  const throttle = ["--replica-alter-log-dirs-throttle", "5000000"];
  const moved = await odradek(
    "reassign",
    "--execute",
    "--reassignment-json-file",
    plan,
    "--wait",
    ...throttle,
  );
  assert.match(moved, "The replica-alter-dir throttle limit was set to 5000000 B/s");
  assert.is(moved.match(/replica orders-\d-\d completed successfully/g)?.length, 4, moved);
  await nodes.kill(1);
  await nodes.start(1);
  assert.equal(
    (await readdir(from)).filter((name) => /^(orders|__consumer).*-\d+$/.test(name)),
    [],
  );
  assert.not.match(nodes.outputOf(1), /starts (empty|shortened)/);
  assert.match(await odradek("replicas", "verify"), /same/);
  assert.match(await odradek(...group, "--describe"), /orders +0 +7 /);
});

test.run();
