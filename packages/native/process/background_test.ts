// The scheduling policy of a background thread.

import { once } from "node:events";
import { readFileSync } from "node:fs";
import { isMainThread, parentPort, Worker } from "node:worker_threads";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { runInBackground, yieldToRequests } from "./background.ts";

const test = suite("background threads");

/** The fields 19 and 41 of the calling thread's stat file. */
function scheduling() {
  const fields = readFileSync("/proc/thread-self/stat", "latin1").split(") ")[1]?.split(" ") ?? [];
  return { nice: Number(fields[16]), policy: Number(fields[38]) };
}

test("only the calling thread changes its nice value and its policy", async () => {
  if (process.platform !== "linux") return assert.is(runInBackground(), false);
  const before = scheduling();
  const [inWorker] = await once(new Worker(import.meta.filename), "message");
  assert.equal(inWorker, { isSet: true, nice: Math.min(19, before.nice + 10), policy: 3 });
  assert.equal(scheduling(), before);
});

if (isMainThread) test.run();
else {
  yieldToRequests();
  parentPort?.postMessage({ isSet: runInBackground(), ...scheduling() });
}
