// Staged writes on the real disk: they count only once they are written, and leave nothing
// otherwise.

import { readFileSync, statSync, truncateSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { type DataFile, Fault, type Files } from "@odradek/base";
import { SimulatedClock } from "@odradek/base/testing/simulated_clock";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { inTemporaryDirectory } from "../testing/temporary.ts";
import { diskFiles } from "./files.ts";

const test = suite("DiskFile.stage");

const parts = (...texts: string[]): Uint8Array[] => texts.map((text) => Buffer.from(text));
const contentOf = ({ path }: DataFile): string => readFileSync(path, "utf8");

/** A file that holds "old", on a thread that keeps one descriptor. */
function withFile(use: (file: DataFile, files: Files) => Promise<void>): Promise<void> {
  return inTemporaryDirectory(async (directory) => {
    const files = diskFiles({ clock: new SimulatedClock(), descriptorsMax: 1 });
    const file = await files.open(join(directory, "file"), { create: true });
    file.write(parts("old"), 0);
    await use(file, files);
    await file.close();
  });
}

test("staged parts count when they are written, without a second system call", () =>
  withFile(async (file) => {
    const staged = parts("ab", "cd");
    await file.stage(staged);
    assert.equal([file.size, contentOf(file)], [3, "oldabcd"]);
    writeFileSync(file.path, "oldABCD", { flag: "r+" });
    file.write([...staged], 3);
    file.unstage();
    assert.equal([file.size, contentOf(file)], [7, "oldABCD"]);
  }));

test("unstage and any other write remove staged parts", () =>
  withFile(async (file, files) => {
    await file.stage(parts("staged"));
    const other = await files.open(`${file.path}2`, { create: true });
    other.write(parts("needs the descriptor"), 0);
    await other.close();
    file.unstage();
    assert.is(contentOf(file), "old");
    await file.stage(parts("staged"));
    file.write(parts("new"), 3);
    assert.equal([file.size, contentOf(file)], [6, "oldnew"]);
  }));

test("close waits for a staged write and removes it", () =>
  withFile(async (file) => {
    await Promise.all([file.stage([new Uint8Array(1_000_000)]), file.close()]);
    file.unstage();
    assert.is(statSync(file.path).size, 3);
  }));

test("stage fails for a file that another process has truncated", () =>
  withFile(async (file) => {
    truncateSync(file.path, 1);
    assert.instance(await file.stage(parts("a")).catch((error: unknown) => error), Fault);
    assert.is(contentOf(file), "o");
  }));

test.run();
