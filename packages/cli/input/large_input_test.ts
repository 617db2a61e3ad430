// Input beyond the limits that protect memory, with and without their override.

import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { inTemporaryDirectory } from "@odradek/log/testing/temporary";
import { YamlReader } from "@odradek/operations/apply/files/yaml_tree";
import { LARGE_INPUT_VARIABLE } from "@odradek/operations/input_limits";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { LineReader, lineReaderOptions } from "../console/line_reader.ts";
import { openReport } from "../report/content.ts";
import { hasMoreValues } from "./memory.ts";

const test = suite("large input");

test.after.each(() => {
  delete process.env[LARGE_INPUT_VARIABLE];
});

test("the variable that the error names lifts the limits on YAML and JSON values", () => {
  const doubling = Array.from({ length: 20 }, (_, i) => `- &a${i + 1} [*a${i}, *a${i}]`);
  const read = () => [...new YamlReader().documents(["- &a0 x", ...doubling].join("\n"), "a")];
  assert.throws(read, /ODRADEK_ALLOW_LARGE_INPUT=true/);
  assert.ok(hasMoreValues("[1,2,3]", 2));
  process.env[LARGE_INPUT_VARIABLE] = "true";
  assert.is(read()[0]?.list().length, 21);
  assert.not(hasMoreValues("[1,2,3]", 2));
});

test("the headers of a line are limited", () => {
  const reader = new LineReader(lineReaderOptions(new Map([["parse.headers", "true"]])));
  const line = Buffer.from(`${"a:b,".repeat(250_001)}\tvalue`);
  assert.throws(() => reader.read(line), /Line 1 exceeds the limit of 250000 headers/);
});

test("only the end of a report's long log is checked, with a warning", () =>
  inTemporaryDirectory(async (folder) => {
    await writeFile(join(folder, "manifest.json"), "{}");
    await writeFile(join(folder, "a.log"), `${"x".repeat(32 << 20)}\nlast\n`);
    const warnings: string[] = [];
    const report = await openReport(folder, (text) => warnings.push(text));
    assert.is((await report.text("a.log"))?.slice(0, 10), "last\n");
    assert.match(warnings.join(), "of a.log are checked");
  }));

test.run();
