// Which Node.js the launcher chooses, and what it reports if none runs.

import { spawnSync } from "node:child_process";
import { mkdir, writeFile } from "node:fs/promises";
import { delimiter, dirname, join } from "node:path";
import { inTemporaryDirectory } from "@odradek/log/testing/temporary";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { cacheFolder } from "../../packages/cli/launcher/cache_folder.mjs";
import { findRuntime, NODE_MAJOR_MIN, RUNTIMES } from "../../packages/cli/launcher/runtime.mjs";

const test = suite("launch/runtime");
const LAUNCHER = new URL("../../packages/cli/launcher/", import.meta.url);
const original = { ...process.env };

test.before.each(() => void delete process.env["ODRADEK_NODE"]);
test.after.each(() => {
  for (const name of ["ODRADEK_NODE", "HOME", "XDG_CACHE_HOME"]) delete process.env[name];
  Object.assign(process.env, original);
});

/** Returns the path of the executable. */
async function writePinned(root: string, script: string): Promise<string> {
  const home = join(root, "node_modules", `${RUNTIMES.get(`${process.platform}-${process.arch}`)}`);
  await mkdir(join(home, "bin"), { recursive: true });
  await writeFile(join(home, "package.json"), '{ "version": "26.10.1" }');
  await writeFile(join(home, "bin", "node"), `${script}\n`, { mode: 0o755 });
  return join(home, "bin", "node");
}

test("findRuntime prefers the running Node.js only if it is an update of the pinned one", () =>
  inTemporaryDirectory(async (root) => {
    assert.is(findRuntime(root, "28.0.0"), process.execPath);
    assert.throws(() => findRuntime(root, "24.1.0"), /24.1.0 is too old.*Install Node.js 26/);
    const pinned = await writePinned(root, "#!/bin/sh\necho v26.10.1");
    for (const version of ["20.19.0", "26.9.5", "26.10.0", "28.0.0"]) {
      assert.is(findRuntime(join(root, "a", "b"), version), pinned, version);
    }
    for (const version of ["26.10.1", "26.11.0"]) {
      assert.is(findRuntime(root, version), process.execPath, version);
    }
  }));

const MISSING = "error while loading shared libraries: libatomic.so.1: cannot open shared";
const FAILURES = [
  [`#!/bin/sh\necho "$0: ${MISSING}" >&2; exit 127`, /libatomic.so.1.*install libatomic1/],
  ["#!/bin/sh\necho GLIBC_2.28 not found >&2; exit 1", /GLIBC_2.28 not found.*ODRADEK_NODE/],
  ["#!/bin/sh\nkill -9 $$", /exited with SIGKILL/],
  ["#!/missing/loader", /loader is missing.*node:26-alpine/],
] as const;

test("findRuntime reports why the pinned Node.js does not run, and the remedy", () =>
  inTemporaryDirectory(async (root) => {
    for (const [script, expected] of FAILURES) {
      await writePinned(root, script);
      assert.throws(() => findRuntime(root, "22.0.0"), expected);
      assert.is(findRuntime(root, "26.0.0"), process.execPath);
    }
  }));

test("findRuntime uses ODRADEK_NODE, and never falls back from it", () =>
  inTemporaryDirectory(async (root) => {
    const chosen = join(root, "my node");
    process.env["ODRADEK_NODE"] = chosen;
    assert.throws(() => findRuntime(root), /ODRADEK_NODE=.*my node: the file does not exist/);
    await writeFile(chosen, "#!/bin/sh\necho v24.1.0\n", { mode: 0o755 });
    assert.throws(() => findRuntime(root), /it is Node.js 24.1.0. Set it to/);
    await writeFile(chosen, "#!/bin/sh\necho v28.0.0\n");
    assert.is(findRuntime(root), chosen);
  }));

test("the launcher's shell starts an updated Node.js on PATH", () =>
  inTemporaryDirectory(async (root) => {
    const node = await writePinned(root, `#!/bin/sh\necho v${NODE_MAJOR_MIN}.999.0`);
    const env = { PATH: dirname(node) + delimiter + process.env["PATH"] };
    const { stdout } = spawnSync("./odradek.mjs", ["--version"], { cwd: LAUNCHER, env });
    assert.is(String(stdout), `v${NODE_MAJOR_MIN}.999.0\n`);
  }));

test("become keeps the pid and the standard streams without process.execve", () => {
  const program = `
    import { become } from ${JSON.stringify(`${LAUNCHER}runtime.mjs`)};
    delete process.execve;
    become("/bin/sh", ["-c", 'echo $$ "$0" $ADDED $(cat)', "é b"], { ADDED: "c" });`;
  const args = ["--input-type=module", "--eval", program];
  const { pid, stdout } = spawnSync(process.execPath, args, { input: "d" });
  assert.is(String(stdout), `${pid} é b c d\n`);
});

test("cacheFolder is never relative to the working directory", () => {
  const cases = [
    [{ XDG_CACHE_HOME: "/cache", HOME: "/user" }, "/cache/odradek"],
    [{ XDG_CACHE_HOME: "", HOME: "/user" }, "/user/.cache/odradek"],
    [{ XDG_CACHE_HOME: "cache", HOME: "" }, undefined],
  ] as const;
  for (const [variables, expected] of cases) {
    Object.assign(process.env, variables);
    assert.is(cacheFolder(), expected);
  }
});

test.run();
