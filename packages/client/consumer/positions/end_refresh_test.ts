// The lag keeps growing while the application takes no records.

import { suite } from "uvu";
import * as assert from "uvu/assert";
import type { Cluster } from "../../cluster.ts";
import { RetriableSerdeError } from "../../serdes/retriable_serde_error.ts";
import { text } from "../../serdes/serde.ts";
import { topic } from "../../serdes/topic.ts";
import { INPUT, ProcessingBench } from "../../testing/processing_bench.ts";

const test = suite("consumer/positions/end_refresh");

const never = () => new Promise(() => undefined);
const decode = () => {
  throw new RetriableSerdeError("the registry is unreachable");
};
const BLOCKED: Record<string, (kafka: Cluster) => unknown> = {
  run: (kafka) => kafka.consumer("g").run(INPUT, never),
  processor: (kafka) => kafka.processor("g").run(INPUT, never),
  batches: (kafka) => kafka.consumer("g").batches(INPUT).next(),
  table: (kafka) => kafka.table(topic(INPUT.name, { value: { ...text, decode } })),
};

for (const [api, start] of Object.entries(BLOCKED)) {
  test(`the lag of a blocked ${api} follows the topic`, async () => {
    const bench = new ProcessingBench();
    const kafka = bench.connect();
    const metric = `odradek_client_${api === "table" ? "table_" : ""}lag_records`;
    const lag = () => kafka.metrics().find(({ name }) => name === metric)?.values[0]?.value ?? 0;
    void start(kafka);
    for (let i = 0; i < 3; i++) {
      await bench.write([{ key: "k", value: "v" }]);
      await bench.pass(11_000);
    }
    const before = lag();
    await bench.write(Array(100).fill("v"));
    await bench.pass(11_000);
    assert.is(lag() - before, 100);
  });
}

test.run();
