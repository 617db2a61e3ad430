// The operational commands, as an operator types them, through the life of a real cluster.
// Runs in test:full, for about 40 s.
// Runs nightly.

import { rm, writeFile } from "node:fs/promises";
import { connect, topic } from "@odradek/client";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { startCluster } from "../../harness/cluster.ts";
import { textOf } from "../../harness/commands.ts";
import { untilHealthy } from "../../harness/health.ts";
import { NumberedLoad } from "../../harness/load.ts";
import { supervise } from "../../harness/supervisor.ts";

const test = suite("cluster lifecycle");

test("maintenance, a roll, a decommission and a lost quorum keep every record", async () => {
  await using nodes = await startCluster({
    nodes: 4,
    quorum: "dynamic",
    config: ["min.insync.replicas=2"],
  });
  await untilHealthy(nodes, 4);
  using manager = supervise(nodes);
  const odradek = (line: string, ...rest: string[]) =>
    textOf(...line.split(" "), ...rest, "--bootstrap-server", nodes.addresses);
  await odradek("topics --create --topic t --partitions 4 --replication-factor 3");
  const load = new NumberedLoad(nodes.addresses, {
    topic: "t",
    partitions: 4,
    recordsPerSecond: 10,
  });
  try {
    assert.is(await odradek("health --can-stop 1"), "Node 1 can stop.\n");
    assert.match(await odradek("health --can-stop 8"), /^There is no node 8.*\nexit 1\n$/);

    assert.match(await odradek("maintenance on 2"), /^Cluster: \S+\nPlan:\n.*Add --execute/s);
    assert.match(await odradek("maintenance status"), /^2 +live +off +1$/m);
    assert.match(await odradek("maintenance on 2 --execute"), /broker 2: 0\nDone\.\n$/);
    assert.match(await odradek("maintenance status"), /^2 +live +on +0$/m);
    assert.is(await odradek("maintenance on 2 --execute"), "Nothing to do.\n");
    assert.match(await odradek("maintenance off 2 --execute"), /broker 2: 1\nDone\.\n$/);

    const failed = await odradek("rolling-restart --nodes 2 --execute --run false");
    assert.match(failed, /--nodes 2\nThe command "false" exited with status 1\nexit 1\n$/);
    const pids = [1, 2, 3, 4].map((id) => nodes.pidOf(id));
    const rolled = await odradek("rolling-restart --execute --run", manager.command("restart"));
    assert.match(
      rolled,
      /leaders: 1 on broker 1, 1 on broker 2, 1 on broker 3, 1 on broker 4\nDone/,
    );
    await manager.idle();
    for (const id of [1, 2, 3, 4]) assert.not.ok(pids.includes(nodes.pidOf(id)));

    const removed = await odradek("decommission 4 --execute --json --run", manager.command("stop"));
    const { result } = JSON.parse(removed.split("\n")[0] ?? "");
    assert.equal(
      result,
      { movedPartitions: 3, isVoteRemoved: true, isUnregistered: true },
      removed,
    );
    await manager.idle();
    assert.match(
      await odradek("decommission 3 --execute"),
      /Cannot reassign 4 partitions.*exit 1/s,
    );
  } finally {
    await load.stop();
  }
  assert.is(load.failed, 0);

  await nodes.kill(3);
  assert.match(
    await odradek("health --can-stop 1"),
    /^Node 1 cannot stop:\n.*quorum.*\n.*min\.insync/,
  );
  await nodes.kill(1);
  for (const id of [1, 3]) await rm(nodes.folderOf(id), { recursive: true });
  const file = `${nodes.folder}/2.properties`;
  const controller = nodes.controllerAddresses.split(",")[1];
  const properties = [
    "node.id=2",
    "process.roles=broker,controller",
    `listeners=PLAINTEXT://${nodes.addressOf(2)},CONTROLLER://${controller}`,
    "controller.listener.names=CONTROLLER",
    `controller.quorum.bootstrap.servers=${nodes.controllerAddresses}`,
    `log.dirs=${nodes.folderOf(2)}`,
  ];
  await writeFile(file, properties.join("\n"));
  const recover = (...flags: string[]) => textOf("quorum", "recover", "--config", file, ...flags);
  assert.match(await recover("--execute"), /lock|in use/i, "the node is running");
  await nodes.stop(2);
  assert.match(await recover(), /only voter\nNothing was changed.*Warning: Metadata changes/s);
  assert.match(await recover("--execute"), /Recovered the metadata log.*\nDone\./);
  await nodes.start(2);
  await Promise.all([1, 3].map((id) => nodes.start(id)));
  await untilHealthy(nodes, 3);
  await using cluster = connect(nodes.addresses);
  let count = 0;
  for await (const batch of cluster.read(topic("t"), { until: "end" })) count += [...batch].length;
  assert.is(count, load.takeLatencies().length);
});

test.run();
