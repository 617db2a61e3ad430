// Which partitions the next request of a fetcher names.

import { SimulatedClock } from "@odradek/base/testing/simulated_clock";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import type { Replica } from "../replica/replica.ts";
import { testUuid } from "../testing/images.ts";
import { FetchSession } from "./fetch_session.ts";
import { FollowedPartitions } from "./followed_partitions.ts";
import type { Throttle } from "../replica/throttle.ts";

const test = suite("followed partitions");

const SESSION_ID = 7;

/** Three followed partitions, of which a request names some. */
function bench() {
  const clock = new SimulatedClock();
  const session = new FetchSession();
  const throttled = new Set<number>();
  const throttle = { holdsBack: ({ partition }) => throttled.has(partition) } as Throttle;
  const followed = new FollowedPartitions({ clock, session, throttle });
  const partitions = [0, 1, 2].map(
    (partition) => ({ topicId: testUuid(1), partition, leaderEpoch: 1, log: {} }) as Replica,
  );
  for (const one of partitions) followed.add(one);
  /** Names what is due, as a request that is answered does. */
  const named = (): number[] => {
    const all = followed.takeNamed();
    const wishes = all.map(({ partition: { topicId, partition } }) => ({
      topicId,
      partition: { partition, fetchOffset: 0n, partitionMaxBytes: 1 },
    }));
    session.next(wishes);
    session.answered("NONE", SESSION_ID);
    return all.map(({ partition }) => partition.partition);
  };
  const one = (index: number) => {
    const found = followed.get(partitions[index] as Replica);
    assert.ok(found);
    return found as NonNullable<typeof found>;
  };
  return { clock, session, throttled, followed, partitions, named, one };
}

test("FollowedPartitions names all in a new session, another one first each time", () => {
  const { session, named } = bench();
  assert.equal(named(), [0, 1, 2]);
  assert.equal(named(), []);
  session.failed();
  assert.equal(named(), [1, 2, 0]);
});

test("FollowedPartitions names a partition of which there is news", () => {
  const { followed, partitions, named, one } = bench();
  named();
  followed.name(one(2));
  assert.equal(named(), [2]);
  const again = { ...partitions[1], leaderEpoch: 2 } as Replica;
  assert.ok(followed.add(again));
  assert.not(followed.add(again), "it is followed in that epoch already");
  assert.equal(named(), [1]);
});

test("FollowedPartitions leaves out what has failed or is throttled until it is due", async () => {
  const { clock, throttled, followed, named, one } = bench();
  throttled.add(0);
  assert.equal(named(), [1, 2]);
  one(1).dueMs = clock.monotonic() + 500;
  followed.postpone(one(1));
  assert.is(followed.nextDueInMs, 100);
  throttled.clear();
  await clock.runUntil(clock.monotonic() + 100);
  assert.equal(named(), [0]);
  assert.is(followed.nextDueInMs, 400);
  await clock.runUntil(clock.monotonic() + 400);
  assert.equal(named(), [1]);
});

test("FollowedPartitions leaves out a partition whose log has failed", () => {
  const { partitions, named } = bench();
  Object.assign(partitions[1]?.log ?? {}, { failure: new Error("The sync has failed") });
  assert.equal(named(), [0, 2]);
});

test("the throttle also removes partitions that a response has left out from the session", () => {
  const { session, throttled, followed, named, one } = bench();
  assert.equal(named(), [0, 1, 2]);
  for (const partition of [0, 1, 2]) throttled.add(partition);
  followed.name(one(0));
  assert.equal(named(), []);
  assert.not(session.isOpen);
});

test.run();
