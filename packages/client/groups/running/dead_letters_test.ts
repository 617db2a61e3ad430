// Dead letters that cannot be written, and the warnings and counters of failed records.

import { readRecords } from "@odradek/protocol/records/record";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { headerText } from "../../consumer/records/headers.ts";
import { RecordError } from "../../record_error.ts";
import { topic } from "../../serdes/topic.ts";
import { ConsumerBench, letters } from "../../testing/consumer_bench.ts";
import type { GroupConsumer } from "../group_consumer.ts";
import { DEAD_LETTER_HEADERS } from "./dead_letters.ts";
import type { RunOptions } from "./run_options.ts";

const test = suite("groups/running/dead_letters");

class NoCustomer extends Error {}

/** A member whose handler fails on "x". */
class Bench extends ConsumerBench {
  readonly member: GroupConsumer = this.consumer();
  handled = "";

  constructor() {
    super(2);
    this.fake.addTopic("dead", 1);
  }

  run(options?: RunOptions): void {
    const handle = ({ value }: { value: string | null }): void => {
      if (value === "x") throw new NoCustomer("no customer", { cause: new RangeError("id 7") });
      this.handled += value;
    };
    const all = { deadLetters: topic("dead"), retry: { maxAttempts: 1 }, ...options };
    this.watch(this.member.run(letters, handle, all));
  }

  header(name: string): string | undefined {
    const [record] = this.fake.log("dead").batches.flatMap((batch) => [...readRecords(batch)]);
    return record && headerText(record, name);
  }
}

test("a dead letter that the broker rejects permanently fails the run", async () => {
  const b = new Bench();
  b.write("axb");
  b.fake.plan("Produce", "INVALID_RECORD", 1000);
  b.run();
  await b.pass(3000);
  assert.instance(b.failures[0], RecordError);
  assert.match(String(b.failures[0]), /Cannot write a dead letter for t-0 at offset 1/);
  await b.time(b.member.close());
  assert.is(b.committed(), 1);
});

test("a dead letter is retried until its deadline, while other partitions proceed", async () => {
  const b = new Bench();
  b.write("xa");
  b.fake.plan("Produce", "NOT_ENOUGH_REPLICAS", 100_000);
  b.run({ deadLetterTimeoutMs: 30_000 });
  await b.pass(2000);
  b.write("bc", 1);
  await b.pass(23_000);
  assert.equal([b.handled, b.committed(1), b.member.health], ["bc", 2, "stuck"]);
  assert.match(b.messages("ODRADEK_STUCK").join(), /Retrying the dead letter for t-0 at offset 0/);
  await b.pass(12_000);
  assert.match(
    String(b.failures[0]),
    /within deadLetterTimeoutMs \(30000 ms\) for t-0 at offset 0/,
  );
});

test("close does not wait for a dead letter that cannot be written", async () => {
  for (const [api, error] of [
    ["Produce", "NOT_ENOUGH_REPLICAS"],
    ["InitProducerId", "COORDINATOR_LOAD_IN_PROGRESS"],
  ] as const) {
    const b = new Bench();
    b.write("ax");
    b.fake.plan(api, error, 100_000);
    b.run();
    await b.pass(500);
    const tookMs = await b.time(b.member.close());
    assert.ok(tookMs < 7000, `${api}: ${tookMs} ms`);
    assert.equal([b.committed(), b.group.members.size, b.failures], [1, 0, []], api);
  }
});

test("a commit does not undo a dead letter whose outcome is unknown", async () => {
  const b = new Bench();
  b.write("ax");
  b.fake.plan("EndTxn", "lose", 100_000);
  b.run({ deadLetterTimeoutMs: 600_000 });
  await b.pass(500);
  assert.is(b.committed(), 2);
  // No new producer can find out whether the transaction was committed.
  b.fake.plan("InitProducerId", "COORDINATOR_LOAD_IN_PROGRESS", 100_000);
  await b.pass(200_000);
  b.fake.unplan();
  await b.pass(20_000);
  assert.equal([b.fake.log("dead").values(), b.committed(), b.failures], [["x"], 2, []]);
});

test("dead letters are written without a transaction if there is no coordinator", async () => {
  const b = new Bench();
  b.write("a");
  b.run();
  await b.pass(3000);
  // The group's coordinator is known by now.
  b.fake.plan("FindCoordinator", "COORDINATOR_NOT_AVAILABLE", 100_000);
  b.write("xbx");
  await b.pass(15_000);
  assert.equal([b.handled, b.fake.log("dead").values(), b.committed()], ["ab", ["x", "x"], 4]);
  assert.match(b.messages("ODRADEK_REFUSED").join(), /dead letters without a transaction/);
});

test("retries and dead letters have warnings and counters", async () => {
  const b = new Bench();
  b.write("xa");
  b.run({ retry: { maxAttempts: 3 } });
  await b.pass(3000);
  assert.equal(
    b.warnings.map(({ message }) => message),
    [
      'Group "g": Retrying t-0 at offset 0 after attempt 1: no customer',
      'Group "g": Retrying t-0 at offset 0 after attempt 2: no customer',
      'Group "g": Wrote t-0 at offset 0 to the dead letter topic "dead": no customer',
    ],
  );
  assert.equal([b.counted("retried_records"), b.counted("dead_letters")], [2, 1]);
  assert.is(b.header(DEAD_LETTER_HEADERS.errorClass), "NoCustomer");
  const stack = b.header(DEAD_LETTER_HEADERS.stack) ?? "";
  assert.match(stack, /no customer\n +at .*\nCaused by: RangeError: id 7\n/s);
});

test("a flood of dead letters is counted exactly, and its warnings are limited", async () => {
  const b = new Bench();
  b.write("x".repeat(25));
  b.run();
  await b.pass(12_000);
  b.write("x");
  await b.pass(2000);
  const messages = b.messages("ODRADEK_DEAD_LETTER");
  assert.equal([messages.length, b.counted("dead_letters")], [11, 26]);
  assert.match(messages.at(-1) ?? "", /\(15 similar warnings were omitted\)$/);
});

test("a dead letter that is too large loses its stack trace, and then fails the run", async () => {
  for (const [rejections, values] of [
    [1, ["x"]],
    [2, []],
  ] as const) {
    const b = new Bench();
    b.write("x");
    b.fake.plan("Produce", "MESSAGE_TOO_LARGE", rejections);
    b.run();
    await b.pass(3000);
    assert.equal(b.fake.log("dead").values(), values);
    assert.equal(
      [b.header(DEAD_LETTER_HEADERS.stack), b.committed() ?? 0],
      [undefined, values.length],
    );
    assert.match(`${b.failures}`, rejections === 1 ? /^$/ : /Raise max.message.bytes of the dead/);
  }
});

test("a record is dead-lettered after the attempts and backoff of retry", async () => {
  const b = new Bench();
  b.write("x");
  b.run({ retry: { maxAttempts: 2, initialMs: 5000, maxMs: 5000, shouldRetry: () => true } });
  await b.pass(3000);
  assert.is(b.counted("dead_letters"), 0);
  await b.pass(5000);
  assert.is(b.header(DEAD_LETTER_HEADERS.deliveryCount), "2");
});

test.run();
