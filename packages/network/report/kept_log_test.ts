// The kept log on a real disk: its size, the order of the lines of several threads, and full disks.

import { execFileSync } from "node:child_process";
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync } from "node:fs";
import { open } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Worker } from "node:worker_threads";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { QUEUE_BYTES } from "../output/line_queue.ts";
import { KeptLog, type KeptLogState } from "./kept_log.ts";

const test = suite<{ folder: string }>("kept log");

test.before.each((context) => {
  context.folder = mkdtempSync(join(tmpdir(), "odradek-kept-"));
});
test.after.each(({ folder }) => rmSync(folder, { recursive: true, force: true }));

function textIn(folder: string): string {
  return readdirSync(folder)
    .sort()
    .map((name) => readFileSync(join(folder, name), "utf8"))
    .join("");
}

/** A thread that writes so many lines. */
async function writeElsewhere(state: KeptLogState, count: number): Promise<void> {
  const module = JSON.stringify(import.meta.resolve("./kept_log.ts"));
  const script = `
    const { workerData } = require("node:worker_threads");
    import(${module}).then(({ KeptLog }) => {
      const log = KeptLog.of(workerData);
      for (let i = 0; i < ${count}; i++) log.write("there " + i + "\\n");
    });`;
  const worker = new Worker(script, { eval: true, workerData: state });
  await new Promise((resolve, reject) => worker.once("exit", resolve).once("error", reject));
}

test("KeptLog writes nothing before the directory may be used, and then all", async ({
  folder,
}) => {
  const log = KeptLog.of(KeptLog.stateIn(folder));
  log.write("early\n");
  assert.equal(readdirSync(folder), []);
  log.begin();
  log.write("late\n");
  await log.writer?.drained();
  assert.equal(readdirSync(folder), ["odradek-000001-000000.log"]);
  assert.is(textIn(folder), "early\nlate\n");
  const next = KeptLog.of(KeptLog.stateIn(folder));
  next.begin();
  await next.writer?.drained();
  assert.is(readdirSync(folder).length, 1, "a run without lines leaves no file");
  next.write("again\n");
  await next.writer?.drained();
  assert.is(textIn(folder), "early\nlate\nagain\n");
});

test("KeptLog keeps the last 4 MB of all threads, each thread's lines in order", async ({
  folder,
}) => {
  const state = KeptLog.stateIn(folder);
  const log = KeptLog.of(state);
  log.begin();
  const line = `${"x".repeat(1023)}\n`;
  for (let i = 0; i < 7000; i++) {
    log.write(line);
    if (i % 700 === 0) await log.writer?.drained();
  }
  await writeElsewhere(state, 100);
  log.write("the last\n");
  await log.writer?.drained();
  const text = textIn(folder);
  assert.ok(text.length >= 4 << 20 && text.length <= 5 << 20, `${text.length} bytes`);
  const there = Array.from({ length: 100 }, (_, i) => `there ${i}\n`).join("");
  assert.ok(text.endsWith(`${line}${there}the last\n`));
});

test("KeptLog does without a disk that fails, and goes on when it is back", async ({ folder }) => {
  const missing = join(folder, "missing");
  const log = KeptLog.of(KeptLog.stateIn(missing));
  log.begin();
  const line = `${"x".repeat(QUEUE_BYTES / 1024 - 1)}\n`;
  for (let i = 0; i < 1030; i++) log.write(line);
  await log.writer?.drained();
  mkdirSync(missing);
  log.write("waits\n");
  await log.writer?.drained();
  assert.equal(readdirSync(missing), [], "it is not retried with each line");
  log.write("last\n", { isLast: true });
  const lines = textIn(missing).trim().split("\n");
  assert.match(lines[1024] ?? "", "6 lines before this one could not be written to the log file");
  assert.equal(lines.slice(1025), ["waits", "last"]);
});

test("KeptLog writes a last line at once, and nothing twice", async ({ folder }) => {
  const log = KeptLog.of(KeptLog.stateIn(folder));
  log.write("in flight\n");
  log.begin();
  log.write("last\n", { isLast: true });
  assert.is(textIn(folder), "in flight\nlast\n");
  log.write("after all\n");
  await log.writer?.drained();
  assert.is(textIn(folder), "in flight\nlast\nafter all\n");
});

test("KeptLog does not block the thread while its file blocks", async ({ folder }) => {
  const log = KeptLog.of(KeptLog.stateIn(folder));
  log.begin();
  // Opening a FIFO that has no reader blocks like a frozen file system.
  const fifo = join(folder, "odradek-000001-000000.log");
  execFileSync("mkfifo", [fifo]);
  log.write("blocked\n");
  await log.writer?.drained();
  assert.is(log.writer?.isStalled, true);
  log.write("last\n", { isLast: true });
  await (await open(fifo, "r")).close();
});

test.run();
