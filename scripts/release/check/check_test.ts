// The release check, on a repository whose tasks are stubs.
// Runs in test:full.

import { mkdir, readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { removeFolder, temporaryFolder } from "../../../test/harness/folders.ts";
import { runCommand } from "../../../test/harness/run_command.ts";
import { type CheckOptions, runCheck } from "./check.ts";
import { Clone } from "./clone.ts";

const test = suite("release check");

const TASKS = `
  const { existsSync, readFileSync, writeFileSync } = require("node:fs");
  const task = process.argv[2];
  if (task === "fails") process.exit(3);
  if (task === "hangs") setInterval(() => {}, 1000);
  if (task === "writes") for (const name of ["state", "new"]) writeFileSync(name, "changed");
  if (task === "reads") console.log(readFileSync("state", "utf8"), existsSync("new"));`;

async function check(tasks: string[], options: Partial<CheckOptions> = {}) {
  await using cleanup = new AsyncDisposableStack();
  const cwd = cleanup.adopt(await temporaryFolder("repository"), removeFolder);
  await mkdir(join(cwd, "scripts"));
  await writeFile(join(cwd, "scripts/run.ts"), TASKS);
  await writeFile(join(cwd, "state"), "committed");
  const identity = "-c user.name=test -c user.email=test@example.org -c commit.gpgsign=false";
  await runCommand("sh", ["-c", `git init -q && git add . && git ${identity} commit -qm a`], {
    cwd,
  });
  await writeFile(join(cwd, "state"), "uncommitted");
  const { signal } = new AbortController();
  const clone = cleanup.use(await Clone.create(cwd, "HEAD", signal));
  const lines: string[] = [];
  const print = (line: string) => void lines.push(line);
  const runs = tasks.map((name) => ({ name, args: [name] }));
  const limits = { timeoutMs: 240_000, stepTimeoutMs: 240_000 };
  const isPassed = await runCheck(runs, {
    ...limits,
    clone,
    logFolder: cwd,
    signal,
    print,
    ...options,
  });
  const logs = await Promise.all(
    tasks.map((name) => readFile(join(cwd, `${name}.log`), "utf8").catch(() => "")),
  );
  for (const [, kept] of logs.join("").matchAll(/its files are in (.+)/g))
    await removeFolder(`${kept}`);
  return { isPassed, output: lines.join("\n"), logs };
}

test("each step sees only the commit, and a failure is listed after the other steps", async () => {
  const { isPassed, output, logs } = await check(["writes", "fails", "reads"]);
  assert.is(logs[2], "committed false\n");
  assert.not(isPassed);
  assert.match(
    output,
    /ok {3}reads.*\nfailed: fails: Exited with 3\n {2}node scripts\/run.ts fails\n/,
  );
  assert.match(output, /2 passed, 1 failed$/);
});

test("a hang fails at the time limit, and so does each step that could not start", async () => {
  const { isPassed, output } = await check(["hangs", "reads"], { timeoutMs: 100 });
  assert.not(isPassed);
  assert.match(output, /failed: hangs: Killed after.*failed: reads: not run.*0 passed, 2 failed$/s);
});

test("a check passes only if every step has run and passed", async () => {
  assert.ok((await check(["reads"])).isPassed);
  assert.not((await check(["reads"], { signal: AbortSignal.abort() })).isPassed);
});

test.run();
