// Qualifies a small repository, whose tasks log their arguments and do what a committed file says.
// Runs in test:full.

import { execFileSync } from "node:child_process";
import { appendFileSync, globSync, mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { removeFolder, temporaryFolder } from "../../../test/harness/folders.ts";
import { until } from "../../../test/harness/wait.ts";
import type { Job } from "../../tasks/jobs.ts";
import { Qualification } from "./qualification.ts";
import type { State } from "./status.ts";

const test = suite("qualification");
const PLAIN: Job = { name: "plain KAFKA_VERSION=3.9.1", needs: [] };
const SEEDED: Job = { name: "seeded {seed}", needs: [] };

const runner = (calls: string) => `const fs = require("node:fs");
if (process.argv.length === 2) process.exit(0);
const call = [...process.argv.slice(2), process.env.KAFKA_VERSION];
const behaviour = fs.readFileSync("behaviour", "utf8");
fs.writeFileSync("behaviour", "fail");
process.on("SIGTERM", () => process.exit(0));
fs.appendFileSync(${JSON.stringify(calls)}, call.join(" ").trim() + "\\n");
if (behaviour === "hang") setInterval(() => {}, 1000);
process.exitCode = behaviour === "fail" ? 1 : 0;`;

async function project(behaviour: string) {
  const folder = await temporaryFolder("qualification");
  const repository = join(folder, "repository");
  const [calls, logFolder] = [join(folder, "calls"), join(folder, "logs")];
  for (const path of [join(repository, "scripts"), logFolder]) mkdirSync(path, { recursive: true });
  writeFileSync(join(repository, "scripts/run.ts"), runner(calls));
  writeFileSync(calls, "");
  const identity = ["-c", "user.name=test", "-c", "user.email=test@example.org"];
  const git = (...args: string[]) => execFileSync("git", ["-C", repository, ...identity, ...args]);
  const commit = (text: string) => {
    writeFileSync(join(repository, "behaviour"), text);
    git("add", ".");
    git("commit", "--no-gpg-sign", "-m", text);
  };
  git("init", "--quiet", "--initial-branch=main");
  commit(behaviour);
  const lines: string[] = [];
  const print = (line: string) => void lines.push(line);
  const open = () => new Qualification({ repository, version: "1.0.0-dev", logFolder, print });
  return {
    repository,
    logFolder,
    commit,
    open,
    output: () => lines.join("\n"),
    calls: () => readFileSync(calls, "utf8").split("\n").slice(0, -1),
    run: (jobs: Job[], state: State, signal = new AbortController().signal) =>
      open().run(jobs, { states: [state], deadlineMs: Infinity, signal }),
    async [Symbol.asyncDispose]() {
      for (const log of globSync("*/*/output.log", { cwd: logFolder })) {
        const kept = /its files are in (.+)/.exec(readFileSync(join(logFolder, log), "utf8"))?.[1];
        if (kept !== undefined) await removeFolder(kept);
      }
      await removeFolder(folder);
    },
  };
}

test("each job runs once on the committed files, and counts until they change", async () => {
  await using one = await project("pass");
  await one.run([PLAIN, SEEDED], "missing");
  await one.run([PLAIN, SEEDED], "missing");
  assert.match(one.calls().join(), /^plain 3\.9\.1,seeded \d+$/);
  // This commit contains only the ledger.
  one.commit("pass");
  assert.ok(await one.open().report([PLAIN, SEEDED]), one.output());
  one.commit("a change");
  one.open().decide([PLAIN], "keep", "unrelated");
  assert.not(await one.open().report([PLAIN, SEEDED]));
  assert.match(one.output(), /kept at \w{8}: unrelated\n[^$]*1 passed, 1 outdated$/);
  one.commit("another change");
  assert.is(one.open().status(PLAIN).state, "outdated");
});

test("a retry repeats the seed, and is a finding until the failure is explained", async () => {
  await using one = await project("fail");
  await one.run([SEEDED], "missing");
  one.commit("pass");
  assert.equal(one.open().removedJobs([PLAIN]), [SEEDED]);
  for (const decision of ["explain", "keep"] as const) {
    assert.throws(() => one.open().decide([SEEDED], decision, "why"), /no selected job is/);
  }
  await one.run([SEEDED], "failed");
  assert.match(one.calls().join(), /^(seeded \d+),\1$/);
  assert.is(one.open().status(SEEDED).state, "retried");
  assert.not(await one.open().report([SEEDED]));
  assert.throws(() => one.open().decide([SEEDED], "explain", " "), /needs a reason/);
  one.open().decide([SEEDED], "explain", "a race");
  assert.ok(await one.open().report([SEEDED]));
  assert.match(one.open().status(SEEDED).notes.join(), /^failed .*Exited with 1,passed .*a race$/);
  // The explanation does not cover a second failure.
  one.commit("fail");
  await one.run([SEEDED], "outdated");
  one.commit("pass");
  await one.run([SEEDED], "failed");
  assert.is(one.open().status(SEEDED).state, "retried");
});

test("an interrupted job has not passed, although it exits with 0", async () => {
  await using one = await project("hang");
  const interrupted = new AbortController();
  const running = one.run([SEEDED, PLAIN], "missing", interrupted.signal);
  await until(() => one.calls().length > 0);
  interrupted.abort();
  await running;
  one.commit("pass");
  await one.run([SEEDED], "missing");
  assert.match(one.calls().join(), /^(seeded \d+),\1$/);
  assert.match(one.open().status(SEEDED).notes.join(), /^unfinished run .*,passed/);
  assert.is(one.open().status(SEEDED).state, "retried");
});

test("different jobs run concurrently, and those that need root share a lock", async () => {
  await using one = await project("hang");
  const interrupted = new AbortController();
  const asRoot = ["a", "b"].map((name): Job => ({ name, needs: ["root"] }));
  const selections = [[PLAIN], [SEEDED, ...asRoot]];
  const runs = selections.map((jobs) => one.run(jobs, "missing", interrupted.signal));
  await until(() => one.calls().length === 2);
  const locks = globSync("*lock", { cwd: one.logFolder });
  interrupted.abort();
  await Promise.all(runs);
  assert.equal(locks.sort(), ["lock", "plain-KAFKA_VERSION-3.9.1.lock", "seeded-seed-.lock"]);
  assert.equal(globSync("*lock", { cwd: one.logFolder }), []);
});

test("a job that cannot run here is missing until it is waived", async () => {
  await using one = await project("pass");
  const job = { name: "plain {ODRADEK_TEST_UNSET}", needs: [] };
  await one.run([job], "missing");
  assert.equal(one.calls(), []);
  assert.not(await one.open().report([job]));
  assert.match(one.output(), "cannot run here: needs ODRADEK_TEST_UNSET");
  one.open().decide([job], "waive", "no such machine");
  assert.ok(await one.open().report([job]));
  assert.match(one.output(), /no such machine[^$]*1 waived$/);
  one.commit("a change");
  assert.is(one.open().status(job).state, "missing");
});

test("a damaged ledger and uncommitted files are rejected", async () => {
  await using one = await project("pass");
  one.open().decide([PLAIN], "waive", "why");
  appendFileSync(join(one.repository, "test/qualification/1.0.0.jsonl"), '{"job":"plain","ev');
  assert.throws(() => one.open().status(PLAIN), /Invalid entry in line 2 /);
  writeFileSync(join(one.repository, "new"), "");
  assert.throws(one.open, /first commit\n\?\? new$/);
});

test.run();
