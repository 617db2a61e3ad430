// A failed background sync is reported, although no later operation uses its file.

import { requiring } from "@odradek/base/testing/requirements";
import { SimulatedClock } from "@odradek/base/testing/simulated_clock";
import { diskFiles } from "@odradek/log/disk/files";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { isOffline } from "./log_directories.ts";
import { lostWriteHandler } from "./lost_writes.ts";

const test = suite("directories/lost_writes");
const linuxTest = requiring(test, process.platform === "linux", "Linux");

linuxTest("a failed background sync takes its log directory offline", async () => {
  const directories = ["/d", "/dev"].map((path) => ({
    path,
    offline: new Int32Array(new SharedArrayBuffer(8)),
  }));
  const lines: unknown[] = [];
  const error = (_: unknown, line?: unknown): void => void lines.push(line);
  const lostWrite = lostWriteHandler(directories, { error });
  const clock = new SimulatedClock();
  const disk = diskFiles({ clock, descriptorsMax: 1, pinsMax: () => 0, lostWrite });
  // This device accepts writes, but its syncs fail. The files overflow the queue of syncs.
  const files = Array.from({ length: 40 }, () => disk.known("/dev/null", 0));
  for (const file of files) file.write([new Uint8Array(1)], 0);
  // A move to another reactor closes the files without a sync.
  for (const file of files) await file.close();
  assert.equal(directories.map(isOffline), [false, true]);
  assert.is(lines.length, 1);
  assert.match(`${lines[0]}`, 'offline until the next start: Cannot sync "/dev/null"');
});

test.run();
