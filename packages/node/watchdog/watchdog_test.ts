// The watchdog in simulated time, with disks that are slow, hung or merely busy.

import { Fault, type Files, sleep } from "@odradek/base";
import { SimulatedClock } from "@odradek/base/testing/simulated_clock";
import { memoryFiles } from "@odradek/log/memory/memory_files";
import { DirectoryOperations, watchedDirectory } from "@odradek/log/watch/directory_operations";
import { DiskWatch } from "@odradek/log/watch/disk_watch";
import type { Logger } from "@odradek/network";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { parseDeviceActivity } from "./block_devices.ts";
import { type DeviceActivity, DirectoryProgress } from "./directory_progress.ts";
import { Watchdog } from "./watchdog.ts";

const test = suite("Watchdog");

interface World {
  /** How long each rename, removal, listing and sync takes. */
  diskMs: number;
  standstill?: string | undefined;
  position?: number | undefined;
  arePeersFenced?: boolean;
  device?: () => DeviceActivity;
}

/** A node with the directories /a and /b, which it could do without, and /metadata. */
async function bench(world: World) {
  const clock = new SimulatedClock();
  const memory = memoryFiles(clock);
  const slowly = (): Promise<void> => sleep(clock, world.diskMs);
  const known: Files["known"] = (path, size) => ({ path, size, sync: slowly }) as never;
  const watched = ["/a", "/b", "/metadata"].map((path) => watchedDirectory(path, 1));
  const disks = new DiskWatch(watched, { index: 0, count: 1, awaitsSyncs: false });
  const [lines, offline, halts] = [[] as string[], [] as string[], [] as string[]];
  const log = (...line: unknown[]): void => void lines.push(String(line.at(-1)));
  const watchdog = new Watchdog({
    clock,
    logger: { warn: log, error: log } as Logger,
    timeoutMs: 30_000,
    standstill: () => world.standstill,
    sources: [{ kind: "metadata", subject: "the metadata apply", position: () => world.position }],
    directories: watched.map(
      (one) => new DirectoryProgress(new DirectoryOperations(one), () => world.device?.()),
    ),
    isDispensable: (path) => path !== "/metadata",
    arePeersFenced: () => world.arePeersFenced === true,
    takeOffline: (path) => {
      offline.push(path);
      disks.abortHung();
    },
    silent: () => undefined,
    halted: ({ message }) => void halts.push(message),
  });
  await watchdog.watchStart(() => Promise.resolve());
  const list = () => slowly().then(() => []);
  const slow = { ...memory, known, list, rename: slowly, remove: slowly };
  const files = disks.files(slow);
  const quorumFiles = new DiskWatch(watched).files(slow);
  const until = (seconds: number): Promise<void> => clock.runUntil(seconds * 1000);
  return { clock, files, quorumFiles, watchdog, lines, offline, halts, until };
}

test("Watchdog stops heartbeats for a stalled change, and resumes them afterwards", async () => {
  const { files, watchdog, lines, offline, until } = await bench({ diskMs: 20_000 });
  const renamed = files.rename("/a/x", "/a/y");
  await until(3);
  assert.is(watchdog.heartbeatObstacle, undefined);
  await until(3.6);
  assert.match(watchdog.heartbeatObstacle ?? "", 'directory "/a" have made no progress for 3 s');
  await until(21);
  await renamed;
  assert.is(watchdog.heartbeatObstacle, undefined);
  assert.equal([offline, watchdog.livenessFailures, watchdog.stalls.count("disk")], [[], [], 1]);
  assert.match(lines.join("\n"), /^Stall detected: .*\nThe stall of directory "\/a" is over/);
});

test("Watchdog takes a hung directory offline, and needs a restart once it is back", async () => {
  const { files, watchdog, offline, until } = await bench({ diskMs: 60_000 });
  const outcome = files.rename("/a/x", "/a/y").catch((error: unknown) => error);
  await until(30);
  assert.equal(offline, []);
  await until(31);
  assert.equal(offline, ["/a"]);
  assert.instance(await outcome, Fault);
  assert.equal([watchdog.heartbeatObstacle, watchdog.livenessFailures], [undefined, []]);
  await until(61);
  assert.match(watchdog.livenessFailures.join(), '"/a" responds again');
});

test("Watchdog allows heartbeats during stalled background work for 10 s", async () => {
  const { files, watchdog, offline, until } = await bench({ diskMs: 40_000 });
  void files.known("/metadata/x", 100).sync();
  await until(9);
  assert.equal([watchdog.heartbeatObstacle, watchdog.stalls.count("disk")], [undefined, 1]);
  await until(12);
  assert.ok(watchdog.heartbeatObstacle);
  assert.equal(watchdog.livenessFailures, []);
  await until(32);
  assert.equal([offline, watchdog.livenessFailures.length], [[], 1]);
  await until(41);
  assert.equal([watchdog.heartbeatObstacle, watchdog.livenessFailures], [undefined, []]);
});

test("Watchdog stops heartbeats while the metadata log cannot be synced", async () => {
  const { quorumFiles, watchdog, until } = await bench({ diskMs: 20_000 });
  void quorumFiles.known("/metadata/__cluster_metadata-0/0.log", 100).sync();
  await until(4);
  assert.match(watchdog.heartbeatObstacle ?? "", 'directory "/metadata"');
});

test("Watchdog stops heartbeats while reads are stalled", async () => {
  const { files, watchdog, until } = await bench({ diskMs: 20_000 });
  void files.list("/a");
  await until(4);
  assert.match(watchdog.heartbeatObstacle ?? "", 'directory "/a"');
});

test("Watchdog takes no directory offline while several are stalled", async () => {
  const { files, watchdog, offline, until } = await bench({ diskMs: 60_000 });
  for (const path of ["/a/x", "/b/x"]) void files.remove(path);
  await until(50);
  assert.equal([offline, watchdog.livenessFailures.length], [[], 2]);
});

test("Watchdog keeps a hung directory for five minutes while all peers are fenced", async () => {
  const { files, offline, until } = await bench({ diskMs: 3_600_000, arePeersFenced: true });
  files.remove("/a/x").catch(() => undefined);
  await until(299);
  assert.equal(offline, []);
  await until(302);
  assert.equal(offline, ["/a"]);
});

test("Watchdog sees no stall in a long queue that moves, or in a large sync", async () => {
  const world = { diskMs: 2000 };
  const { files, lines, until } = await bench(world);
  for (let i = 0; i < 500; i++) void files.rename("/a/x", "/a/y");
  await until(100);
  world.diskMs = 200_000;
  void files.known("/b/x", 1 << 30).sync();
  await until(400);
  assert.equal(lines, []);
});

test("Watchdog waits for ten minutes for an operation whose device completes writes", async () => {
  let writes = 1;
  const device = (): DeviceActivity => ({ reads: 0, writes: writes++ });
  const { files, lines, offline, until } = await bench({ diskMs: 3_600_000, device });
  files.remove("/a/x").catch(() => undefined);
  await until(600);
  assert.equal(lines, []);
  await until(632);
  assert.equal(offline, ["/a"]);
});

test("Watchdog does not excuse a large sync whose device only reads", async () => {
  let reads = 1;
  const device = (): DeviceActivity => ({ reads: reads++, writes: 1 });
  const { files, offline, until } = await bench({ diskMs: 3_600_000, device });
  files
    .known("/a/x", 1 << 30)
    .sync()
    .catch(() => undefined);
  await until(32);
  assert.equal(offline, ["/a"]);
});

test("Watchdog blames no disk for the time in which a thread stands still", async () => {
  const world: World = { diskMs: 62_000, standstill: "thread reactor-0 has not moved" };
  const { files, watchdog, offline, until } = await bench(world);
  void files.remove("/a/x");
  await until(60);
  assert.equal(watchdog.livenessFailures, ["thread reactor-0 has not moved"]);
  world.standstill = undefined;
  await until(70);
  assert.equal([offline, watchdog.livenessFailures, watchdog.stalls.count("thread")], [[], [], 1]);
});

test("Watchdog does not report a disk's stall as over when a thread blocks too", async () => {
  const world: World = { diskMs: 60_000 };
  const { files, watchdog, until } = await bench(world);
  void files.remove("/a/x");
  await until(5);
  world.standstill = "thread reactor-0 has not moved";
  await until(8);
  assert.equal(
    watchdog.stalls.current.map(({ kind }) => kind),
    ["thread", "disk"],
  );
});

test("Watchdog finds nothing overdue after a pause of the process", async () => {
  const { clock, files, lines, until } = await bench({ diskMs: 3000 });
  void files.rename("/a/x", "/a/y");
  await until(1.2);
  const monotonic = clock.monotonic.bind(clock);
  clock.monotonic = () => monotonic() + 3_600_000;
  await until(10);
  assert.equal(lines, []);
});

test("Watchdog reports a metadata apply only while it takes no steps", async () => {
  const world: World = { diskMs: 0 };
  const { watchdog, until } = await bench(world);
  for (let second = 4; second <= 100; second += 4) {
    world.position = second;
    await until(second);
  }
  assert.is(watchdog.stalls.count("metadata"), 0);
  await until(103);
  assert.match(watchdog.heartbeatObstacle ?? "", "the metadata apply has made no progress");
  assert.equal(watchdog.livenessFailures, []);
  await until(133);
  assert.is(watchdog.livenessFailures.length, 1);
});

test("Watchdog lets a metadata apply wait for ten minutes for a slow disk", async () => {
  let writes = 1;
  const device = (): DeviceActivity => ({ reads: 0, writes: writes++ });
  const { files, watchdog, lines, until } = await bench({ diskMs: 400_000, device, position: 7 });
  void files.known("/a/x", 1 << 30).sync();
  await until(300);
  void files.known("/a/y", 1 << 30).sync();
  await until(600);
  assert.equal(lines, []);
  await until(610);
  assert.is(watchdog.stalls.count("metadata"), 1);
});

test("Watchdog ends a shutdown that a hung disk blocks", async () => {
  const { files, watchdog, halts, until } = await bench({ diskMs: 3_600_000 });
  void watchdog.watchShutdown(() => files.remove("/metadata/x"));
  await until(11);
  assert.match(
    halts.join(),
    /^Cannot shut down cleanly: disk operations in directory "\/metadata"/,
  );
  assert.ok(watchdog.mayBeBlocked);
});

test("Watchdog lets a long shutdown leave metadata unapplied", async () => {
  const { clock, watchdog, halts, until } = await bench({ diskMs: 0, position: 7 });
  void watchdog.watchShutdown(() => sleep(clock, 60_000));
  await until(61);
  assert.equal(halts, []);
});

test("parseDeviceActivity adds writes, discards and flushes, and ignores empty statistics", () => {
  const text = "   7 0 0 0   20 0 0 0 1 0 0 300 0 0 0 4000 0\n";
  assert.equal(parseDeviceActivity(text), { reads: 7, writes: 4320 });
  assert.is(parseDeviceActivity("0 0 0 0 0 0 0 0 0 0 0\n"), undefined);
});

test.run();
