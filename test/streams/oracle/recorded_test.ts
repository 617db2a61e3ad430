// A sample of Kafka Streams' results. test/streams/README.md says how to record it.

import { readFileSync } from "node:fs";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { type OracleCase, type StepResults, VARIANTS } from "./cases.ts";
import { explain } from "./compare.ts";

const test = suite("streams/oracle");

const RECORDED: [OracleCase, StepResults, StepResults?][] = readFileSync(
  new URL("recorded.jsonl", import.meta.url),
  "utf8",
)
  .trim()
  .split("\n")
  .map((line) => JSON.parse(line));

for (const variant of VARIANTS) {
  test(`${variant} gives the results of Kafka Streams`, async () => {
    const cases = RECORDED.filter(([{ operator, mode }]) => `${operator} ${mode}` === variant);
    assert.ok(cases.length >= 10);
    for (const [one, kafka, ticked] of cases) {
      assert.is.not(await explain(one, kafka, ticked), "DIFFERENT", JSON.stringify(one));
    }
  });
}

test.run();
