// Concurrency limits keep the order of tasks, also after a failure.

import { suite } from "uvu";
import * as assert from "uvu/assert";
import { atMost, runAtMost } from "./at_most.ts";

const test = suite("async/at_most");

test("atMost limits the running tasks, and continues after a failure", async () => {
  const gate = atMost(2);
  const begun: number[] = [];
  const ends: ((error?: Error) => void)[] = [];
  const all = [0, 1, 2, 3].map((i) =>
    gate(() => {
      begun.push(i);
      return new Promise<number>((resolve, reject) => {
        ends[i] = (error) => (error === undefined ? resolve(i) : reject(error));
      });
    }),
  );
  const settled = Promise.allSettled(all);
  const look = async () => {
    for (let i = 0; i < 10; i++) await Promise.resolve();
    return begun.length;
  };
  assert.is(await look(), 2);
  ends[1]?.(new Error("It fails"));
  assert.is(await look(), 3);
  ends[0]?.();
  assert.is(await look(), 4);
  assert.equal(begun, [0, 1, 2, 3]);
  ends[2]?.();
  ends[3]?.();
  const isDone = (await settled).map(({ status }) => status === "fulfilled");
  assert.equal(isDone, [true, false, true, true]);
});

test("runAtMost runs every task once, in order and within the limit", async () => {
  const started: number[] = [];
  let [running, peak] = [0, 0];
  const tasks = [0, 1, 2, 3, 4].map((i) => async () => {
    started.push(i);
    peak = Math.max(peak, ++running);
    await Promise.resolve();
    running--;
  });
  await runAtMost(2, tasks);
  assert.equal({ started, peak, running }, { started: [0, 1, 2, 3, 4], peak: 2, running: 0 });
});

test.run();
