// The tests of the codecs also pass if Maglev compiles every function after a few calls, and
// nothing replaces its code. docs/internals/design_notes.md describes the compiler's bug.
// Runs in test:full.

import { spawnSync } from "node:child_process";
import { join } from "node:path";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { TEST_FLAGS } from "../../scripts/tests/node_flags.ts";
import { root } from "../harness/folders.ts";

const test = suite("vectors/maglev");

const FORCED_MAGLEV = [
  "--max-opt=2",
  "--invocation-count-for-maglev=20",
  "--no-concurrent-recompilation",
  "--trace-opt",
];

/** Each suite, and a function of the codecs that it must have run as Maglev's code. */
const SUITES = {
  "test/vectors/vectors_test.ts": "read",
  "packages/protocol/schema/generated_test.ts": "write",
  "packages/protocol/records/record_test.ts": "next",
  "packages/protocol/records/writing/batch_writer_test.ts": "add",
};

for (const [file, name] of Object.entries(SUITES)) {
  test(`${file} passes under Maglev`, () => {
    const args = [...TEST_FLAGS, ...FORCED_MAGLEV, join(root, file)];
    const options = { encoding: "utf8", maxBuffer: 2 ** 28 } as const;
    const { status, stdout, stderr } = spawnSync(process.execPath, args, options);
    assert.is(status, 0, `${stdout.replace(/\[\w+ .*\]\n/g, "")}${stderr}`);
    const compiled = new RegExp(`completed compiling .*<JSFunction ${name} .*target MAGLEV`);
    assert.ok(compiled.test(stdout), `Maglev has not compiled ${name}`);
  });
}

test.run();
