// The reserve and the ballast of a volume, as its free space changes.

import { seededRandom, ZERO_UUID } from "@odradek/base";
import { SimulatedClock } from "@odradek/base/testing/simulated_clock";
import { isFull, online, reserveBytesOf, unusableDirectory } from "@odradek/broker";
import { scratchVolumeOf } from "@odradek/broker/directories/free_space";
import { SimulatedDisk } from "@odradek/log/testing/simulated_disk";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { lockDirectories } from "../directories.ts";
import { defaultReserveBytes } from "./reserve.ts";
import { VolumeMonitor } from "./volume_monitor.ts";

const test = suite("volumes/volume_monitor");

const KIB = 1024;
const MIB = 1024 * KIB;
const BALLAST = "/data/.odradek_ballast";

async function monitored(totalBytes: number, reserveBytes: number | null = null) {
  const clock = new SimulatedClock();
  const disk = new SimulatedDisk({ clock, random: seededRandom(1) });
  const files = disk.mount();
  await clock.runFor(files.makeDirectory("/data"));
  let endLimit = disk.faults.limit("/data", totalBytes);
  const directory = { ...unusableDirectory("/data", ZERO_UUID), offline: online() };
  const lines: string[] = [];
  const log = (line: unknown): void => void lines.push(String(line));
  const logger = { info: log, warn: log, error: log };
  const options = { path: "/data", directory, reserveBytes, files, clock, logger };
  const monitor = new VolumeMonitor(options);
  const pass = (ms: number) => clock.runUntil(clock.monotonic() + ms);
  monitor.start();
  await pass(100);
  return {
    ...options,
    lines,
    monitor,
    pass,
    hasBallast: () => disk.find(BALLAST) !== undefined,
    /** Lets a foreign file leave this much free, and waits for a measurement. */
    async leaveFree(bytes: number) {
      await clock.runFor(files.remove("/data/foreign"));
      const foreign = new Uint8Array(totalBytes - disk.faults.usedBytes("/data") - bytes);
      endLimit();
      await clock.runFor(files.writeWhole("/data/foreign", foreign));
      endLimit = disk.faults.limit("/data", totalBytes);
      await pass(1100);
    },
  };
}

test("defaultReserveBytes suits small and large volumes", () => {
  const totalsMiB = [16, 1024, 20_000, 10_000_000];
  const reservesMiB = totalsMiB.map((total) => defaultReserveBytes(total * MIB) / MIB);
  assert.equal(reservesMiB, [2, 64, 200, 1024]);
});

test("a volume is full below its reserve, until a quarter more is free", async () => {
  const { directory, leaveFree, lines, hasBallast } = await monitored(MIB);
  assert.is(reserveBytesOf(directory), 128 * KIB);
  const steps = [
    [130, false],
    [120, true],
    [150, true],
    [170, false],
  ] as const;
  for (const [freeKiB, expected] of steps) {
    await leaveFree(freeKiB * KIB);
    assert.equal([isFull(directory), hasBallast()], [expected, true], `${freeKiB} KiB`);
  }
  assert.is(lines.length, 2);
  assert.match(lines[0] ?? "", "produced records are rejected");
});

test("a reserve that is larger than its volume is named as the thing to change", async () => {
  const { lines } = await monitored(MIB, 2 * MIB);
  assert.match(lines.join(), "lower the reserve and restart, since the volume has only 1048576");
});

test("the ballast goes when the reserve is exhausted, and returns with free space", async () => {
  const { directory, leaveFree, hasBallast, pass } = await monitored(MIB);
  await leaveFree(0);
  await pass(5000);
  assert.equal([isFull(directory), hasBallast()], [true, false]);
  await leaveFree(512 * KIB);
  assert.equal([isFull(directory), hasBallast()], [false, true]);
});

test("a large volume gets its ballast only after the start", async () => {
  const { hasBallast, pass } = await monitored(2 ** 39);
  assert.not(hasBallast());
  await pass(70_000);
  assert.ok(hasBallast());
});

test("a reserve of 0 rejects nothing and keeps no ballast", async () => {
  const { directory, leaveFree, hasBallast } = await monitored(MIB, 0);
  await leaveFree(0);
  assert.equal([isFull(directory), hasBallast()], [false, false]);
});

test("a start deletes the ballast only if the volume is full", async () => {
  for (const freeKiB of [0, 512]) {
    const { monitor, leaveFree, files, clock, hasBallast } = await monitored(MIB);
    monitor.stop();
    await leaveFree(freeKiB * KIB);
    await clock.runFor(lockDirectories(files, ["/data"]));
    assert.is(hasBallast(), freeKiB > 0);
  }
});

test("the files of a compaction may take half of the reserve before a volume is full", async () => {
  const { directory, leaveFree } = await monitored(MIB);
  scratchVolumeOf(directory).claimedKib[0] = 100;
  await leaveFree(70 * KIB);
  assert.not(isFull(directory));
  await leaveFree(60 * KIB);
  assert.ok(isFull(directory));
});

test("the ballast stays while another process is still filling the volume", async () => {
  const { leaveFree, hasBallast, pass } = await monitored(MIB);
  for (const freeKiB of [30, 20, 10]) {
    await leaveFree(freeKiB * KIB);
    assert.ok(hasBallast(), `${freeKiB} KiB`);
  }
  await pass(1100);
  assert.not(hasBallast());
});

test.run();
