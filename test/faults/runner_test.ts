// Short runs of the two loops. A planted loss must fail a run, which must name the record.
// Runs in test:full, for about 40 s.

import { spawnSync } from "node:child_process";
import { join } from "node:path";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { removeFolder, temporaryFolder } from "../harness/folders.ts";

const test = suite("fault runner");

function faults(line: string) {
  const args = ["--conditions=odradek", join(import.meta.dirname, "main.ts"), ...line.split(" ")];
  const { status, stdout, stderr } = spawnSync(process.execPath, args, { encoding: "utf8" });
  return { status, output: stdout + stderr };
}

for (const line of ["kill-loop --reactors 1", "kill-loop --reactors 3", "replicated-loop"]) {
  test(`${line} loses no acknowledged record`, () => {
    const { status, output } = faults(`${line} --short --seed 7`);
    assert.is(status, 0, output);
    assert.match(output, /fault 2: .* killed/);
  });
}

test("a planted loss fails the run, and only that record is reported", async () => {
  const report = await temporaryFolder("planted-loss");
  const { status, output } = faults(`kill-loop --short --rounds 1 --plant-loss --report ${report}`);
  await removeFolder(report);
  assert.is(status, 1, output);
  const [, partition] = /planted loss: offset 0 of (killed-\d)/.exec(output) ?? [];
  assert.match(
    output,
    RegExp(`lost: killed\\.1-\\d was acknowledged at ${partition} 0, and is not`),
  );
  assert.match(output, "; 1 anomalies");
});

test.run();
