// Files that references in a configuration name.

import { execFileSync } from "node:child_process";
import { mkdir, symlink, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { inTemporaryDirectory } from "@odradek/log/testing/temporary";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { readReferencedFile } from "./launcher/referenced_file.mjs";

const test = suite("referenced_file");

function read(path: string, allowed: readonly string[] = []): string {
  const found = readReferencedFile(path, allowed);
  return "bytes" in found ? new TextDecoder().decode(found.bytes) : `? ${found.problem}`;
}

test("readReferencedFile follows links within an allowed folder, as Kubernetes makes them", () =>
  inTemporaryDirectory(async (folder) => {
    const secrets = join(folder, "secrets");
    await mkdir(join(secrets, "..2026"), { recursive: true });
    await writeFile(join(secrets, "..2026", "password"), "x");
    await symlink("..2026", join(secrets, "..data"));
    await symlink("..data/password", join(secrets, "password"));
    assert.is(read(join(secrets, "password"), ["/none", secrets]), "x");
  }));

test("readReferencedFile stays in the allowed folders", () =>
  inTemporaryDirectory(async (folder) => {
    const allowed = join(folder, "allowed");
    await mkdir(allowed);
    const outside = join(folder, "outside");
    await writeFile(outside, "x");
    await symlink(outside, join(allowed, "link"));
    assert.is(read(outside), "x");
    assert.match(read(outside, [allowed]), /outside" is outside allowed\.paths/);
    assert.match(read(`${allowed}/../outside`, [allowed]), /is outside allowed\.paths/);
    assert.match(read(`${allowed}-too`, [allowed]), /is outside allowed\.paths/);
    assert.match(read(join(allowed, "link"), [allowed]), /is a link to ".*outside", which/);
    assert.match(read(outside, ["relative"]), /must be absolute, but "relative" is not/);
  }));

test("readReferencedFile reads small regular files alone, and does not wait for a pipe", () =>
  inTemporaryDirectory(async (folder) => {
    const pipe = join(folder, "pipe");
    execFileSync("mkfifo", [pipe]);
    const large = join(folder, "large");
    await writeFile(large, new Uint8Array(1024 * 1024 + 1));
    await writeFile(join(folder, "fits"), "a".repeat(1024 * 1024));
    assert.match(read(pipe), /pipe" is not a regular file/);
    assert.match(read(folder), /is not a regular file/);
    assert.match(read(large), /large" is larger than 1048576 bytes/);
    assert.is(read(join(folder, "fits")).length, 1024 * 1024);
    assert.match(read(join(folder, "none")), /^\? ".*" does not exist/);
  }));

test.run();
