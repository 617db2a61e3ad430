// Offsets that are committed in a transaction, on a real node: they wait for its end, also when the
// node is killed meanwhile.
// Runs in test:full.

import { Admin, type Cluster, connect, unwrap } from "@odradek/client";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { startCluster, type TestCluster } from "../harness/cluster.ts";
import { OffsetCommitter, PLACE } from "./offset_committer.ts";

const DEADLINE_MS = 180_000;

interface House {
  node: TestCluster;
  cluster: Cluster;
}

for (const reactors of [1, 3]) {
  const test = suite<House>(`transactional offsets with ${reactors} reactors`);

  test.before(async (house) => {
    const config = [
      `odradek.reactors=${reactors}`,
      "offsets.topic.num.partitions=9",
      "transaction.state.log.num.partitions=9",
    ];
    house.node = await startCluster({ nodes: 1, config });
    house.cluster = connect(house.node.addresses, { callTimeoutMs: DEADLINE_MS });
    const topic = { name: PLACE.topic, partitions: 1 };
    unwrap((await new Admin(house.cluster).createTopics([topic])).get(topic));
  });

  test.after(async ({ cluster, node }) => {
    cluster.close();
    await node[Symbol.asyncDispose]();
  });

  for (const protocol of [1, 2] as const) {
    test(`protocol ${protocol}: offsets count when they are committed`, async (house) => {
      const committing = new OffsetCommitter(house.cluster, `plain-${protocol}`, protocol);
      await committing.begin();
      for (const [offset, isCommit, expected] of [
        [5, true, 5],
        [6, false, 5],
        [7, true, 7],
      ] as const) {
        await committing.commit(offset);
        assert.is(await committing.committed(), undefined);
        await committing.end(isCommit);
        assert.is(await committing.decided(), expected);
      }
    });

    test(`protocol ${protocol}: they outlive kill -9 while it is open`, async (house) => {
      const committing = new OffsetCommitter(house.cluster, `killed-${protocol}`, protocol);
      await committing.begin();
      await committing.commit(5);
      await house.node.kill(1);
      await house.node.start(1);
      const told = await house.cluster.persist(() => committing.committed());
      assert.is(told, undefined);
      await committing.end(true);
      assert.is(await committing.decided(), 5);
    });
  }

  test("a group that is deleted takes open offsets along", async ({ cluster }) => {
    const committing = new OffsetCommitter(cluster, "gone", 2);
    await committing.begin();
    await committing.commit(5);
    const admin = new Admin(cluster);
    unwrap((await admin.deleteGroups(["gone"])).get("gone"));
    assert.is(await committing.committed(), -1);
    await committing.end(true);
    await committing.commit(6);
    await committing.end(false);
    assert.is(await committing.decided(), -1);
    assert.equal(await admin.listGroupOffsets("gone"), []);
  });

  test.run();
}
