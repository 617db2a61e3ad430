// A static member that is fenced: with and without another process that has its instance id.

import { suite } from "uvu";
import * as assert from "uvu/assert";
import type { BrokerRefused } from "../../refused.ts";
import { ConsumerBench, letters } from "../../testing/consumer_bench.ts";

const test = suite("groups/protocols/static_members");

function startMember(b: ConsumerBench): void {
  b.watch(b.consumer({ instanceId: "a" }).run(letters, () => undefined));
}

const errorsOf = (b: ConsumerBench) => b.failures.map((error) => (error as BrokerRefused).error);

test("a member that is fenced before its first assignment joins again, and warns", async () => {
  const b = new ConsumerBench();
  b.write("ab");
  b.fake.plan("SyncGroup", "FENCED_INSTANCE_ID");
  startMember(b);
  await b.pass(8000);
  assert.equal([errorsOf(b), b.committed()], [[], 2]);
  assert.match(b.messages("ODRADEK_FENCED").join(), "FENCED_INSTANCE_ID");
});

test("a member joins again if a new coordinator has loaded its previous id", async () => {
  const b = new ConsumerBench();
  b.write("ab");
  b.fake.plan("SyncGroup", "NOT_COORDINATOR");
  startMember(b);
  while (b.group.members.size === 0) await b.pass(1);
  b.fake.plan("JoinGroup", "FENCED_INSTANCE_ID");
  await b.pass(8000);
  assert.equal([errorsOf(b), b.committed()], [[], 2]);
});

test("a member that is fenced again and again fails", async () => {
  const b = new ConsumerBench();
  b.fake.plan("SyncGroup", "FENCED_INSTANCE_ID", 4);
  startMember(b);
  await b.pass(8000);
  assert.equal(errorsOf(b), ["FENCED_INSTANCE_ID"]);
});

test("a member that has had an assignment does not take its instance id back", async () => {
  const b = new ConsumerBench();
  startMember(b);
  await b.pass(2000);
  b.fake.plan("Heartbeat", "REBALANCE_IN_PROGRESS");
  b.fake.plan("JoinGroup", "FENCED_INSTANCE_ID");
  await b.pass(8000);
  assert.equal(errorsOf(b), ["FENCED_INSTANCE_ID"]);
});

test.run();
