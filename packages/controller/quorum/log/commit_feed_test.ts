// Waits for a commit around the end of a leadership.

import { SimulatedClock } from "@odradek/base/testing/simulated_clock";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { CommitFeed, type CommitFeedOptions } from "./commit_feed.ts";
import { StallWatch } from "./stall_watch.ts";

const test = suite("CommitFeed");

test("a wait is rejected whether it begins before or after the leader resigns", async () => {
  const options = { appliedEndOffset: 10, ledEpoch: () => 1, listener: { leads: () => undefined } };
  const feed = new CommitFeed(options as unknown as CommitFeedOptions);
  const errors: string[] = [];
  const wait = () => void feed.until(11).catch(({ error }) => errors.push(error));
  feed.commitTo(10);
  await feed.idle();
  assert.ok(feed.isLeading);
  wait();
  feed.resign();
  wait();
  await new Promise(setImmediate);
  assert.equal(errors, ["NOT_CONTROLLER", "NOT_CONTROLLER"]);
});

test("a read that hangs is reported as a stall of the disk", async () => {
  const clock = new SimulatedClock();
  const stalls: boolean[] = [];
  const logger = { warn: () => undefined } as never;
  const changed = (isStalled: boolean) => void stalls.push(isStalled);
  const disk = new StallWatch({ directory: "/data", timeoutMs: 2000, clock, logger, changed });
  const log = { read: () => new Promise(() => undefined) };
  const options = { appliedEndOffset: 0, log, clock, disk };
  new CommitFeed(options as unknown as CommitFeedOptions).commitTo(10);
  await clock.runUntil(clock.monotonic() + 3000);
  assert.equal(stalls, [true]);
});

test.run();
