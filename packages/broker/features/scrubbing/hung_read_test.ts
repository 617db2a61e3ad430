// The watchdog sees a read of the scrubber that never returns. A named pipe stands in for the disk.

import { execFileSync } from "node:child_process";
import { closeSync, mkdtempSync, openSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { setTimeout as delay } from "node:timers/promises";
import { requiring } from "@odradek/base/testing/requirements";
import { CompactionShare } from "@odradek/log";
import { verifySegment } from "@odradek/log/scrub/verify_job";
import { segmentFileName } from "@odradek/log/segments/parts";
import { DirectoryOperations, watchedDirectory } from "@odradek/log/watch/directory_operations";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { jobClient } from "../../reactors/jobs/client.ts";
import { pooledJobs } from "../../reactors/jobs.ts";

const test = suite("scrubbing/hung read");
const onLinux = requiring(test, process.platform === "linux", "Linux");

onLinux("a verification that hangs counts as a read in flight", async () => {
  const directory = mkdtempSync(`${tmpdir()}/odradek-scrub-`);
  const pipe = `${directory}/${segmentFileName(0, "log")}`;
  execFileSync("mkfifo", [pipe]);
  const watched = watchedDirectory(directory, 1);
  const operations = new DirectoryOperations(watched);
  const pool = pooledJobs({ threadsMax: 1 });
  const segment = { directory, baseOffset: 0, endOffset: 1, sizeBytes: 100, epochs: [] };
  const request = { ...segment, batchBytesMax: 100, rate: new CompactionShare().memory };
  const signal = AbortSignal.timeout(30_000);
  const verifying = jobClient([watched], pool.runBatch).run(verifySegment, request, signal);
  try {
    // The job first fails to open the two indexes.
    while (operations.completed("read") < 2 || operations.isIdle) await delay(5, 0, { signal });
    operations.nextGeneration("read");
    assert.is(operations.previousInFlight("read"), 1);
  } finally {
    const writer = openSync(pipe, "r+");
    await Promise.allSettled([verifying]);
    closeSync(writer);
    await pool.close();
    rmSync(directory, { recursive: true });
  }
});

test.run();
