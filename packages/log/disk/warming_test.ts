// Bytes that are brought into memory, by a kernel that knows all calls for it, and by older ones.

import { spawnSync } from "node:child_process";
import { truncateSync } from "node:fs";
import { join } from "node:path";
import { type DataFile, Fault, sleep } from "@odradek/base";
import { SimulatedClock } from "@odradek/base/testing/simulated_clock";
import { type Kernel, kernel } from "@odradek/native/files/kernel";
import { PAGE_BYTES } from "@odradek/native/files/mapping";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { inTemporaryDirectory } from "../testing/temporary.ts";
import { diskFiles } from "./files.ts";

const test = suite("DiskFile.warm");

const clock = new SimulatedClock();

const KERNELS: Readonly<Record<string, Kernel>> = {
  "this kernel": kernel,
  "Linux before 6.5": { ...kernel, isFileInMemory: undefined },
  "Linux before 5.14": { ...kernel, isFileInMemory: undefined, populate: undefined },
  "a kernel that tells nothing": {
    isFileInMemory: undefined,
    isMappingInMemory: undefined,
    populate: undefined,
  },
};

/** A file of so many pages. */
async function withPages(
  { known, count }: { readonly known: Kernel; readonly count: number },
  use: (file: DataFile) => Promise<void>,
): Promise<void> {
  await inTemporaryDirectory(async (directory) => {
    const files = diskFiles({ clock, kernel: known });
    const file = await files.open(join(directory, "file"), { create: true });
    file.write([new Uint8Array(count * PAGE_BYTES).fill(1)], 0);
    await use(file);
    await file.close();
  });
}

/** Takes it out of memory. False: this file system keeps all it has there, or there is no `dd`. */
async function makeCold(file: DataFile): Promise<boolean> {
  await file.sync();
  const args = [`of=${file.path}`, "oflag=nocache", "conv=notrunc,fdatasync", "count=0"];
  return spawnSync("dd", args).status === 0 && !file.isInMemory(0, file.size);
}

for (const [name, known] of Object.entries(KERNELS)) {
  const tells = known.isFileInMemory !== undefined || known.isMappingInMemory !== undefined;

  test(`DiskFile.isInMemory of what was just written: ${name}`, () =>
    withPages({ known, count: 3 }, async (file) => {
      assert.is(file.isInMemory(0, file.size), tells);
      assert.is(file.isInMemory(PAGE_BYTES - 6, 10), tells);
      truncateSync(file.path, PAGE_BYTES);
      await clock.runFor(sleep(clock, 1000));
      assert.is(file.isInMemory(0, 3 * PAGE_BYTES), false);
    }));

  test(`DiskFile.warm brings cold bytes into memory: ${name}`, () =>
    withPages({ known, count: 5000 }, async (file) => {
      if (tells && !await makeCold(file)) return;
      await file.warm(PAGE_BYTES + 10, file.size - PAGE_BYTES - 10);
      assert.ok(file.isInMemory(PAGE_BYTES, file.size - PAGE_BYTES));
      await clock.runFor(sleep(clock, 1000));
      assert.is(file.isInMemory(PAGE_BYTES, file.size - PAGE_BYTES), tells);
    }));

  test(`DiskFile.warm of more places at once than the C library is called for: ${name}`, () =>
    withPages({ known, count: 600 }, async (file) => {
      const places = Array.from({ length: 600 }, (_, i) => i * PAGE_BYTES);
      await Promise.all(places.map((position) => file.warm(position, PAGE_BYTES)));
    }));

  test(`DiskFile.warm finds that a file was cut: a Fault, not the end: ${name}`, () =>
    withPages({ known, count: 100 }, async (file) => {
      await file.warm(0, file.size);
      truncateSync(file.path, 64 * PAGE_BYTES);
      const error = await file.warm(64 * PAGE_BYTES, 100).catch((thrown: unknown) => thrown);
      assert.instance(error, Fault);
      const { kind, message } = error as Fault;
      assert.equal([kind, message], ["disk", `Cannot read "${file.path}": it was truncated`]);
      await file.warm(0, PAGE_BYTES);
    }));

  test(`DiskFile.warm ignores bytes that were truncated while it was queued: ${name}`, () =>
    withPages({ known, count: 100 }, async (file) => {
      await file.truncate(PAGE_BYTES);
      await file.warm(64 * PAGE_BYTES, PAGE_BYTES);
      assert.is(file.size, PAGE_BYTES);
    }));
}

test.run();
