// File operations that find no free space delete the thread's ballast and are repeated.

import { existsSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { BALLAST_FILE, useBallastOf } from "./ballast.ts";
import { onDisk, onDiskAsync } from "./errors.ts";

const test = suite("disk/ballast");

let directory = "";
const hasBallast = (): boolean => existsSync(join(directory, BALLAST_FILE));

function noSpace(): never {
  throw Object.assign(new Error("no space"), { code: "ENOSPC" });
}

const write = (): string => (hasBallast() ? noSpace() : "written");

test.before.each(() => {
  directory = mkdtempSync(join(tmpdir(), "odradek-ballast-"));
  writeFileSync(join(directory, BALLAST_FILE), "ballast");
  useBallastOf(directory);
});

test.after.each(() => {
  useBallastOf(undefined);
  rmSync(directory, { recursive: true });
});

test("onDisk repeats a write once the ballast is deleted, and then gives up", () => {
  assert.is(onDisk("write", "file", write), "written");
  assert.throws(() => onDisk("write", "file", noSpace), /no space left/);
});

test("onDiskAsync repeats a write once the ballast is deleted", async () => {
  assert.is(await onDiskAsync("write", "file", async () => write()), "written");
});

test("a sync is not repeated", () => {
  assert.throws(() => onDisk("sync", "file", write), /no space left/);
  assert.ok(hasBallast());
});

test.run();
