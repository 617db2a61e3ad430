// What a hung directory does to the operations of one thread.

import { Fault, type Job, systemClock } from "@odradek/base";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { memoryFiles } from "../memory/memory_files.ts";
import { directoryIndexOf, DirectoryOperations, watchedDirectory } from "./directory_operations.ts";
import { DiskWatch } from "./disk_watch.ts";

const test = suite("DiskWatch");

const never = <T>(): Promise<T> => new Promise(() => undefined);
const kindOf = (promise: Promise<unknown>): Promise<unknown> =>
  promise.catch((error: unknown) => error instanceof Fault && error.kind);

async function bench() {
  const memory = memoryFiles(systemClock);
  const [a, b] = [watchedDirectory("/a", 3), watchedDirectory("/b", 3)];
  const disks = new DiskWatch([a, b], { index: 2, count: 3, awaitsSyncs: false });
  const started: string[] = [];
  const remove = (path: string): Promise<void> => {
    started.push(path);
    return path.startsWith("/a") ? never() : Promise.resolve();
  };
  const files = disks.files({ ...memory, remove });
  await files.makeDirectory("/a");
  return { disks, files, started, operations: new DirectoryOperations(a) };
}

test("DiskWatch limits the operations of a hung directory, and lets the others pass", async () => {
  const { files, started } = await bench();
  for (let i = 0; i < 100; i++) void files.remove("/a/x");
  await files.remove("/b/x");
  assert.equal(started, [...Array(12).fill("/a/x"), "/b/x"]);
});

test("DiskWatch fails pending, queued and later work in a hung directory only", async () => {
  const { disks, files, operations } = await bench();
  const file = await files.open("/a/log", { create: true });
  const job = disks.jobs({ run: never }).run({} as Job<object, void>, { directory: "/a/t-0" });
  const pending = [job, ...Array.from({ length: 10 }, () => files.remove("/a/x"))].map(kindOf);
  operations.markHung();
  disks.abortHung();
  assert.equal(new Set(await Promise.all(pending)), new Set(["disk"]));
  assert.not(operations.isIdle);
  assert.is(await kindOf(file.sync()), "disk");
  assert.throws(() => file.write([Uint8Array.of(1)], 0), /its disk stopped responding/);
  await file.close();
  await files.remove("/b/x");
});

test("DiskWatch closes a file only after its queued operations", async () => {
  const calls: string[] = [];
  const call = (name: string) => async () => void calls.push(name);
  const file = { path: "/a/log", size: 0, sync: call("sync"), close: call("close") };
  const directories = [watchedDirectory("/a", 12), watchedDirectory("/b", 12)];
  const disks = new DiskWatch(directories, { index: 0, count: 12, awaitsSyncs: true });
  const watched = disks.files({ known: () => file } as never).known(file.path, 0);
  await Promise.all([...Array.from({ length: 13 }, () => watched.sync()), watched.close()]);
  assert.equal(calls, [...Array(13).fill("sync"), "close"]);
});

test("DiskWatch limits and counts large transfers, and fails them if the disk hangs", async () => {
  const calls: string[] = [];
  const call = (name: string) => () => {
    calls.push(name);
    return never();
  };
  const [stage, warm, unstage] = ["stage", "warm", "unstage"].map(call);
  const file = { path: "/a/log", stage, warm, unstage };
  const directory = watchedDirectory("/a", 1);
  const disks = new DiskWatch([directory], { index: 0, count: 1, awaitsSyncs: false });
  const watched = disks.files({ known: () => file } as never).known(file.path, 0);
  const pending = Array.from({ length: 20 }, () => [watched.stage([]), watched.warm(0, 1)]);
  const operations = new DirectoryOperations(directory);
  const inFlight = (["foreground", "read"] as const).map((kind) => {
    operations.nextGeneration(kind);
    return operations.previousInFlight(kind);
  });
  assert.equal(inFlight, [2, 8]);
  operations.markHung();
  disks.abortHung();
  assert.equal(new Set(await Promise.all(pending.flat().map(kindOf))), new Set(["disk"]));
  watched.unstage();
  assert.is(calls.length, 10);
});

test("directoryIndexOf finds the innermost directory, by whole names", () => {
  const directories = [{ path: "/data" }, { path: "/data/meta" }, { path: "/data1" }];
  const paths = ["/data", "/data/t-0/x", "/data/meta/x", "/data1/x", "/data10/x", ""];
  assert.equal(
    paths.map((path) => directoryIndexOf(directories, path)),
    [0, 0, 1, 2, -1, -1],
  );
});

test("DiskWatch lets one reactor use a whole limit, and divides it among busy ones", async () => {
  for (const [paths, limit] of [
    [["/a"], 24],
    [["/a", "/b"], 12],
  ] as const) {
    const directories = paths.map((path) => watchedDirectory(path, 7));
    const inFlight = [0, 1, 2].map((index) => {
      const ends: (() => void)[] = [];
      const file = {
        path: "/a/log",
        size: 0,
        sync: () => new Promise<void>((end) => ends.push(end)),
      };
      const disks = new DiskWatch(directories, { index, count: 7, awaitsSyncs: true });
      const watched = disks.files({ known: () => file } as never).known(file.path, 0);
      for (let i = 0; i < 100; i++) void watched.sync();
      return ends;
    });
    const counts = (): number[] => inFlight.map(({ length }) => length);
    assert.equal(counts(), [limit, 1, 1]);
    for (const ends of inFlight) {
      for (const end of ends.splice(0)) end();
      await new Promise<void>(systemClock.soon);
    }
    assert.equal(counts(), [limit / 3, limit / 3, limit / 3]);
  }
});

test.run();
