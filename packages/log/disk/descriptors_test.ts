// Which files are closed where too many are open.
// Runs in its own process, which it measures.

import { mkdtemp, readdir, readlink, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { type DataFile, systemClock } from "@odradek/base";
import { requiring } from "@odradek/base/testing/requirements";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { DescriptorPool, type Reopenable } from "./descriptors.ts";
import { diskFiles } from "./files.ts";

const test = suite("disk/descriptors");

class File implements Reopenable {
  wasUsed = true;
  isBusy = false;
  isUnsynced = false;
  isOpen = false;
  readonly #pool: DescriptorPool;

  constructor(pool: DescriptorPool) {
    this.#pool = pool;
  }

  open(): void {
    this.isOpen = true;
    this.wasUsed = true;
    this.#pool.opened(this);
  }

  closeNow(): boolean {
    this.isOpen = false;
    this.#pool.closed(this);
    return true;
  }
}

function files(pool: DescriptorPool, count: number): File[] {
  return Array.from({ length: count }, () => new File(pool));
}

const open = (all: readonly File[]): number[] =>
  all.flatMap(({ isOpen }, i) => isOpen ? [i] : []);

test("DescriptorPool closes what was not used since it looked last", () => {
  const pool = new DescriptorPool(3);
  const all = files(pool, 6);
  for (const file of all.slice(0, 4)) file.open();
  assert.equal(open(all), [1, 2, 3], "all were used: the oldest goes");
  (all[1] as File).wasUsed = true;
  all[4]?.open();
  assert.equal(open(all), [1, 3, 4]);
  assert.is(pool.count, 3);
});

test("DescriptorPool leaves those that are busy, however many there are", () => {
  const pool = new DescriptorPool(2);
  const all = files(pool, 4);
  for (const file of all) file.isBusy = true;
  for (const file of all) file.open();
  assert.equal(open(all), [0, 1, 2, 3]);
  (all[2] as File).isBusy = false;
  all[0]?.open();
  assert.equal(open(all), [0, 1, 3]);
});

test("DescriptorPool closes files that are not synced when no others are left", () => {
  const pool = new DescriptorPool(4);
  const all = files(pool, 7);
  for (const file of all.slice(0, 2)) file.isUnsynced = true;
  for (const file of all.slice(0, 6)) file.open();
  assert.equal(open(all), [0, 1, 4, 5]);
  for (const file of all.slice(4, 6)) {
    file.isUnsynced = true;
    pool.changed(file);
  }
  all[6]?.open();
  assert.equal(open(all), [1, 4, 5, 6], "there are too many of them");
  const [, synced] = all as [File, File];
  synced.isUnsynced = false;
  pool.changed(synced);
  const seventh = all[6] as File;
  seventh.isUnsynced = true;
  pool.changed(seventh);
  all[0]?.open();
  assert.equal(open(all), [0, 4, 5, 6]);
});

test("DescriptorPool.closeSome closes a part of those that are not busy, synced ones first", () => {
  const pool = new DescriptorPool(10);
  const all = files(pool, 5);
  (all[0] as File).isUnsynced = true;
  (all[1] as File).isBusy = true;
  for (const file of all) file.open();
  assert.ok(pool.closeSome());
  assert.equal(open(all), [0, 1, 4]);
  assert.ok(pool.closeSome());
  assert.ok(pool.closeSome());
  assert.equal(open(all), [1]);
  assert.not(pool.closeSome(), "the last one is busy");
});

const linuxTest = requiring(test, process.platform === "linux", "Linux");

linuxTest("a file keeps its descriptor from a write until it is synced", async () => {
  const folder = await mkdtemp(join(tmpdir(), "odradek-unsynced-"));
  const disk = diskFiles({ clock: systemClock, descriptorsMax: 3 });
  const isOpen = async (path: string): Promise<boolean> => {
    const links = (await readdir("/proc/self/fd")).map((fd) =>
      readlink(`/proc/self/fd/${fd}`).catch(() => "")
    );
    return (await Promise.all(links)).includes(path);
  };
  try {
    const [written, ...others] = await Promise.all(["w", "a", "b", "c", "d"].map((name) =>
      disk.open(join(folder, name), { create: true })
    )) as [DataFile, ...DataFile[]];
    const useOthers = (): void => {
      for (let round = 0; round < 3; round++) {
        for (const file of others) file.readSync(new Uint8Array(0), 0);
      }
    };
    written.write([Uint8Array.of(1)], 0);
    useOthers();
    assert.ok(await isOpen(written.path));
    await written.sync();
    useOthers();
    assert.not(await isOpen(written.path));
    for (const file of [written, ...others]) await file.close();
  } finally {
    await rm(folder, { recursive: true });
  }
});

test("files are written, read and synced though few of them may be open", async () => {
  const folder = await mkdtemp(join(tmpdir(), "odradek-descriptors-"));
  const disk = diskFiles({ clock: systemClock, descriptorsMax: 4 });
  const openNow = async (): Promise<number> => {
    const links = await readdir("/proc/self/fd").catch(() => []);
    return links.length;
  };
  try {
    const all = await Promise.all(Array.from({ length: 40 }, (_, i) =>
      disk.open(join(folder, String(i)), { create: true })));
    const before = await openNow();
    for (let round = 0; round < 3; round++) {
      all.forEach((file, i) => file.write([Uint8Array.of(i)], round));
      await Promise.all(all.map((file) => file.sync()));
    }
    assert.ok(await openNow() <= before + 8);
    for (const [i, file] of all.entries()) {
      assert.equal([...await file.read(0, 3)], [i, i, i]);
      const lease = file.view(1, 2);
      assert.equal([...lease.bytes], [i, i]);
      lease.release();
    }
    for (const file of all) await file.close();
    assert.ok(await openNow() <= before);
  } finally {
    await rm(folder, { recursive: true });
  }
});

test.run();
