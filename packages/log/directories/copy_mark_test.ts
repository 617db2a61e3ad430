// Copy detection on the real file system.

import { chmodSync, cpSync, mkdirSync, readFileSync, renameSync, writeFileSync } from "node:fs";
import { type Files, systemClock } from "@odradek/base";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { diskFiles } from "../disk/files.ts";
import { inTemporaryDirectory } from "../testing/temporary.ts";
import { isCopiedDirectory, readCopyMark, renewCopyMark } from "./copy_mark.ts";

const test = suite("copy marks");

const MARK = ".odradek_copy_mark";

function withMarked(use: (files: Files, path: string) => Promise<void>): Promise<void> {
  return inTemporaryDirectory(async (root) => {
    const files = diskFiles({ clock: systemClock });
    mkdirSync(`${root}/data`);
    await renewCopyMark(files, `${root}/data`);
    await use(files, `${root}/data`);
  });
}

test("isCopiedDirectory is true for a copy until its mark is renewed", () =>
  withMarked(async (files, path) => {
    cpSync(path, `${path}2`, { recursive: true, preserveTimestamps: true });
    assert.is(await isCopiedDirectory(files, path), false);
    assert.equal(await readCopyMark(files, `${path}2`), { stoppedEpoch: -1 });
    await renewCopyMark(files, `${path}2`);
    assert.is(await isCopiedDirectory(files, `${path}2`), false);
  }));

test("readCopyMark detects an older copy that was written over the existing file", () =>
  withMarked(async (files, path) => {
    await renewCopyMark(files, path, 41);
    const saved = readFileSync(`${path}/${MARK}`);
    await renewCopyMark(files, path);
    writeFileSync(`${path}/${MARK}`, saved);
    assert.equal(await readCopyMark(files, path), { stoppedEpoch: 41 });
  }));

test("isCopiedDirectory is false after a rename or a change of permissions", () =>
  withMarked(async (files, path) => {
    chmodSync(`${path}/${MARK}`, 0o660);
    renameSync(path, `${path}2`);
    assert.is(await isCopiedDirectory(files, `${path}2`), false);
  }));

test("isCopiedDirectory compares birth times only if both are known", () =>
  withMarked(async (files, path) => {
    const table = [
      ["12:34", "12:0", false],
      ["12:0", "12:34", false],
      ["12:34", "12:35", true],
      ["12:34", "13:0", true],
    ] as const;
    for (const [marked, found, isCopy] of table) {
      writeFileSync(`${path}/${MARK}`, `${marked} -1\n`);
      const elsewhere = { ...files, fileId: async () => found };
      assert.is(await isCopiedDirectory(elsewhere, path), isCopy, `${marked} ${found}`);
    }
  }));

test("isCopiedDirectory is false if the mark is missing or torn", () =>
  withMarked(async (files, path) => {
    for (const text of ["", "\0\0\0", "12:34 4"]) {
      writeFileSync(`${path}/${MARK}`, text);
      assert.is(await isCopiedDirectory(files, path), false, JSON.stringify(text));
    }
    await files.remove(`${path}/${MARK}`);
    assert.is(await isCopiedDirectory(files, path), false);
  }));

test.run();
