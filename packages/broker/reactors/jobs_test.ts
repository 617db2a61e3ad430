// Jobs on threads of the pool: found by module and name, their arguments and results cloned.

import { writeFile } from "node:fs/promises";
import { mock } from "node:test";
import { threadId } from "node:worker_threads";
import { Fault, type Job } from "@odradek/base";
import { inTemporaryDirectory } from "@odradek/log/testing/temporary";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { pooledJobs } from "./jobs.ts";
import * as jobs from "../testing/jobs.ts";

const test = suite("reactors/jobs");

async function withPool(use: (pool: ReturnType<typeof pooledJobs>) => Promise<void>) {
  const pool = pooledJobs({ threadsMax: 1 });
  try {
    await use(pool);
  } finally {
    await pool.close();
  }
}

test("pooledJobs.run carries a job out on another thread, with files of its own", () =>
  withPool(async (pool) => {
    assert.not(pool.hasThreads);
    const done = await pool.run(jobs.sumOf, { numbers: [1, 2, 3] });
    assert.ok(pool.hasThreads);
    assert.is(done.sum, 6);
    assert.ok(done.hasFiles);
    assert.is.not(done.threadId, threadId);
  }));

test("pooledJobs.run rejects with what the job threw, and the pool goes on", () =>
  withPool(async (pool) => {
    const failed = await pool.run(jobs.failing, "why").catch((error: unknown) => error);
    assert.instance(failed, Error);
    assert.match((failed as Error).message, /why/);
    assert.is((await pool.run(jobs.sumOf, { numbers: [4] })).sum, 4);
  }));

test("a job that exceeds the heap limit fails alone, and its error names the remedy", async () => {
  const pool = pooledJobs({ threadsMax: 1, heapBytes: 2 ** 25 });
  try {
    const failed = await pool.run(jobs.leaking, undefined).catch((error: unknown) => error);
    assert.match((failed as Error).message, /leaking .* 33554432 bytes; give the node more memory/);
    assert.is((await pool.run(jobs.sumOf, { numbers: [4] })).sum, 4);
  } finally {
    await pool.close();
  }
});

test("the buffers that a job has read do not accumulate", () =>
  withPool(async (pool) => {
    const peakBytes = await inTemporaryDirectory(async (folder) => {
      await writeFile(`${folder}/file`, new Uint8Array(2 ** 21));
      return await pool.run(jobs.readingSlowly, `${folder}/file`);
    });
    assert.ok(peakBytes < 32 * 2 ** 20, `${peakBytes} bytes`);
  }));

test("pooledJobs.run rejects with a Fault if the job threw one", () =>
  withPool(async (pool) => {
    for (const job of [jobs.faulty, jobs.briefFaulty]) {
      const failed = await pool.run(job, "no space left").catch((error: unknown) => error);
      assert.instance(failed, Fault);
      const { kind, message } = failed as Fault;
      assert.equal([kind, message], ["disk full", "no space left"]);
    }
  }));

test("pooledJobs.run of many brief jobs gives each its own outcome", () =>
  withPool(async (pool) => {
    const sums = Array.from({ length: 40 }, (_, i) => pool.run(jobs.briefSumOf, { numbers: [i] }));
    const failed = pool.run(jobs.briefFailing, "why").catch((error: unknown) => error);
    const last = pool.run(jobs.briefSumOf, { numbers: [40] });
    const done = await Promise.all([...sums, last]);
    assert.equal(done.map(({ sum }) => sum), Array.from({ length: 41 }, (_, i) => i));
    assert.ok(done.every((one) => one.threadId !== threadId));
    assert.match((await failed as Error).message, /why/);
  }));

test("pooledJobs.run rejects when the signal aborts", () =>
  withPool(async (pool) => {
    const stop = new AbortController();
    const running = pool.run(jobs.endless, undefined, stop.signal).catch((error) => error);
    stop.abort();
    assert.instance(await running, Error);
  }));

test("pooledJobs.run of a job that its module does not export", () =>
  withPool(async (pool) => {
    const unknown: Job<unknown, unknown> = { ...jobs.sumOf, name: "unknown", run: () => 0 };
    const failed = await pool.run(unknown, {}).catch((error) => error);
    assert.match((failed as Error).message, /exports the job/);
  }));

test("pooledJobs releases an idle thread, but keeps one for a job that recurs", async () => {
  mock.timers.enable({ apis: ["setTimeout"] });
  try {
    await withPool(async (pool) => {
      const threadIds = new Set<number>();
      for (let round = 0; round < 8; round++) {
        threadIds.add((await pool.run(jobs.sumOf, { numbers: [] })).threadId);
        mock.timers.tick(15_000);
        if (round === 0) assert.not(pool.hasThreads);
      }
      assert.is(threadIds.size, 3);
    });
  } finally {
    mock.timers.reset();
  }
});

test("pooledJobs.close of a pool that had nothing to do", () => withPool(() => Promise.resolve()));

test.run();
