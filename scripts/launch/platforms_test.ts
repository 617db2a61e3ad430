// What `npm start` prints on platforms where it cannot start a node.

import { spawnSync } from "node:child_process";
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { findRuntime, RUNTIMES } from "../../packages/cli/launcher/runtime.mjs";

const test = suite("platforms");

test("check_platform names WSL on Windows", () => {
  const windows = 'data:text/javascript,Object.defineProperty(process,"platform",{value:"win32"})';
  const args = ["--import", windows, join(import.meta.dirname, "check_platform.mjs")];
  const { status, stderr } = spawnSync(process.execPath, args, { encoding: "utf8" });
  assert.is(status, 1);
  assert.match(stderr, /^Odradek does not run natively on Windows: .*WSL.*\n$/);
});

test("findRuntime asks for Node.js 26 if the packaged one lacks its loader, as on Alpine", () => {
  const root = mkdtempSync(join(tmpdir(), "odradek-runtime-"));
  const name = RUNTIMES.get(`${process.platform}-${process.arch}`) ?? "";
  const bin = join(root, "node_modules", name, "bin");
  try {
    mkdirSync(bin, { recursive: true });
    writeFileSync(join(bin, "node"), "#!/missing/loader\n", { mode: 0o755 });
    assert.throws(() => findRuntime(root, "22.0.0"), /Install Node.js 26 .*node:26-alpine/);
    assert.is(findRuntime(root, "26.0.0"), process.execPath);
  } finally {
    rmSync(root, { recursive: true });
  }
});

test.run();
