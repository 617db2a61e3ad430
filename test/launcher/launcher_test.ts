// What the entry points do before Odradek's own code runs.

import { spawnSync } from "node:child_process";
import { mkdtempDisposableSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { cacheFolder } from "../../packages/cli/launcher/cache_folder.mjs";
import { root } from "../harness/folders.ts";

const test = suite("launcher");

const ENTRIES = [
  "scripts/start.mjs",
  "scripts/run.ts",
  "bin/odradek.mjs",
  "packages/cli/launcher/odradek.mjs",
];
const REMEDY = "put Node.js 26 from https://nodejs.org first on PATH";

function node(args: readonly string[], input = "") {
  return spawnSync(process.execPath, args, { cwd: root, input, encoding: "utf8" });
}

function pretend(object: string, key: string, value: string): string {
  const code = `Object.defineProperty(${object},"${key}",{value:"${value}"})`;
  return `--import=data:text/javascript,${code}`;
}

test("another major version of Node.js gets one line", () => {
  for (const [i, entry] of ENTRIES.entries()) {
    const version = i % 2 === 0 ? "24.1.0" : "27.0.0";
    const { status, stderr } = node([pretend("process.versions", "node", version), entry, "-h"]);
    const problem = `Node.js 26 is required, but ${process.execPath} is ${version}`;
    assert.equal([status, stderr], [1, `odradek: ${problem}: ${REMEDY}\n`], entry);
  }
});

test("a Node.js without TypeScript support gets one line in a clone", () => {
  for (const entry of ENTRIES) {
    const { status, stderr } = node(["--no-strip-types", entry, "-h"]);
    assert.is(status, 1, entry);
    assert.match(stderr, /^odradek: a clone requires TypeScript support, .* on PATH\n$/);
  }
});

test("npm start names the throwaway broker and WSL on Windows", () => {
  const windows = pretend("process", "platform", "win32");
  const { status, stderr } = node([windows, "scripts/launch/check_platform.mjs"]);
  assert.is(status, 1);
  assert.match(stderr, /does not run natively on Windows.*npx odradek throwaway.*WSL/s);
});

test("restartNode keeps the streams and the status, and the pid except on Windows", () => {
  const restarted = `
    const input = require("node:fs").readFileSync(0, "utf8");
    console.log(process.pid, process.argv[1], process.env.ADDED, input);
    process.exit(7);`;
  const program = `
    import { restartNode } from "./packages/cli/launcher/restart.mjs";
    restartNode(["--eval", ${JSON.stringify(restarted)}, "é b"], { ADDED: "c" });`;
  const args = ["--input-type=module", "--eval", program];
  const { pid, status, stdout } = node(args, "d");
  assert.equal([status, stdout], [7, `${pid} é b c d\n`]);
  const windows = node([pretend("process", "platform", "win32"), ...args], "d");
  assert.equal([windows.status, windows.stdout.replace(/^\d+ /, "")], [7, "é b c d\n"]);
});

test("bin/odradek reports nohup, which Node.js cannot detect", () => {
  using folder = mkdtempDisposableSync(join(tmpdir(), "odradek-nohup-"));
  writeFileSync(join(folder.path, "node"), '#!/bin/sh\necho "$ODRADEK_NOHUP"\n', { mode: 0o755 });
  const env = { PATH: `${folder.path}:${process.env["PATH"]}` };
  assert.is(String(spawnSync("nohup", ["bin/odradek"], { cwd: root, env }).stdout), "1\n");
});

test("cacheFolder is never relative to the working directory", () => {
  const cases = [
    [{ XDG_CACHE_HOME: "/cache", HOME: "/user" }, "/cache/odradek"],
    [{ XDG_CACHE_HOME: "", HOME: "/user" }, "/user/.cache/odradek"],
    [{ XDG_CACHE_HOME: "cache", HOME: "" }, undefined],
  ] as const;
  const original = { ...process.env };
  try {
    for (const [variables, expected] of cases) {
      Object.assign(process.env, variables);
      assert.is(cacheFolder(), expected);
    }
  } finally {
    for (const name of ["HOME", "XDG_CACHE_HOME"]) delete process.env[name];
    Object.assign(process.env, original);
  }
});

test.run();
