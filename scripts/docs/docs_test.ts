// The generated pages match the source and a running node.

import { suite } from "uvu";
import * as assert from "uvu/assert";
import { chartOf } from "./benchmark_chart.ts";
import { generateDocs, read } from "./main.ts";

const test = suite("docs");

test("the generated pages are what node scripts/run.ts write-docs writes", async () => {
  for (const [path, text] of await generateDocs()) assert.fixture(read(path), text, path);
});

test("each API that is not served is listed with a reason", () => {
  const [, reasons = ""] = read("docs/reference/differences.md").split("APIs that are not served");
  const listed = reasons.split("\n#")[0]?.match(/\b[A-Z][a-z]+[A-Z]\w+/g) ?? [];
  const missing = read("docs/reference/compatibility.md").match(/(?<=^\| \d+ \| )\w+(?=.*\*no)/gm);
  assert.equal(listed.sort(), missing?.sort());
});

test("the chart rejects a cell that is not a ratio", () => {
  const page = "| workload | CPU time | end-to-end p99 |\n|---|---|---|\n| a | fast | 1 |\n";
  assert.throws(() => chartOf(page), /Invalid ratio "fast"/);
});

test.run();
