// Tests that the parser's thread is replaced when a job takes too long or too much memory.
// Runs in test:full.

import { systemClock } from "@odradek/base";
import { test } from "uvu";
import * as assert from "uvu/assert";
import { ParserThread } from "./parser_thread.ts";

/** Stands in for `parser.ts`, whose own limits keep a real schema from getting this far. */
const PARSER = `
  import { parentPort } from "node:worker_threads";
  parentPort.on("message", ({ ask, argument: [, { text }] }) => {
    if (text === "spin") Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0);
    for (const held = []; text === "allocate"; ) held.push(new Array(1e6).fill(0));
    parentPort.postMessage({ answer: ask, result: { text } });
  });`;

test("ParserThread fails only the job that exceeds a limit", async () => {
  let expire = (): void => undefined;
  const schedule = (_: number, task: () => void) => {
    expire = task;
    return { cancel: () => undefined };
  };
  const entry = new URL(`data:text/javascript,${encodeURIComponent(PARSER)}`);
  const { run } = new ParserThread({ entry, clock: { ...systemClock, schedule } });
  const job = (text: string) => run("reformat", { type: "PROTOBUF", text }).catch(String);
  const [spinning, ...later] = ["spin", "a", "allocate", "b"].map(job);
  await new Promise(setImmediate);
  expire();
  assert.match(String(await spinning), "it took more than 30 s");
  const [first, exhausted, last] = await Promise.all(later);
  assert.equal([first, last], [{ text: "a" }, { text: "b" }]);
  assert.match(String(exhausted), "memory limit");
  // The idle timer ends the thread, and so lets this process exit.
  expire();
});

test.run();
