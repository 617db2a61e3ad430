// A reactor's files report a failed background sync to its log directories.

import { requiring } from "@odradek/base/testing/requirements";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { isOffline, online } from "../directories/log_directories.ts";
import { MetadataProgress } from "./progress.ts";
import { reactorFiles } from "./reactor_files.ts";

const test = suite("reactors/reactor_files");
const linuxTest = requiring(test, process.platform === "linux", "Linux");

linuxTest("a background sync that fails after a move takes the log directory offline", async () => {
  const directory = { path: "/dev", offline: online() };
  const progress = MetadataProgress.of(1).memory;
  const logged = Promise.withResolvers<unknown>();
  const error = (_: unknown, line?: unknown): void => logged.resolve(line);
  const disk = reactorFiles(
    { links: [null], directories: [directory], descriptorsMax: 1, progress },
    { others: [], isGathered: () => true, logger: { error } },
  );
  // This device accepts writes, but cannot be pinned or synced. The second write evicts the first.
  const files = [disk.known("/dev/null", 0), disk.known("/dev/null", 0)];
  for (const file of files) file.write([new Uint8Array(1)], 0);
  // A move to another reactor closes the files without a sync.
  const closed = files.map((file) => file.close());
  assert.not.ok(isOffline(directory), "the sync is still in progress");
  await Promise.all(closed);
  assert.match(`${await logged.promise}`, 'Cannot sync "/dev/null"');
  assert.ok(isOffline(directory));
});

test.run();
