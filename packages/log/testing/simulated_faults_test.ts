// The faults of a simulated disk apply to one directory, and only until they are ended.

import { Fault, seededRandom } from "@odradek/base";
import { SimulatedClock } from "@odradek/base/testing/simulated_clock";
import { test } from "uvu";
import * as assert from "uvu/assert";
import { SimulatedDisk } from "./simulated_disk.ts";

const TEN_BYTES = new Uint8Array(10);

async function twoDirectories() {
  const clock = new SimulatedClock();
  const disk = new SimulatedDisk({ clock, random: seededRandom(1) });
  const files = disk.mount();
  /** "done", "pending" after a minute, or the kind of the fault. */
  const outcome = async (operation: () => unknown): Promise<string> => {
    let result = "pending";
    (async () => await operation())().then(
      () => (result = "done"),
      (error: unknown) => (result = error instanceof Fault ? error.kind : String(error)),
    );
    await clock.runUntil(clock.monotonic() + 60_000);
    return result;
  };
  for (const directory of ["/data1", "/data10"]) {
    disk.tree.makeDirectory(directory);
    await outcome(() => files.writeWhole(`${directory}/file`, TEN_BYTES));
  }
  const [file, other] = [files.known("/data1/file", 10), files.known("/data10/file", 10)];
  return { disk, files, file, other, outcome };
}

test("SimulatedFaults.fail fails the given accesses in one directory until it ends", async () => {
  const { disk, file, other, outcome } = await twoDirectories();
  const repair = disk.faults.fail("/data1", ["write", "sync"]);
  assert.is(await outcome(() => file.write([TEN_BYTES], 10)), "disk");
  assert.is(await outcome(() => file.sync()), "disk");
  assert.is(await outcome(() => file.read(0, 10)), "done");
  assert.is(await outcome(() => other.sync()), "done");
  assert.is(file.size, 10);
  repair();
  assert.is(await outcome(() => file.sync()), "done");
});

test("SimulatedFaults.hang delays a sync and its effect until it is released", async () => {
  const { disk, file, other, outcome } = await twoDirectories();
  const release = disk.faults.hang("/data1");
  file.write([TEN_BYTES], 10);
  const synced = file.sync();
  assert.is(await outcome(() => synced), "pending");
  assert.is(await outcome(() => other.sync()), "done");
  assert.is(disk.syncedBytes(file.path), 10);
  release();
  assert.is(await outcome(() => synced), "done");
  assert.is(disk.syncedBytes(file.path), 20);
});

test("SimulatedFaults.limit gives a volume whose space returns with a deletion", async () => {
  const { disk, files, other, outcome } = await twoDirectories();
  disk.faults.limit("/data1", 15);
  assert.equal(disk.space("/data1/file"), { totalBytes: 15, usableBytes: 5 });
  assert.is(await outcome(() => files.writeWhole("/data1/new", TEN_BYTES)), "disk full");
  assert.is(await outcome(() => other.write([TEN_BYTES], 10)), "done");
  await outcome(() => files.remove("/data1/file"));
  assert.is(await outcome(() => files.writeWhole("/data1/new", TEN_BYTES)), "done");
});

test("SimulatedFaults.fill rejects growth but allows overwriting", async () => {
  const { disk, file, outcome } = await twoDirectories();
  disk.faults.fill("/data1");
  assert.is(await outcome(() => file.write([TEN_BYTES], 10)), "disk full");
  assert.is(await outcome(() => file.write([TEN_BYTES], 0)), "done");
});

test("SimulatedFaults.evictPages makes written bytes need a warm", async () => {
  const { disk, file, outcome } = await twoDirectories();
  file.write([TEN_BYTES], 10);
  assert.ok(file.isInMemory(10, 10));
  disk.faults.evictPages();
  assert.not.ok(file.isInMemory(10, 10));
  await outcome(() => file.warm(10, 10));
  assert.ok(file.isInMemory(10, 10));
});

test("SimulatedFile.truncate destroys the holder of a lease on the removed bytes", async () => {
  const { file, outcome } = await twoDirectories();
  const destroyed: number[] = [];
  for (const position of [0, 5]) {
    file.view(position, 5).holder = { destroy: () => void destroyed.push(position) };
  }
  assert.is(await outcome(() => file.truncate(5)), "done");
  assert.equal(destroyed, [5]);
});

test.run();
