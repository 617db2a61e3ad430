// What `npm start` prints on platforms where it cannot start a node.

import { spawnSync } from "node:child_process";
import { join } from "node:path";
import { suite } from "uvu";
import * as assert from "uvu/assert";

const test = suite("platforms");

test("check_platform names the throwaway broker and WSL on Windows", () => {
  const windows = 'data:text/javascript,Object.defineProperty(process,"platform",{value:"win32"})';
  const args = ["--import", windows, join(import.meta.dirname, "check_platform.mjs")];
  const { status, stderr } = spawnSync(process.execPath, args, { encoding: "utf8" });
  assert.is(status, 1);
  assert.match(stderr, /does not run natively on Windows.*npx odradek throwaway.*WSL/s);
});

test.run();
