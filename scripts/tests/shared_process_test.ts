// Suites that share a process, and what they do to it.

import { mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join, relative } from "node:path";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { root } from "../checks/sources.ts";
import type { Outcome } from "./outcome.ts";
import { SharedProcess } from "./shared_process.ts";

const test = suite("tests/shared_process");

const PASSING = 'test("passes", () => {});';

/** Runs these suites one after the other, in one process as long as it lives. */
async function runAll(bodies: readonly string[], endMs?: number): Promise<(Outcome | undefined)[]> {
  const folder = await mkdtemp(join(tmpdir(), "odradek-suites-"));
  try {
    const outcomes: (Outcome | undefined)[] = [];
    const shared = new SharedProcess();
    for (const [i, body] of bodies.entries()) {
      const path = join(folder, `${i}_test.mjs`);
      const uvu = JSON.stringify(import.meta.resolve("uvu"));
      await writeFile(path, `import { test } from ${uvu};\n${body}\ntest.run();\n`);
      outcomes.push(await shared.run(relative(root, path)));
    }
    return [...outcomes, await shared.end(endMs)];
  } finally {
    await rm(folder, { recursive: true });
  }
}

const counts = (outcomes: readonly (Outcome | undefined)[]) =>
  outcomes.map((outcome) => outcome && [outcome.passed, outcome.failed, outcome.skipped]);

test("each suite has its own counts and output, also after one that failed", async () => {
  const failing = 'test("fails", () => { throw new Error("on purpose"); });';
  const skipping = 'test.skip("is left out", () => {});';
  const outcomes = await runAll([PASSING + failing, PASSING + PASSING, skipping, ""]);
  assert.equal(counts(outcomes), [[1, 1, 0], [2, 0, 0], [0, 0, 1], [0, 1, 0], undefined]);
  assert.match(outcomes[0]?.output ?? "", "on purpose");
  assert.not.match(outcomes[1]?.output ?? "", "on purpose");
});

test("a suite fails that ends the process", async () => {
  for (const body of [
    'throw new Error("on purpose");',
    'test("waits for what never comes", () => new Promise(() => {}));',
    'test("exits", () => process.exit(0));',
  ]) {
    assert.equal(counts(await runAll([PASSING, body])), [[1, 0, 0], [0, 1, 0], undefined], body);
  }
});

test("a suite passes neither variables nor error handlers on to the next", async () => {
  const outcomes = await runAll([
    `${PASSING} process.env.LEFT = "1"; process.on("unhandledRejection", () => {});`,
    `${PASSING} console.log(process.env.LEFT, process.listenerCount("unhandledRejection"));`,
  ]);
  assert.match(outcomes[1]?.output ?? "", "undefined 0");
});

test("what a suite leaves behind is a failure", async () => {
  const [, left] = await runAll([`${PASSING} setInterval(() => {}, 1000);`], 2000);
  assert.match(left?.output ?? "", "stopped after 2 s");
  assert.match(left?.path ?? "", "0_test.mjs");
});

test.run();
