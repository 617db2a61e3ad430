// How the installed package gets its Node.js, with a mock npm and a mock runtime.

import { execFileSync, spawnSync } from "node:child_process";
import { createHash } from "node:crypto";
import * as fs from "node:fs";
import { dirname, join } from "node:path";
import { inTemporaryDirectory } from "@odradek/log/testing/temporary";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { RUNTIMES } from "../../packages/cli/launcher/runtime.mjs";
import { root } from "../checks/sources.ts";

const test = suite("launch/package_setup");
const PLATFORM = `${process.platform}-${process.arch}`;
const NODE_20 =
  '--import=data:text/javascript,Object.defineProperty(process.versions,"node",{value:"20.19.0"})';

function createPackage(folder: string) {
  const write = (path: string, text: string): void => {
    fs.mkdirSync(dirname(join(folder, path)), { recursive: true });
    fs.writeFileSync(join(folder, path), text, { mode: 0o755 });
  };
  write("package/package.json", '{ "version": "26.999.0" }');
  write("package/include/node.h", "x".repeat(1000));
  write("package/bin/node", '#!/bin/sh\necho v26.999.0 "$$"\n');
  execFileSync("tar", ["-czf", "node.tgz", "package"], { cwd: folder });
  write("path/npm", `#!/bin/sh\ncp "${folder}/node.tgz" "\${3#*=}"\n`);
  write("path/node", "#!/bin/sh\nexit 9\n");
  const hash = createHash("sha512").update(fs.readFileSync(join(folder, "node.tgz")));
  const integrity = `sha512-${hash.digest("base64")}`;
  const pin = { name: RUNTIMES.get(PLATFORM), version: "26.999.0", integrity };
  write("dist/package/runtime.json", JSON.stringify({ [PLATFORM]: pin }));
  const modules = join(folder, "dist/package/node_modules");
  fs.cpSync(join(root, "bin"), join(folder, "bin"), { recursive: true });
  for (const part of ["cli/launcher", "cli/package.json", "base/texts", "base/package.json"]) {
    fs.cpSync(join(root, "packages", part), join(modules, "@odradek", part), { recursive: true });
  }
  const env = { PATH: `${folder}/path:${process.env["PATH"]}`, HOME: folder };
  const run = (file: string, ...args: string[]) =>
    spawnSync(file, args, { cwd: folder, env, encoding: "utf8" });
  return { write, run, modules, goOffline: () => fs.rmSync(join(folder, "node.tgz")) };
}

test("after the install script, the command needs no registry and no Node.js on PATH", () =>
  inTemporaryDirectory(async (folder) => {
    const { run, goOffline } = createPackage(folder);
    assert.is(run(process.execPath, "bin/setup.mjs").status, 0);
    goOffline();
    assert.is(run(process.execPath, "bin/setup.mjs").status, 0);
    for (const done of [run("bin/odradek.mjs"), run(process.execPath, "bin/odradek.mjs")]) {
      assert.equal([done.stdout, done.stderr], [`v26.999.0 ${done.pid}\n`, ""]);
    }
  }));

test("without the install script, the first command on an old Node.js downloads it", () =>
  inTemporaryDirectory(async (folder) => {
    const { run, goOffline } = createPackage(folder);
    const command = () => run(process.execPath, NODE_20, "bin/odradek.mjs");
    assert.match(command().stderr, "downloading Node.js 26.999.0");
    goOffline();
    assert.match(command().stdout, /^v26.999.0 /);
  }));

test("a failed download leaves nothing, and reports the cause and the remedy", () =>
  inTemporaryDirectory(async (folder) => {
    const { run, write, modules, goOffline } = createPackage(folder);
    write("node.tgz", "altered");
    fs.mkdirSync(join(modules, ".download-killed"));
    fs.utimesSync(join(modules, ".download-killed"), 0, 0);
    const altered = run(process.execPath, "bin/setup.mjs");
    assert.is(altered.status, 1);
    assert.match(altered.stderr, /has the checksum sha512-.*, expected sha512-/);
    goOffline();
    assert.is(run(process.execPath, "bin/setup.mjs", "--optional").status, 0);
    const { status, stderr } = run(process.execPath, NODE_20, "bin/odradek.mjs");
    assert.is(status, 1);
    assert.match(stderr, /npm pack .* failed: cp: .*ODRADEK_NODE.*node ".*setup.mjs"/s);
    assert.equal(fs.readdirSync(modules), ["@odradek"]);
  }));

test("without the pinned Node.js, the command uses ODRADEK_NODE and detects nohup", () =>
  inTemporaryDirectory(async (folder) => {
    const { run, write, goOffline } = createPackage(folder);
    goOffline();
    run(process.execPath, "bin/setup.mjs");
    write("own", '#!/bin/sh\necho "nohup=$ODRADEK_NOHUP"\n');
    assert.is(run("env", "ODRADEK_NODE=./own", "nohup", "bin/odradek.mjs").stdout, "nohup=1\n");
  }));

test.run();
