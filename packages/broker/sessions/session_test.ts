// A session whose partitions rest: what is read, and what wakes a fetch that waits.

import { SimulatedClock } from "@odradek/base/testing/simulated_clock";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { Rest } from "../replica/reading/rest.ts";
import { waitFor } from "../calls/waiters.ts";
import type { Replica } from "../replica/replica.ts";
import { deleteRecordsBefore } from "../replica/writing/removal.ts";
import { testUuid } from "../testing/images.ts";
import { emptyRead } from "../testing/session_caches.ts";
import { appendTo, batchOf, openPartition, simulatedWorld } from "../testing/world.ts";
import { Session } from "./session.ts";
import type { SessionPartition } from "./session_request.ts";

const test = suite("sessions/session");

const NOTHING = {
  partitions: [],
  forgotten: [],
  sessionId: 1,
  sessionEpoch: 1,
  usesIds: true,
  owner: "alice",
};
const TERMS = { replicaId: -1, isReadCommitted: false };
const READER = { ...TERMS, brokerEpoch: -1, mayReadFollower: true, aclRevision: 0 };

function named(partition: number, fetchOffset = 0): SessionPartition {
  const wish = { leaderEpoch: -1, fetchOffset, lastFetchedEpoch: -1, bytesMax: 1000 };
  return { topic: "t", topicId: testUuid(1), partition, ...wish };
}

/** A consumer's, of three empty partitions. */
async function bench() {
  const world = simulatedWorld();
  const partitions: Replica[] = [];
  const session = new Session({ ...NOTHING, id: 1, epoch: 1, isFollower: false });
  session.follow({ ...NOTHING, reader: READER, partitions: [0, 1, 2].map((one) => named(one)) });
  for (const partition of [0, 1, 2]) partitions.push(await openPartition(world, { partition }));
  const [zero, one, two] = partitions as [Replica, Replica, Replica];
  /** All that are read find nothing, and are told or not. */
  const restAll = (isTold = true): void => {
    for (const entry of session.toRead()) {
      const { asked } = entry;
      const partition = partitions[asked.partition] as Replica;
      const { highWatermark, log } = partition;
      const read = emptyRead({ highWatermark, logStartOffset: log.logStartOffset });
      if (isTold) session.report(entry, read);
      session.rest(entry, asked, (sleeper) => Rest.of(partition, asked, { terms: TERMS, sleeper }));
    }
  };
  const read = (): number[] => session.toRead().map(({ asked }) => asked.partition);
  return { session, zero, one, two, restAll, read };
}

test("Session reads what has moved, and what is named", async () => {
  const { session, one, restAll, read } = await bench();
  assert.equal(read(), [0, 1, 2]);
  restAll();
  assert.equal(read(), []);
  await appendTo(one, batchOf(["a"]), 1);
  assert.equal(read(), [1]);
  session.follow({ ...NOTHING, reader: READER, partitions: [named(0)] });
  assert.equal(read(), [0, 1], "in the order in which they came into it");
});

test("Session reads at rest what it has not told", async () => {
  const { session, one, restAll, read } = await bench();
  session.follow({ ...NOTHING, reader: READER, partitions: [named(1, 1)] });
  await appendTo(one, batchOf(["a"]), 1);
  restAll(false);
  const waking = session.nextWaking();
  assert.equal(read(), [0, 1, 2], "nothing was told of any");
  restAll();
  assert.equal(read(), []);
  deleteRecordsBefore(one, 1);
  assert.not(waking.isAwake(), "it is no reason to answer");
  assert.equal(read(), [1]);
});

test("Session wakes a fetch that waits when a partition wakes, or it ends itself", async () => {
  const endings: ((all: Awaited<ReturnType<typeof bench>>) => void)[] = [
    ({ two }) => void appendTo(two, batchOf(["a"]), 1),
    ({ session }) => session.end(),
  ];
  for (const end of endings) {
    const all = await bench();
    all.restAll();
    const waking = all.session.nextWaking();
    const clock = new SimulatedClock();
    const options = { waitables: [waking], isReady: waking.isAwake, timeoutMs: 500, clock };
    const waiting = waitFor(options);
    end(all);
    assert.is(await clock.runFor(waiting), "ready");
    assert.is(clock.monotonic(), 0);
  }
});

test("Session that has ended lets nobody rest, and reads everything", async () => {
  const { session, one, restAll, read } = await bench();
  restAll();
  session.end();
  assert.is(one.waiters.size, 0);
  restAll();
  assert.is(one.waiters.size, 0);
  assert.equal(read(), [0, 1, 2]);
});

test("Session wakes all for another reader, and each time where nothing may rest", async () => {
  const { session, restAll, read } = await bench();
  for (const reader of [
    { ...READER, aclRevision: 1 },
    READER,
    { ...READER, isReadCommitted: true },
    READER,
    { ...READER, mayReadFollower: false },
    READER,
    { ...READER, replicaId: 2 },
    { ...READER, replicaId: 2, brokerEpoch: 8 },
    undefined,
    undefined,
  ]) {
    restAll();
    session.follow({ ...NOTHING, reader });
    assert.equal(read(), [0, 1, 2]);
  }
});

test("Session reads a partition again that has left this reactor", async () => {
  const { session, one, restAll, read } = await bench();
  restAll();
  const waking = session.nextWaking();
  one.leave();
  assert.ok(waking.isAwake());
  assert.equal(read(), [1]);
  assert.is(one.waiters.size, 0);
});

test("Session does not let an entry rest that another connection has changed", async () => {
  const { session, read } = await bench();
  const before = session.toRead().map((entry) => ({ entry, asked: entry.asked }));
  session.follow({ ...NOTHING, reader: READER, partitions: [named(0, 7)], forgotten: [named(1)] });
  for (const { entry, asked } of before.slice(0, 2)) {
    assert.not(session.rest(entry, asked, () => assert.unreachable() as never));
  }
  assert.equal(read(), [0, 2]);
});

test("a session that moves to another reactor reports only what has changed", async () => {
  const { session, restAll } = await bench();
  restAll();
  session.follow({ ...NOTHING, reader: READER, partitions: [named(2), named(3)] });
  for (const entry of session.toRead()) {
    if (entry.asked.partition === 2) session.report(entry, { refused: "KAFKA_STORAGE_ERROR" });
  }
  const moved = new Session(structuredClone(session.snapshot));
  const included = moved.toRead().map((entry, i) =>
    moved.report(entry, emptyRead({ highWatermark: i === 1 ? 1 : 0, logStartOffset: 0 })),
  );
  assert.equal(included, [false, true, true, true]);
});

test.run();
