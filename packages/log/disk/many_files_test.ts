// More files in use than a thread has windows or descriptors for.

import { mkdirSync, readdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { type DataFile, Fault, type MappedPlace, systemClock } from "@odradek/base";
import { requiring } from "@odradek/base/testing/requirements";
import { SimulatedClock } from "@odradek/base/testing/simulated_clock";
import { kernel } from "@odradek/native/files/kernel";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { inTemporaryDirectory } from "../testing/temporary.ts";
import { diskFiles, type DiskOptions } from "./files.ts";
import { ForeignWindows } from "./foreign_windows.ts";
import { REPLACEMENTS_PER_SECOND } from "./replacement_rate.ts";
import { UnsyncedFiles } from "./unsynced_files.ts";

const test = suite("disk/many files");
const linuxTest = requiring(test, process.platform === "linux", "Linux");

const FILE_BYTES = 64 * 1024;

/** Eight unsynced files, each filled with its number. */
function withFiles(
  options: Partial<DiskOptions>,
  use: (files: DataFile[], clock: SimulatedClock) => void | Promise<void>,
): Promise<void> {
  return inTemporaryDirectory(async (directory) => {
    const clock = new SimulatedClock();
    const disk = diskFiles({ clock, ...options });
    const files: DataFile[] = [];
    for (let i = 0; i < 8; i++) {
      const file = await disk.open(join(directory, `${i}`), { create: true });
      file.write([new Uint8Array(FILE_BYTES).fill(i)], 0);
      files.push(file);
    }
    try {
      await use(files, clock);
    } finally {
      for (const file of files) await file.close();
    }
  });
}

/** Reads all files in turn, and returns the number of distinct windows that were used. */
function windowsUsed(files: readonly DataFile[], rounds: number, length: number): number {
  const buffers = new Set<ArrayBufferLike>();
  for (let round = 0; round < rounds; round++) {
    for (const [i, file] of files.entries()) {
      const lease = file.view(0, length);
      assert.is(lease.bytes.at(-1), i);
      if (lease.place === undefined) assert.ok(lease.isBuffered, "a copy counts as memory");
      else buffers.add(lease.bytes.buffer);
      lease.release();
    }
  }
  return buffers.size;
}

test("small reads of more files than windows replace no window", () =>
  withFiles({ windowsMax: 2 }, (files) => assert.is(windowsUsed(files, 10, 8192), 2)));

test("a read that needs a mapping gets one, up to twice the limit", () =>
  withFiles({ windowsMax: 2 }, (files) => {
    const leases = files.map((file) => file.map?.(0, 8192, true));
    assert.is(leases.filter((lease) => lease?.place !== undefined).length, 4);
    for (const lease of leases) lease?.release();
  }));

linuxTest("ForeignWindows maps instead of copying while it has no memory", () =>
  withFiles({}, (files, clock) => {
    const memory = {
      tryReserve: () => false,
      charge: assert.unreachable,
      release: () => undefined,
    };
    const foreign = new ForeignWindows(2, clock, memory as never);
    const leases = files.map((file) => file.view(0, 10));
    const places = leases.map(({ place }) => place as MappedPlace);
    for (let i = 0; i < 2 * REPLACEMENTS_PER_SECOND; i++) {
      const place = places[i % places.length] as MappedPlace;
      assert.instance(foreign.view(place).buffer, SharedArrayBuffer);
      foreign.end(place.window);
    }
    for (const { window } of places) foreign.letGo(window);
    for (const lease of leases) lease.release();
  }),
);

test("large reads of more files than windows replace windows at a limited rate", () =>
  withFiles({ windowsMax: 2 }, async (files, clock) => {
    assert.is(windowsUsed(files, 100, FILE_BYTES), 2 + REPLACEMENTS_PER_SECOND);
    await clock.runUntil(clock.monotonic() + 1000);
    assert.ok(windowsUsed(files, 1, FILE_BYTES) >= 6, "the windows follow the readers");
  }));

test("without cachestat, the cached bytes of a file that has no window are not cold", () =>
  withFiles({ windowsMax: 2, kernel: { ...kernel, isFileInMemory: undefined } }, (files) => {
    for (const file of files) assert.ok(file.isInMemory(100, 8192));
  }));

linuxTest("ForeignWindows copies instead of replacing a window for each read", () =>
  withFiles({}, (files, clock) => {
    const foreign = new ForeignWindows(2, clock);
    const leases = files.map((file) => file.view(0, 10));
    const places = leases.map(({ place }) => place as MappedPlace);
    const buffers = new Set<ArrayBufferLike>();
    for (let round = 0; round < 100; round++) {
      for (const [i, place] of places.entries()) {
        const view = foreign.view(place);
        assert.is(view[9], i);
        if (!(view.buffer instanceof SharedArrayBuffer)) continue;
        buffers.add(view.buffer);
        foreign.end(place.window);
      }
    }
    assert.ok(buffers.size <= 2 + REPLACEMENTS_PER_SECOND);
    for (const { window } of places) foreign.letGo(window);
    for (const lease of leases) lease.release();
  }),
);

linuxTest("an unsynced file that loses its descriptor is pinned, or else synced later", () => {
  const syncs: string[] = [];
  const synced = (path: string): void => void syncs.push(path);
  return withFiles({ descriptorsMax: 2, pinsMax: () => 4, synced }, async (files) => {
    const paths = files.map(({ path }) => path);
    const pinned = (): string[] => {
      const maps = readFileSync("/proc/self/maps", "utf8");
      return paths.filter((path) => maps.includes(`${path}\n`));
    };
    assert.is(pinned().length, 4);
    while (syncs.length < 2) await new Promise(setImmediate);
    assert.is(new Set([...pinned(), ...syncs]).size, 6, "only two files are still open");
    for (const file of files) await file.sync();
    assert.equal(pinned(), []);
  });
});

test("each log directory has its own queue of background syncs", () => {
  const unsynced = new UnsyncedFiles(() => 0, new SimulatedClock());
  const started: string[] = [];
  const hang = (path: string): void =>
    unsynced.syncLater(path, () => new Promise(() => started.push(path)), assert.unreachable);
  let queued = 0;
  while (queued < 1000 && !unsynced.isFull("/a/t-0/0.log")) hang(`/a/t-${queued++}/0.log`);
  hang("/b/t-0/0.log");
  assert.equal([queued, unsynced.isFull("/b/t-0/0.log")], [32, false]);
  assert.equal(started, ["/a/t-0/0.log", "/b/t-0/0.log"]);
});

test("a burst of appends waits for the background syncs, and the thread makes none itself", () =>
  inTemporaryDirectory(async (directory) => {
    let [syncs, appends] = [0, 0];
    const synced = (): void => void syncs++;
    const disk = diskFiles({ clock: systemClock, descriptorsMax: 1, pinsMax: () => 0, synced });
    const files = Array.from({ length: 100 }, (_, i) => {
      writeFileSync(join(directory, `${i}`), "");
      return disk.known(join(directory, `${i}`), 0);
    });
    const appending = files.map(async (file) => {
      const parts = [Uint8Array.of(7)];
      if (file.isWriteSlow(1)) await file.stage(parts);
      file.write(parts, 0);
      appends++;
    });
    const inFirstTurn = [appends, syncs];
    await Promise.all(appending);
    for (const file of files) await file.sync();
    for (const file of files) await file.close();
    assert.equal(inFirstTurn, [33, 0]);
    for (const { path } of files) assert.equal([...readFileSync(path)], [7]);
  }));

linuxTest("writes that cannot wait keep at most one descriptor for each file", () =>
  inTemporaryDirectory(async (directory) => {
    const disk = diskFiles({ clock: new SimulatedClock(), descriptorsMax: 8, pinsMax: () => 0 });
    const files = Array.from({ length: 100 }, (_, i) => {
      writeFileSync(join(directory, `${i}`), "");
      return disk.known(join(directory, `${i}`), 0);
    });
    const before = readdirSync("/proc/self/fd").length;
    for (let at = 0; at < 5; at++) for (const file of files) file.write([Uint8Array.of(7)], at);
    const opened = readdirSync("/proc/self/fd").length - before;
    for (const file of files) await file.sync();
    for (const file of files) await file.close();
    assert.ok(opened <= 100 + 32, `${opened} descriptors`);
  }),
);

test("a stalled disk rejects writes to further files, and no file is closed unsynced", () =>
  inTemporaryDirectory(async (directory) => {
    let nowMs = 0;
    const unsynced = new Set<string>();
    const drained = Promise.withResolvers<void>();
    const disk = diskFiles({
      clock: { ...systemClock, monotonic: () => nowMs },
      descriptorsMax: 1,
      pinsMax: () => 0,
      synced: (path) => {
        if (unsynced.delete(path) && unsynced.size === 0) drained.resolve();
      },
    });
    const files: DataFile[] = [];
    const write = (logDirectory: string): void => {
      const partition = join(directory, logDirectory, "t-0");
      mkdirSync(partition, { recursive: true });
      const file = disk.known(join(partition, `${files.length}`), 0);
      files.push(file);
      writeFileSync(file.path, "");
      file.write([new Uint8Array(1)], 0);
      if (logDirectory === "stalled") unsynced.add(file.path);
    };
    // No background sync can complete during this turn.
    const flood = (): void => {
      for (; files.length < 200; nowMs += 100) write("stalled");
    };
    try {
      assert.throws(flood, (error: unknown) => error instanceof Fault && error.kind === "process");
      write("healthy");
      assert.is(unsynced.size, 129);
      await drained.promise;
      await files.at(-1)?.sync();
      write("stalled");
    } finally {
      for (const file of files) await file.close();
    }
  }));

test.run();
