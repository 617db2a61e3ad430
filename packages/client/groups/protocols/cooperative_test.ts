// Members that keep working during a rebalance, and groups that mix them with eager members.

import { suite } from "uvu";
import * as assert from "uvu/assert";
import { BrokerRefused } from "../../refused.ts";
import { ConsumerBench, letters } from "../../testing/consumer_bench.ts";
import type { AssignorName } from "../assignors.ts";
import { encodeAssignment } from "../consumer_protocol.ts";
import type { GroupConsumer } from "../group_consumer.ts";
import { READING } from "../group_reading.ts";
import { notOurs } from "../commits.ts";

const test = suite("groups/protocols/cooperative");

const COOPERATIVE = { assignors: ["cooperative-sticky"] } as const;

/** Starts a rebalance that lasts 30 s, because it waits for a member that has crashed. */
async function stallRebalance(b: ConsumerBench): Promise<void> {
  b.group.rebalanceMs = 30_000;
  const protocols = [...b.group.members.values()][0]?.protocols ?? [];
  b.group.members.set("crashed", { id: "crashed", instanceId: null, protocols, joined: undefined });
  b.watch(b.consumer(COOPERATIVE).run(letters, () => undefined));
  await b.pass(1500);
  assert.is(b.group.state, "Joining");
}

test("a member fetches, processes and commits while its join waits", async () => {
  const b = new ConsumerBench();
  b.watch(b.consumer(COOPERATIVE).run(letters, () => undefined));
  await b.pass(2000);
  await stallRebalance(b);
  for (const values of ["ab", "cd"]) {
    b.write(values);
    await b.pass(2000);
  }
  assert.equal([b.committed(), b.group.state], [4, "Joining"]);
});

test("autoCommitMs 0 does not block the event loop during a join", async () => {
  const b = new ConsumerBench();
  b.write("ab");
  b.watch(b.consumer({ autoCommitMs: 0 }).run(letters, () => undefined));
  await b.pass(500);
  assert.is(b.committed(), 2);
});

test("a static member that restarts completes an interrupted rebalance", async () => {
  for (const [stored, generation] of [
    [[0], 2],
    [[0, 1], 1],
  ] as const) {
    const b = new ConsumerBench(2);
    b.watch(b.consumer({ instanceId: "a" }).run(letters, () => undefined));
    await b.pass(200);
    // The assignment that the coordinator has kept for the previous instance.
    const partitions = stored.map((partition) => ({ topic: "t", partition }));
    b.group.assign("a-1", encodeAssignment(partitions));
    await b.pass(5000);
    assert.equal([b.group.generation, b.failures], [generation, []]);
  }
});

test("close commits and leaves while the join waits", async () => {
  const b = new ConsumerBench();
  b.write("x".repeat(100));
  const consumer = b.consumer({ ...COOPERATIVE, autoCommitMs: 60_000 });
  let count = 0;
  b.watch(consumer.run(letters, () => b.sleep(100).then(() => count++)));
  await b.pass(2000);
  await stallRebalance(b);
  const tookMs = await b.time(consumer.close());
  assert.ok(tookMs < 500, `${tookMs} ms`);
  assert.equal([b.committed(), b.group.members.has("member-1")], [count, false]);
  // The coordinator rejects the pending join of a member that has left.
  assert.equal(b.messages("ODRADEK_PARTITIONS_LOST"), []);
});

test("commits that cross a join are retried, and do not drop the member", async () => {
  const b = new ConsumerBench();
  b.fake.addTopic("dead", 1);
  b.write("ax");
  const handle = async ({ value }: { value: string | null }) => {
    await b.sleep(3000);
    if (value === "x") throw new Error("invalid");
  };
  const options = { deadLetters: "dead", retry: { maxAttempts: 1 } };
  b.watch(b.consumer(COOPERATIVE).run(letters, handle, options));
  await b.pass(1000);
  await stallRebalance(b);
  b.fake.plan("OffsetCommit", "ILLEGAL_GENERATION");
  b.fake.plan("TxnOffsetCommit", "ILLEGAL_GENERATION");
  await b.pass(10_000);
  assert.is(b.committed(), 2);
  await b.pass(30_000);
  assert.equal(b.rebalances, ["assigned 0"]);
});

test("a transaction's error from an earlier generation does not drop the member", async () => {
  const b = new ConsumerBench();
  const consumer = b.consumer(COOPERATIVE);
  b.watch(consumer.run(letters, () => undefined));
  await b.pass(2000);
  consumer[READING].committer();
  b.watch(b.consumer(COOPERATIVE).run(letters, () => undefined));
  await b.pass(3000);
  consumer[READING].refused(new BrokerRefused("ILLEGAL_GENERATION"));
  await b.pass(3000);
  assert.equal(b.rebalances, ["assigned 0"]);
});

test("the client's own rejection of a commit does not erase the member id", async () => {
  const b = new ConsumerBench();
  const consumer = b.consumer(COOPERATIVE);
  b.watch(consumer.run(letters, () => undefined));
  await b.pass(2000);
  consumer[READING].committer();
  consumer[READING].refused(notOurs("g"));
  await b.pass(5000);
  assert.equal([[...b.group.members.keys()], b.rebalances], [["member-1"], ["assigned 0"]]);
});

test("a member that is dropped while its join waits stops processing", async () => {
  const b = new ConsumerBench();
  b.write("x".repeat(300));
  let count = 0;
  b.watch(b.consumer(COOPERATIVE).run(letters, () => ++count && b.sleep(100)));
  await b.pass(2000);
  await stallRebalance(b);
  b.group.members.delete("member-1");
  await b.pass(1000);
  const before = count;
  await b.pass(5000);
  assert.is(count, before);
});

test("every close waits for the commit and for leaving", async () => {
  const b = new ConsumerBench();
  b.write("ab");
  const consumer = b.consumer({ autoCommitMs: 60_000 });
  b.watch(consumer.run(letters, () => b.sleep(1000)));
  await b.pass(1500);
  const first = consumer.close();
  const second = consumer.close();
  await b.time(second);
  assert.equal([b.committed(), b.group.members.size], [2, 0]);
  assert.ok(first === second);
});

test("close keeps its deadline if the coordinator does not respond", async () => {
  const b = new ConsumerBench();
  b.write("x".repeat(100));
  const consumer = b.consumer();
  b.watch(consumer.run(letters, () => b.sleep(100)));
  await b.pass(2000);
  b.fake.frozen.add(1);
  await b.pass(2000);
  const tookMs = await b.time(consumer.close());
  assert.ok(tookMs <= 15_000, `${tookMs} ms`);
});

test("by default, a slow handler does not halt the other partitions in a rebalance", async () => {
  const b = new ConsumerBench(4);
  b.group.rebalanceMs = 60_000;
  b.write("s", 3);
  const handledMs: number[] = [];
  const handle = ({ value }: { value: string | null }) =>
    value === "s" ? b.sleep(20_000) : handledMs.push(b.nowMs);
  b.watch(b.consumer().run(letters, handle, { concurrency: 2 }));
  await b.pass(2000);
  b.watch(b.consumer().run(letters, handle));
  for (let i = 0; i < 10; i++) {
    b.write("x", 0);
    await b.pass(1000);
  }
  assert.equal([handledMs.length, b.group.protocol], [10, "cooperative-sticky"]);
});

/** Members that report a partition with two concurrent handlers, and a repeated record. */
class MixedGroup extends ConsumerBench {
  readonly problems: string[] = [];
  readonly handled = new Set<string>();
  readonly #busy = new Set<number>();

  constructor() {
    super(6);
    this.group.rebalanceMs = 60_000;
    for (let partition = 0; partition < 6; partition++) this.write("x".repeat(150), partition);
  }

  async start(assignors?: readonly AssignorName[]): Promise<GroupConsumer> {
    const consumer = this.consumer(assignors === undefined ? {} : { assignors });
    const handle = async ({ partition, offset }: { partition: number; offset: number }) => {
      if (this.#busy.has(partition)) this.problems.push(`two handlers on ${partition}`);
      if (this.handled.has(`${partition} ${offset}`)) this.problems.push(`${offset} repeated`);
      this.handled.add(`${partition} ${offset}`);
      this.#busy.add(partition);
      await this.sleep(400);
      this.#busy.delete(partition);
    };
    this.watch(consumer.run(letters, handle, { concurrency: 6 }));
    await this.pass(4000);
    return consumer;
  }

  async finish(): Promise<void> {
    await this.pass(60_000);
    assert.equal([this.problems, this.failures, this.handled.size], [[], [], 900]);
  }
}

const RELEASED: readonly AssignorName[] = ["range", "cooperative-sticky"];

test("a rolling upgrade from the released default, and its rollback, repeat nothing", async () => {
  const b = new MixedGroup();
  const members = [await b.start(RELEASED), await b.start(RELEASED), await b.start(RELEASED)];
  for (const assignors of [undefined, RELEASED]) {
    for (let i = 0; i < 3; i++) {
      await b.time((members.shift() as GroupConsumer).close());
      members.push(await b.start(assignors));
    }
    assert.is(b.group.protocol, assignors === undefined ? "cooperative-sticky" : "range");
  }
  await b.finish();
});

test("a default member falls back to range for a member that supports nothing else", async () => {
  const b = new MixedGroup();
  await b.start();
  await b.start(["range"]);
  assert.is(b.group.protocol, "range");
  await b.start();
  await b.finish();
});

test.run();
