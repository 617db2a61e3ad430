// The cancellation contract of the Jobs port, and the workers that several reactors share.

import { mkdtempSync, readdirSync, readFileSync, readlinkSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { setImmediate as nextTurn } from "node:timers/promises";
import { type Jobs, systemClock } from "@odradek/base";
import { inlineJobs } from "@odradek/base/inline_jobs";
import { diskFiles } from "@odradek/log/disk/files";
import { DirectoryOperations, watchedDirectory } from "@odradek/log/watch/directory_operations";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { briefSumOf, type Scribbling, scribble, sumOf } from "../../testing/jobs.ts";
import { jobClient } from "./client.ts";
import { pooledJobs } from "../jobs.ts";

const test = suite("jobClient");

const directory = mkdtempSync(`${tmpdir()}/odradek-jobs-`);
const watched = watchedDirectory(directory, 2);
const pool = pooledJobs({ threadsMax: 1 });
const client = (): Jobs => jobClient([watched, watchedDirectory("/other", 2)], pool.runBatch);
const here = { directory, numbers: [1] };
const elsewhere = { directory: "/other", numbers: [1] };

test.after(async () => {
  await pool.close();
  rmSync(directory, { recursive: true });
});

async function started(jobs: Jobs, between: Scribbling["between"], lane: object = {}) {
  const [cells, stop] = [new Int32Array(new SharedArrayBuffer(8)), new AbortController()];
  const running = jobs.run({ ...scribble, ...lane }, { directory, cells, between }, stop.signal);
  await Promise.race([running, Atomics.waitAsync(cells, 0, 0).value]);
  return {
    threadId: Atomics.load(cells, 0) - 1,
    async cancel(): Promise<void> {
      stop.abort("deleted");
      assert.is(await running.catch((error: unknown) => error), "deleted");
    },
    unblock(): void {
      Atomics.store(cells, 1, 1);
      Atomics.notify(cells, 1);
    },
  };
}

async function expectNoLeak(): Promise<void> {
  assert.ok(new DirectoryOperations(watched).isIdle);
  if (process.platform !== "linux") return;
  const isOpen = (fd: string): boolean => {
    try {
      return readlinkSync(`/proc/self/fd/${fd}`).startsWith(directory);
    } catch {
      return false;
    }
  };
  assert.not(readdirSync("/proc/self/fd").some(isOpen));
  // The thread pool unmaps in the background.
  const deadline = AbortSignal.timeout(10_000);
  while (readFileSync("/proc/self/maps", "utf8").includes(directory)) {
    await nextTurn(undefined, { signal: deadline });
  }
}

test("a cancelled job releases its files, and its thread serves the next job", async () => {
  for (const between of ["nothing", "sleep"] as const) {
    const job = await started(client(), between);
    await job.cancel();
    await expectNoLeak();
    assert.is((await client().run(sumOf, here)).threadId, job.threadId);
  }
});

test("inlineJobs cancels a job too", async () => {
  await (await started(inlineJobs(diskFiles({ clock: systemClock })), "sleep")).cancel();
  await expectNoLeak();
});

test("a blocked job is awaited, but delays no other directory or cancellation", async () => {
  const blocked = await started(client(), "block");
  let isCancelled = false;
  const cancelled = blocked.cancel().then(() => (isCancelled = true));
  const [cells, stop] = [new Int32Array(new SharedArrayBuffer(8)), new AbortController()];
  const queued = client().run(scribble, { directory, cells, between: "sleep" }, stop.signal);
  await client().run(briefSumOf, elsewhere);
  stop.abort("moved");
  assert.is(await queued.catch((error: unknown) => error), "moved");
  assert.not(isCancelled);
  blocked.unblock();
  await cancelled;
  await client().run(sumOf, here);
  assert.is(cells[0], 0, "the queued job never starts");
  assert.equal([...readFileSync(`${directory}/scribbled`)], [1]);
  await expectNoLeak();
});

test("paced jobs of a directory share a thread, and are cancelled separately", async () => {
  const paced = () => started(client(), "sleep", { isPaced: true });
  const all = [...(await Promise.all([paced(), paced()])), await paced()];
  assert.is(new Set(all.map(({ threadId }) => threadId)).size, 1);
  for (const job of all) await job.cancel();
  await expectNoLeak();
});

test("long jobs reuse one thread across reactors and directories, unless it is busy", async () => {
  const long = { ...sumOf, isLong: true };
  const { threadId } = await client().run(long, elsewhere);
  const blocked = await started(client(), "block", { isLong: true });
  const other = await client().run(long, elsewhere);
  blocked.unblock();
  await blocked.cancel();
  assert.equal([blocked.threadId, other.threadId === threadId], [threadId, false]);
});

test.run();
