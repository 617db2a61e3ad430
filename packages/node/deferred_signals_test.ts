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
  });
`;

test("a signal ends the process only after the work", () => {
  const { stdout, signal } = spawnSync(process.execPath, ["--input-type=module", "-e", SCRIPT]);
  assert.equal([String(stdout), signal], ["completed", "SIGTERM"]);
});

test.run();
