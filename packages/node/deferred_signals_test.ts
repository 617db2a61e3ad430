// Signals need a process of their own.

import { spawnSync } from "node:child_process";
import { suite } from "uvu";
import * as assert from "uvu/assert";

const test = suite("deferringSignals");

const SCRIPT = `
  import { writeSync } from "node:fs";
  import { setImmediate } from "node:timers/promises";
  import { deferringSignals } from "${new URL("deferred_signals.ts", import.meta.url)}";
  await deferringSignals(async () => {
    process.kill(process.pid, "SIGTERM");
    for (let i = 0; i < 3; i++) await setImmediate();
    writeSync(1, "completed");
    if (process.argv[1] === "fails") throw new Error("failed");
  });
`;
const ARGUMENTS = ["--input-type=module", "-e", SCRIPT];

test("a signal ends the process only after the work", () => {
  const { stdout, signal } = spawnSync(process.execPath, ARGUMENTS);
  assert.equal([String(stdout), signal], ["completed", "SIGTERM"]);
});

test("a signal does not hide the failure of the work", () => {
  const { status, stderr } = spawnSync(process.execPath, [...ARGUMENTS, "fails"]);
  assert.is(status, 1);
  assert.match(String(stderr), "Error: failed");
});

test.run();
