// Commands treat client properties as Kafka's tools do, or reject them by name.
// Runs in test:full.

import { readFileSync } from "node:fs";
import { CLIENT_PROPERTIES } from "@odradek/cli/client_properties/table";
import { run } from "@odradek/cli/program";
import { MemoryTerminal } from "@odradek/cli/testing/memory_terminal";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { CONSUMER_CASES, PRODUCER_CASES, PropertyBench } from "./cases.ts";

const test = suite("client properties in commands");
let bench: PropertyBench;

test.before(async () => {
  bench = await PropertyBench.start(async (tool, args, input) => {
    const terminal = new MemoryTerminal(input);
    await run([tool === "producer" ? "produce" : "consume", ...args], terminal);
    return terminal.output;
  });
});
test.after(() => bench[Symbol.asyncDispose]());

for (const one of CONSUMER_CASES) test(one.args.join(" "), () => bench.checkConsumer(one));
for (const { args, counts } of PRODUCER_CASES) {
  test(args.join(" "), async () => assert.equal(await bench.produce(args), counts));
}

test("partitioner.ignore.keys spreads the records of one key", async () => {
  assert.equal(await bench.produce(["partitioner.ignore.keys=true", "batch.size=204"]), [2, 2, 2]);
});

test("a property that a command cannot honour is rejected by name", async () => {
  const workload = "perf workload";
  const perfConsume = "perf consume --topic payments --num-records 1";
  for (const [command, properties, message] of [
    ["consume --topic payments", "isolation_level=read_committed", "did you mean isolation.level"],
    ["consume --include p.*", "exclude.internal.topics=false", "exclude.internal.topics"],
    ["consume --topic payments --group g", "group.remote.assignor=range", "protocol=classic"],
    [
      "consume --topic payments --group g",
      "partition.assignment.strategy=a.RangeAssignor",
      "strat",
    ],
    [perfConsume, "group.protocol=consumer session.timeout.ms=9000", "session.timeout.ms"],
    [`${perfConsume} --from-latest`, "auto.offset.reset=earliest", "conflict"],
    ["share-consume --topic payments", "enable.auto.commit=false", "enable.auto.commit"],
    ["produce --topic payments --value x", "acks=1 retries=0", "retries=0"],
    ["produce --topic payments --value x", "transaction.two.phase.commit.enable=true", "two.phase"],
    [workload, "isolation.level=read_committed", "determines isolation.level"],
    ["topics --list", "request.timeout.ms=1s", "request.timeout.ms must be a number"],
  ] as const) {
    const terminal = new MemoryTerminal();
    const flags = properties.split(" ").map((one) => `--command-property=${one}`);
    const args = [...command.split(" "), ...flags, `--bootstrap-server=${bench.broker.address}`];
    assert.is(await run(args, terminal), 1, command);
    assert.match(terminal.remarks.join("\n"), message);
  }
});

test("the table has every property of Kafka's producer and consumer", () => {
  const file = new URL("../../fixtures/kafka/clients/properties.tsv", import.meta.url);
  const rows = readFileSync(file, "utf8").trimEnd().split("\n");
  const missing = rows.filter((row) => {
    const [kind, name = ""] = row.split("\t") as ["producer" | "consumer", string];
    const isSecurity = /^(ssl|sasl|security)\./.test(name);
    return (
      !isSecurity && !(name in CLIENT_PROPERTIES.connection || name in CLIENT_PROPERTIES[kind])
    );
  });
  assert.equal(missing, []);
});

test.run();
