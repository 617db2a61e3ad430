// Many sliced computations on one thread share the time of a turn.

import type { Clock } from "@odradek/base";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { Slices } from "./slices.ts";

const test = suite("calls/slices");

/** The steps of 10 µs that so many endless computations take in their second turn. */
async function stepsPerTurn(computations: number): Promise<number> {
  const next: (() => void)[] = [];
  let steps = 0;
  const clock: Clock = {
    now: () => 0,
    monotonic: () => steps / 100,
    schedule: () => ({ cancel: () => undefined }),
    soon: (task) => void next.push(task),
  };
  function* endless(): Generator<undefined, void, undefined> {
    for (;;) yield void steps++;
  }
  const { signal } = new AbortController();
  for (let i = 0; i < computations; i++) void new Slices(clock, signal).run(endless());
  const before = steps;
  for (const task of next.splice(0)) {
    task();
    await new Promise(setImmediate);
  }
  return steps - before;
}

test("Slices takes as long in a turn for 100 computations as for 10", async () => {
  const [few, many] = [await stepsPerTurn(10), await stepsPerTurn(100)];
  assert.ok(few > 0 && many < 1.5 * few, `${few} and ${many} steps`);
});

test.run();
