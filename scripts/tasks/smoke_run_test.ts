// What a smoke run judges, and that it leaves no process behind.

import { readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { requiring } from "@odradek/base/testing/requirements";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { removeFolder, temporaryFolder } from "../../test/harness/folders.ts";
import { until } from "../../test/harness/wait.ts";
import { runSmoke, type SmokeResult } from "./smoke_run.ts";

const test = suite("smoke run");

async function run(source: string, timeoutMs = 240_000): Promise<SmokeResult> {
  const folder = await temporaryFolder("task");
  const module = join(folder, "task.mjs");
  await writeFile(module, source);
  const result = await runSmoke({ module, args: "" }, timeoutMs);
  await removeFolder(folder);
  const kept = /its files are in (.+)$/.exec(result.output)?.[1];
  if (kept !== undefined) await removeFolder(kept);
  return result;
}

test("a missed target is printed, and a wrong result fails", async () => {
  const miss = (method: string) =>
    run(`import { Verdicts } from "${import.meta.resolve("../../test/harness/verdicts.ts")}";
      const verdicts = new Verdicts();
      verdicts.${method}("result", false, "7");
      process.exit(verdicts.end());`);
  const [slow, wrong] = [await miss("target"), await miss("add")];
  assert.equal([slow.isPassed, wrong.isPassed], [true, false]);
  assert.match(slow.output, "not judged in a smoke run: result: 7");
  assert.match(wrong.output, "FAIL result: 7");
});

test("a task that hangs fails", async () => {
  const { isPassed, output } = await run("setInterval(() => {}, 1000);", 100);
  assert.not(isPassed);
  assert.match(output, "Killed after 0.1 s");
});

const onLinux = requiring(test, process.platform === "linux", "Linux");

onLinux("the children of a task are killed", async () => {
  const { output } = await run(`import { spawn } from "node:child_process";
    process.stdout.write(String(spawn("sleep", ["600"]).pid));
    process.exit(0);`);
  assert.match(output, /^\d+$/);
  // A zombie has an empty command line.
  await until(async () => (await readFile(`/proc/${output}/cmdline`).catch(() => "")).length === 0);
});

test.run();
