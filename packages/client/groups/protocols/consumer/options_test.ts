// The options that select the group protocol, and brokers that lack it. Tests with a real
// coordinator are in test/simulation/client/consumer_protocol/.

import { suite } from "uvu";
import * as assert from "uvu/assert";
import { ConsumerBench, letters } from "../../../testing/consumer_bench.ts";

const test = suite("groups/protocols/consumer/options");

test("options of the other protocol are rejected with their replacement", () => {
  const { cluster } = new ConsumerBench();
  const groupProtocol = "consumer";
  for (const [options, message] of [
    [{ groupProtocol, assignors: ["range"] }, /assignors does not apply .* use serverAssignor/],
    [{ groupProtocol, sessionTimeoutMs: 10_000 }, /consumer\.session\.timeout\.ms/],
    [{ groupProtocol, heartbeatMs: 1000 }, /consumer\.heartbeat\.interval\.ms/],
    [{ groupProtocol, serverAssignor: "" }, /Invalid serverAssignor ""/],
    [{ serverAssignor: "range" }, /serverAssignor needs the consumer protocol/],
    [{ groupProtocol: "streams" as never }, /expected one of "classic", "consumer"/],
  ] as const) {
    assert.throws(() => cluster.consumer("g", options), message);
    assert.throws(() => cluster.processor("g", options), message);
  }
});

test("a broker without ConsumerGroupHeartbeat ends the run with the remedy", async () => {
  const b = new ConsumerBench();
  const consumer = b.cluster.consumer("g", { groupProtocol: "consumer" });
  b.watch(consumer.run(letters, () => undefined));
  await b.pass(1000);
  assert.match(b.failures[0]?.message ?? "", /does not support ConsumerGroupHeartbeat.*Kafka 4\.0/);
  assert.is(consumer.health, "ended");
  await b.time(consumer.close());
});

test.run();
