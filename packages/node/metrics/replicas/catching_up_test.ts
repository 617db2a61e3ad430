// What a broker that serves says while its replicas catch up, and that it is silent ever after.

import { nodeId } from "@odradek/base";
import { SimulatedClock } from "@odradek/base/testing/simulated_clock";
import { imageOf, topicRecords } from "@odradek/metadata/testing/image_of";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { CatchingUp } from "./catching_up.ts";

const test = suite("CatchingUp");

/** Node 1 has a replica of each partition of "t": in sync where it says so. */
function image(...inSync: readonly boolean[]) {
  const partitions = inSync.map((is) => ({ replicas: [2, 1], isr: is ? [2, 1] : [2] }));
  return imageOf(topicRecords("t", 7, partitions));
}

function bench(first: ReturnType<typeof image>) {
  const clock = new SimulatedClock();
  const lines: string[] = [];
  const state = { image: first, endOffset: 0, reads: 0 };
  const told = {
    of: () => ({ get: () => state.endOffset }) as never,
    trafficOfAll: () => 42_300_000,
  };
  const catchingUp = new CatchingUp({
    nodeId: nodeId(1),
    image: () => state.image,
    figures: { read: () => (state.reads++, Promise.resolve(told)) },
    clock,
    logger: {
      info: (line: string) => void lines.push(line),
      warn: (line: string) => void lines.push(`warn: ${line}`),
    } as never,
  });
  /** Asks twice a second, and returns the last answer. */
  const pass = async (seconds: number): Promise<string | undefined> => {
    for (let i = 0; i < seconds * 2; i++) {
      await clock.runUntil(clock.monotonic() + 500);
      catchingUp.reason();
    }
    return catchingUp.reason();
  };
  return { catchingUp, state, lines, pass };
}

test("a broker without missing replicas is ready at once, and says nothing", () => {
  const { catchingUp, lines, state } = bench(image(true, true));
  assert.is(catchingUp.reason(), undefined);
  assert.equal([catchingUp.isOver, lines, state.reads], [true, [], 0]);
});

test("the reason says how many are missing, and never comes back", async () => {
  const { catchingUp, state, lines, pass } = bench(image(false, false, true));
  assert.is(catchingUp.reason(), "2 of 2 replicas are not in sync yet, 0 MB copied so far");
  state.image = image(true, false, true);
  assert.is(await pass(6), "1 of 2 replicas are not in sync yet, 42 MB copied so far");
  state.image = image(true, true, true);
  assert.is(catchingUp.reason(), undefined);
  assert.equal(lines, ["All replicas are in sync again: 2 have caught up within 6.0 s"]);
  state.image = image(false, false, false);
  assert.is(catchingUp.reason(), undefined);
});

test("replicas that do not move for a minute are given up, and named", async () => {
  const { state, lines, pass } = bench(image(false, false));
  for (let i = 0; i < 30; i++) {
    state.endOffset += 10;
    assert.ok(await pass(5), "they move");
  }
  assert.ok(await pass(50));
  assert.is(await pass(20), undefined);
  assert.match(lines.join("\n"), /^warn: 2 of 2 replicas are not catching up: .* s: t-0, t-1$/);
});

test.run();
