// The coordinator of a group fails while a transaction has offsets of it: the next one knows them
// too, and takes the end.
// Runs in test:full.

import { Admin, connect, unwrap } from "@odradek/client";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { NODES, startCluster } from "../harness/cluster.ts";
import { textOf } from "../harness/commands.ts";
import { OffsetCommitter, PLACE } from "./offset_committer.ts";

const test = suite("coordinator failover");

test("offsets of an open transaction outlive their group's coordinator", async () => {
  await using nodes = await startCluster();
  await using cluster = connect(nodes.addresses, { callTimeoutMs: 120_000 });
  const topic = { name: PLACE.topic, replicas: [[1, 2, 3]] };
  unwrap((await new Admin(cluster).createTopics([topic])).get(topic));
  const committer = new OffsetCommitter(cluster, "g", 2);
  await committer.begin();
  await committer.commit(5);
  const failed = await committer.groupNode();
  await nodes.kill(failed);
  assert.is(await cluster.persist(() => committer.committed()), undefined);
  assert.is.not(await committer.groupNode(), failed);
  await committer.end(true);
  assert.is(await committer.decided(), 5);
  await committer.commit(6);
  await nodes.start(failed);
  await committer.end(false);
  assert.is(await committer.decided(), 5);
  // Each replica tells of transactions, leader or not.
  for (const id of NODES) {
    const flags = ["--broker-id", `${id}`, "--bootstrap-server", nodes.addresses];
    const found = await textOf("transactions", "find-hanging", "--json", ...flags);
    assert.is(found, `{"hanging":[]}\n`);
  }
});

test.run();
