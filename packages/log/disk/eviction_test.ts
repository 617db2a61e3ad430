// DiskFile.evict on the real disk.

import { statfsSync, symlinkSync } from "node:fs";
import { join } from "node:path";
import { type ByteRange, type DataFile, Fault } from "@odradek/base";
import { SimulatedClock } from "@odradek/base/testing/simulated_clock";
import type { EvictionCalls } from "@odradek/native/files/eviction";
import { kernel } from "@odradek/native/files/kernel";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { inTemporaryDirectory } from "../testing/temporary.ts";
import { EVICTION_UNIT_BYTES as UNIT } from "./eviction.ts";
import { diskFiles } from "./files.ts";

const test = suite("DiskFile.evict");

const CONTENT = new Uint8Array(4 * UNIT);
for (let at = 0; at < CONTENT.length; at += 997) CONTENT[at] = at % 251;

/** The magic numbers of ext4 and XFS. tmpfs cannot evict, and overlayfs has no writeback. */
const EVICTING = new Set([0xef53, 0x58465342]);

type Evictable = Required<DataFile>;

function withFile(eviction: EvictionCalls | undefined, use: (file: Evictable) => Promise<void>) {
  return inTemporaryDirectory(async (directory) => {
    const files = diskFiles({ clock: new SimulatedClock(), kernel: { ...kernel, eviction } });
    const file = await files.open(join(directory, "file"), { create: true });
    file.write([CONTENT], 0);
    await use(file as Evictable);
    await file.close();
  });
}

/** Calls that only record the dropped ranges. */
function recording(writeBack: () => Promise<boolean> = () => Promise.resolve(true)) {
  const dropped: ByteRange[] = [];
  const calls: EvictionCalls = {
    writeBack,
    unmapPages: () => Promise.resolve(),
    dropPages: (_fd, range) => Promise.resolve(dropped.push(range)),
  };
  return { calls, dropped };
}

const isDiskFault = (error: unknown) => error instanceof Fault && error.kind === "disk";
const failureOf = (promise: Promise<void>) => promise.catch((error: unknown) => error);

test("frees dirty and mapped pages, and keeps their content", () =>
  withFile(kernel.eviction, async (file) => {
    await file.evict(0, UNIT);
    const canEvict = kernel.eviction !== undefined && EVICTING.has(statfsSync(file.path).type);
    if (canEvict) assert.is(file.isInMemory(0, UNIT), false);
    await file.warm(UNIT, 2 * UNIT);
    await file.evict(UNIT, UNIT);
    if (canEvict) assert.is(file.isInMemory(UNIT, UNIT), false);
    assert.is(file.isInMemory(2 * UNIT, 2 * UNIT), true);
    assert.is(Buffer.compare(await file.read(0, file.size), CONTENT), 0);
  }));

test("adjacent ranges leave no gap, and stay within the file", async () => {
  const { calls, dropped } = recording();
  await withFile(calls, async (file) => {
    for (let at = 0; at < 6 * UNIT; at += 0.75 * UNIT) await file.evict(at, 0.75 * UNIT);
    assert.equal(
      dropped,
      [0, 1, 2, 3].map((index) => ({ position: index * UNIT, length: UNIT })),
    );
  });
});

test("keeps bytes that are being sent", async () => {
  const { calls, dropped } = recording();
  await withFile(calls, async (file) => {
    const lease = file.view(UNIT + 100, 100);
    await file.evict(0, UNIT);
    await file.evict(UNIT, UNIT);
    lease.release();
    assert.equal(dropped, [{ position: 0, length: UNIT }]);
  });
});

test("a lost write that the writeback finds fails concurrent and later syncs", async () => {
  const result = Promise.withResolvers<boolean>();
  const { calls, dropped } = recording(() => result.promise);
  await withFile(calls, async (file) => {
    const syncing = failureOf(file.sync());
    const evicting = failureOf(file.evict(0, UNIT));
    // These syncs of the same bytes outlast the system call of the first one.
    const other = await diskFiles({ clock: new SimulatedClock() }).open(file.path);
    for (let i = 0; i < 3; i++) await other.sync();
    await other.close();
    result.resolve(false);
    const failures = [await syncing, await evicting, await failureOf(file.sync())];
    assert.equal(failures.map(isDiskFault), [true, true, true]);
    assert.equal(dropped, []);
  });
});

test("keeps the pages if a concurrent or earlier sync has failed", () =>
  inTemporaryDirectory(async (directory) => {
    const { calls: eviction, dropped } = recording();
    const files = diskFiles({ clock: new SimulatedClock(), kernel: { ...kernel, eviction } });
    // This device accepts writes, but cannot be synced.
    symlinkSync("/dev/null", join(directory, "file"));
    const file = (await files.open(join(directory, "file"))) as Evictable;
    file.write([CONTENT], 0);
    const syncing = failureOf(file.sync());
    await file.evict(0, UNIT);
    assert.ok(isDiskFault(await syncing));
    await file.evict(0, UNIT);
    await file.close();
    assert.equal(dropped, []);
  }));

test("bytes are cold while their pages are being freed", async () => {
  const [begun, ended] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()];
  const dropPages = () => {
    begun.resolve();
    return ended.promise;
  };
  await withFile({ ...recording().calls, dropPages }, async (file) => {
    const evicting = file.evict(0, UNIT);
    await begun.promise;
    assert.equal([file.isInMemory(0, 1), file.isInMemory(UNIT, 1)], [false, true]);
    ended.resolve();
    await evicting;
  });
});

test("a writeback that could not be called does not fail later syncs", () =>
  withFile(recording(() => Promise.reject(new Fault("process", "ENOMEM"))).calls, async (file) => {
    assert.instance(await failureOf(file.evict(0, UNIT)), Fault);
    assert.is(await failureOf(file.sync()), undefined);
  }));

test("does nothing if the kernel lacks the calls", () =>
  withFile(undefined, async (file) => {
    await file.evict(0, file.size);
    assert.is(file.isInMemory(0, file.size), true);
  }));

test.run();
