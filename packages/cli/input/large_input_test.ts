// Input beyond the limits that protect memory, with and without their override.

import { readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { reason } from "@odradek/base";
import { inTemporaryDirectory } from "@odradek/log/testing/temporary";
import { YamlReader } from "@odradek/operations/apply/files/yaml_tree";
import { firstOf } from "@odradek/operations/diagnosis/facts/changes";
import { readFacts } from "@odradek/operations/diagnosis/facts/facts";
import { LARGE_INPUT_VARIABLE } from "@odradek/operations/input_limits";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { LineReader, lineReaderOptions } from "../console/line_reader.ts";
import { newFile, ReportArchive } from "../report/archive.ts";
import { openReport } from "../report/content.ts";
import { showReport } from "../report/show.ts";
import { MemoryTerminal } from "../testing/memory_terminal.ts";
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

const LIMITS = { textBytes: 100_000, keptBytes: 10_000, reservedBytes: 1000 };
const MANIFEST = JSON.stringify({ createdMs: 3_600_000, tookMs: 1, files: [] });

function withReport(files: Record<string, string>, use: (path: string) => Promise<void>) {
  return inTemporaryDirectory(async (folder) => {
    const path = join(folder, "report.zip");
    const archive = new ReportArchive(newFile(path));
    for (const [name, text] of Object.entries({ "manifest.json": MANIFEST, ...files })) {
      await archive.add(name, text);
    }
    await archive.close();
    await use(path);
  });
}

async function show(path: string): Promise<string> {
  const terminal = new MemoryTerminal();
  return await showReport(path, {}, terminal).then(() => terminal.output, reason);
}

test("only the lines that are kept count against the budget", () => {
  const files = {
    "topics/partitions.jsonl": '{"topic":"t"}\n'.repeat(20_000),
    "topics/reassignments.json": `[1${" ".repeat(300_000)}]`,
    "groups/groups-1.jsonl": `"${"x".repeat(200_000)}"\n{"groupId":"ü"}`,
    "metrics/1/second.txt": `${"other 1\n".repeat(20_000)}kafka_server_fetch_throttle_time{} 7`,
  };
  return withReport(files, async (path) => {
    const report = await openReport(path, LIMITS);
    const { partitions, moving, groups, samples } = await readFacts(report);
    assert.ok(partitions.length > 100 && partitions.length < 200);
    assert.equal([moving, groups, samples[0]?.value], [[], [{ groupId: "ü" }], 7]);
    assert.equal([...report.incomplete.keys()], Object.keys(files).slice(0, 3));
  });
});

test("only the end of a long log is checked", () =>
  withReport({ "a.log": `${"x".repeat(200_000)}\nlast\n` }, async (path) => {
    const report = await openReport(path, LIMITS);
    assert.is(await report.text("a.log"), "last\n");
    assert.match(report.incomplete.get("a.log") ?? "", "only the last");
  }));

test("an unread list of transactions is reported, and no transaction counts as hanging", () => {
  const files = {
    "topics/offsets-1.jsonl": '{"transactions":[{"producerId":1,"lastTimestamp":0}]}',
    "groups/transactions-1.jsonl": ",".repeat(5 << 20),
  };
  return withReport(files, async (path) => {
    assert.match(await show(path), /in the collected data.*transactions-1.jsonl: too large/s);
  });
});

test("a damaged report is an error message", () =>
  withReport({ "manifest.json": "{" }, async (path) => {
    assert.match(await show(path), "a file has unexpected content");
    await writeFile(path, (await readFile(path)).fill(0, 0, 4));
    assert.match(await show(path), "Cannot read manifest.json");
  }));

test("a finding can have more partitions than a call can have arguments", () => {
  assert.is(firstOf(new Array<string>(200_000).fill("p"), new Map([["p", 5]])), 5);
});

test.run();
