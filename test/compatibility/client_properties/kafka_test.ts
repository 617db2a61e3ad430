// The expected results of cases.ts are those of Kafka's tools.
// Runs in test:full, for about 130 s.
// Runs nightly.

import { suite } from "uvu";
import * as assert from "uvu/assert";
import { kafkaClasses } from "../../harness/java/kafka.ts";
import { tools } from "../tools/tools.ts";
import { CONSUMER_CASES, PRODUCER_CASES, PropertyBench } from "./cases.ts";

const test = suite("client properties in Kafka's tools");
let bench: PropertyBench;

test.before(async () => {
  await kafkaClasses();
  bench = await PropertyBench.start(async (tool, args, input) => {
    return (await tools.kafka(`kafka-console-${tool}`, args, input)).output;
  });
});
test.after(() => bench[Symbol.asyncDispose]());

for (const one of CONSUMER_CASES) test(one.args.join(" "), () => bench.checkConsumer(one));
for (const { args, counts } of PRODUCER_CASES) {
  test(args.join(" "), async () => assert.equal(await bench.produce(args), counts));
}

test.run();
