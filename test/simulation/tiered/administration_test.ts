// Plans and topic deletion on three tiered brokers with a dedicated controller.

import { unwrap } from "@odradek/client";
import { EMPTY_IMAGE } from "@odradek/metadata";
import { sweepLedger } from "@odradek/metadata/tiering/sweep_ledger";
import { planDecommission } from "@odradek/operations/decommission/plan";
import { readSnapshot } from "@odradek/operations/snapshot/read";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { BATCH_BYTES, TieredCluster, TOPIC } from "./tiered_cluster.ts";

const test = suite("administration of tiered topics");

test("a plan counts the bytes that the new replica then copies", async () => {
  const configs = { "local.retention.bytes": `${10 * BATCH_BYTES}` };
  const cluster = await TieredCluster.start({ brokers: 3, configs });
  await cluster.reassign([1, 2]);
  await cluster.produce(22);
  await cluster.pass(2000);
  const snapshot = await cluster.run(readSnapshot(cluster.connect("operator")));
  assert.is(snapshot.partitions[0]?.sizeBytes, 12 * BATCH_BYTES);
  assert.is(planDecommission(snapshot, { id: 2 }).bytesToCopy, 2 * BATCH_BYTES);
  await cluster.reassign([1, 3]);
  await cluster.until("3 is in sync", () => cluster.replica(3, TOPIC)?.isInSync === true);
  assert.is(cluster.on(3).log.localStartOffset, 20);
});

test("a deletion outlasts an outage of the store and the loss of the sweeper", async () => {
  const settings = {
    "authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
    "super.users": "User:ANONYMOUS",
  };
  const cluster = await TieredCluster.start({ brokers: 3, settings });
  const entries = () =>
    sweepLedger(cluster.machine(2).program?.controller.image ?? EMPTY_IMAGE).size;
  await cluster.produce(12);
  await cluster.tiered();
  cluster.bucket.faults = { isDown: true };
  (await cluster.run(cluster.admin.deleteTopics([TOPIC]))).forEach(unwrap);
  await cluster.until("a sweep fails", () => cluster.logged(/Cannot delete the remote/).length > 0);
  await cluster.stop(1);
  assert.equal([cluster.storedSegments, entries()], [2, 1]);
  cluster.bucket.faults = {};
  await cluster.until("the bucket is empty", () => cluster.bucket.objects.size === 0);
  await cluster.start(1);
  await cluster.until("the ledger is empty", () => entries() === 0);
  assert.is(cluster.bucket.objects.size, 0);
  assert.equal(cluster.logged(/has no effect/), []);
});

test.run();
