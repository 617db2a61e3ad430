// The rules of a release build, without the network. The tasks `check-archive` and `check-debian`
// test its results.

import { rejects } from "node:assert/strict";
import { execFileSync, spawn } from "node:child_process";
import { hash } from "node:crypto";
import { once } from "node:events";
import * as fs from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { requiring } from "@odradek/base/testing/requirements";
import { root } from "../checks/sources.ts";
import { debianVersion } from "./debian_package.ts";
import { installFile } from "./files.ts";
import { thirdPartyLicences } from "./licences.ts";
import { extractPackage, lockedPackages } from "./locked_packages.ts";
import { isShipped, LOADED_BY_NAME, pruneUnreachable } from "./pruning.ts";

const test = suite("release");
const linuxTest = requiring(test, process.platform === "linux", "Linux");
const LIBRARY = { name: "a", version: "1.0.0", integrity: "", license: "MIT", path: "package" };
const temporary = () => fs.mkdtempDisposableSync(join(tmpdir(), "odradek-release-"));

test("lockedPackages selects one platform's addons, and no development tool", () => {
  const lock = JSON.parse(fs.readFileSync(join(root, "package-lock.json"), "utf8"));
  const names = lockedPackages(lock, "linux-arm64").map(({ name }) => name);
  for (const name of ["@koromix/koffi-linux-arm64", "jose"]) {
    assert.ok(names.includes(name), name);
  }
  assert.not.match(names.join(" "), /x64|darwin|musl|esbuild|@odradek/);
  const unhashed = { packages: { "node_modules/a": LIBRARY } };
  assert.throws(() => lockedPackages(unhashed, "linux-x64"), /SHA-512 of node_modules\/a/);
});

test("extractPackage extracts only a tarball with the locked hash", () => {
  using work = temporary();
  const tarball = join(work.path, "a-1.0.0.tgz");
  installFile(join(work.path, "package/index.js"), "");
  execFileSync("tar", ["-czf", tarball, "-C", work.path, "package"]);
  const integrity = `sha512-${hash("sha512", fs.readFileSync(tarball), "base64")}`;
  const extract = (to: string) =>
    extractPackage({ ...LIBRARY, integrity }, work.path, join(work.path, to));
  extract("good");
  assert.equal(fs.readdirSync(join(work.path, "good")), ["index.js"]);
  fs.appendFileSync(tarball, "\0");
  assert.throws(() => extract("bad"), /a@1.0.0 has the hash/);
  assert.equal(fs.readdirSync(work.path).sort(), ["good", "package"]);
});

test("thirdPartyLicences rejects missing notices and unknown licences", async () => {
  using work = temporary();
  const collect = (license = "MIT") => thirdPartyLicences([{ ...LIBRARY, license }], work.path);
  installFile(join(work.path, "package/index.js"), "");
  await rejects(collect(), /neither a licence file/);
  installFile(join(work.path, "package/vendor/LICENSE.md"), "Copyright A");
  assert.match(await collect(), /a 1.0.0: MIT\n=+\n\nCopyright A/);
  await rejects(collect("(MIT AND GPL-3.0)"), /has the licence/);
  installFile(join(work.path, "package/a.node"), "index.crates.io-1f/new-crate-1.2.3/src");
  await rejects(collect(), /links the crate new-crate/);
});

test("isShipped keeps code in nested folders that are named like documentation", () => {
  assert.ok(isShipped("yaml", "dist/doc/Document.js"));
  for (const path of ["doc/a.js", "index.d.ts", "musl_x64/a.node"])
    assert.not(isShipped("a", path));
});

test("pruneUnreachable finds a pruned file behind a dynamic import", async () => {
  using work = temporary();
  const modules = join(work.path, "node_modules");
  installFile(join(modules, "@odradek/cli/main.js"), 'export const load = () => import("a");');
  installFile(join(modules, "a/index.js"), 'require("./pruned.js");');
  await rejects(pruneUnreachable(modules), /Could not resolve "\.\/pruned\.js"/);
});

test("pruneUnreachable keeps what only a thread's script requires", async () => {
  using work = temporary();
  const modules = join(work.path, "node_modules");
  installFile(
    join(modules, "@odradek/cli/main.js"),
    '(function (require) { require(\n"ya\\\nml") })',
  );
  for (const name of [...LOADED_BY_NAME, "yaml", "yaml/unused"]) {
    installFile(join(modules, name, "index.js"), "");
  }
  await pruneUnreachable(modules);
  assert.equal(fs.readdirSync(join(modules, "yaml")), ["index.js"]);
});

test("debianVersion sorts a prerelease before its release", () => {
  assert.equal(["1.2.0-rc.1", "1.2.0"].map(debianVersion), ["1.2.0~rc.1-1", "1.2.0-1"]);
});

linuxTest("a snapshot outlives upgrades for as long as a process uses it", async () => {
  using work = temporary();
  const home = join(work.path, "usr/lib/odradek");
  const env = { ...process.env, DPKG_ROOT: work.path };
  const run = (verb: string) =>
    execFileSync("sh", [join(import.meta.dirname, "debian/snapshot"), verb], { env });
  const install = (version: string): string => {
    fs.rmSync(join(home, "package"), { recursive: true, force: true });
    installFile(join(home, "package/VERSION"), version);
    run("activate");
    return fs.realpathSync(join(home, "current/VERSION"));
  };
  const used = install("1");
  using user = spawn("cat", ["-", used]);
  const [unused, current] = [install("2"), install("2")];
  assert.equal([used, unused, current].map(fs.existsSync), [true, false, true]);
  assert.is(fs.readFileSync(used, "utf8"), "1");
  user.stdin.end();
  await once(user, "exit");
  run("deactivate");
  assert.equal(fs.readdirSync(home), ["package"]);
});

test.run();
