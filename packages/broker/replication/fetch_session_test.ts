// What a follower names in the requests of a session, and the leader's cache beside it.

import { seededRandom } from "@odradek/base";
import { SimulatedClock } from "@odradek/base/testing/simulated_clock";
import * as fc from "fast-check";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { isRefused, type Refused } from "../calls/refused.ts";
import type { Session } from "../sessions/session.ts";
import { testUuid } from "../testing/images.ts";
import { emptyRead, sessionCache } from "../testing/session_caches.ts";
import { FetchSession, type SessionPart, type Wish } from "./fetch_session.ts";

const test = suite("replication/fetch_session");

function wish(topic: number, partition: number, fetchOffset = 0): Wish {
  const offsets = { fetchOffset: BigInt(fetchOffset), logStartOffset: 0n, highWatermark: 0n };
  const epochs = { currentLeaderEpoch: 1, lastFetchedEpoch: -1 };
  const asked = { partition, ...epochs, ...offsets, partitionMaxBytes: 100 };
  return { topicId: testUuid(topic), partition: asked };
}

/** `topic-partition@offset`, and what is forgotten. */
function textOf({ sessionId, sessionEpoch, topics, forgottenTopicsData }: SessionPart): string {
  const named = topics.flatMap(({ topicId, partitions }) =>
    partitions.map((one) => `${topicId?.slice(0, 8)}-${one.partition}@${one.fetchOffset}`)
  );
  const gone = forgottenTopicsData.flatMap(({ topicId, partitions }) =>
    partitions.map((one) => `not ${topicId?.slice(0, 8)}-${one}`)
  );
  return [`${sessionId}/${sessionEpoch}`, ...named, ...gone].join(" ");
}

const [A, B] = [1, 2].map((number) => testUuid(number).slice(0, 8));

test("FetchSession names what it is given, and what has gone", () => {
  const session = new FetchSession();
  const all = [wish(1, 0), wish(1, 1), wish(2, 0)];
  assert.is(textOf(session.next(all)), `0/0 ${A}-0@0 ${A}-1@0 ${B}-0@0`);
  assert.ok(session.answered("NONE", 7));
  assert.is(textOf(session.next([])), "7/1");
  assert.ok(session.answered("NONE", 7));
  session.forget({ topicId: testUuid(1), partition: 0 });
  session.forget({ topicId: testUuid(3), partition: 0 });
  assert.is(textOf(session.next([wish(1, 1, 5)])), `7/2 ${A}-1@5 not ${A}-0`);
  assert.ok(session.answered("NONE", 7));
  // Wanted again before the leader has heard that it is not.
  session.forget({ topicId: testUuid(1), partition: 1 });
  assert.is(textOf(session.next([wish(1, 0), wish(1, 1)])), `7/3 ${A}-0@0 ${A}-1@0`);
});

test("FetchSession omits a partition that the leader has unchanged", () => {
  const session = new FetchSession();
  session.next([wish(1, 0), wish(1, 1)]);
  session.answered("NONE", 7);
  assert.is(textOf(session.next([wish(1, 0), wish(1, 1, 5)])), `7/1 ${A}-1@5`);
  session.failed();
  assert.is(textOf(session.next([wish(1, 0), wish(1, 1, 5)])), `7/0 ${A}-0@0 ${A}-1@5`);
});

test("FetchSession is open while a request that names nothing fetches something", () => {
  const session = new FetchSession();
  assert.equal([session.isNew, session.isOpen], [true, false]);
  session.next([wish(1, 0)]);
  session.answered("NONE", 7);
  assert.equal([session.isNew, session.isOpen], [false, true]);
  session.forget({ topicId: testUuid(1), partition: 0 });
  assert.equal([session.isNew, session.isOpen], [false, false]);
});

test("FetchSession begins anew where it was lost, or nobody has answered", () => {
  const session = new FetchSession();
  const all = [wish(1, 0)];
  session.next(all);
  session.answered("NONE", 7);
  assert.not.ok(session.answered("FETCH_SESSION_ID_NOT_FOUND", 0));
  assert.ok(session.isNew);
  assert.is(textOf(session.next(all)), `7/0 ${A}-0@0`);
  session.answered("NONE", 8);
  session.next(all);
  session.failed();
  assert.ok(session.isNew);
  assert.is(textOf(session.next(all)), `8/0 ${A}-0@0`);
});

test("FetchSession stays new if the leader declines", () => {
  const session = new FetchSession();
  for (let i = 0; i < 3; i++) {
    assert.ok(session.isNew);
    assert.is(textOf(session.next([wish(1, 0)])), `0/0 ${A}-0@0`);
    session.answered("NONE", 0);
  }
});

test("FetchSession and SessionCache agree on what is read, despite lost messages", async () => {
  const round = fc.record({
    wishes: fc.array(fc.tuple(fc.nat(3), fc.nat(3)), { maxLength: 4 }),
    fate: fc.constantFrom("answered", "answered", "lost on its way", "not answered", "restarted"),
  });
  await fc.assert(fc.property(fc.array(round, { maxLength: 12 }), (rounds) => {
    const options = { clock: new SimulatedClock(), random: seededRandom(1), slots: 4 };
    const make = () => sessionCache(options);
    let cache = make();
    const session = new FetchSession();
    let before = new Map<number, number>();
    for (const { wishes, fate } of rounds) {
      const unique = new Map(wishes.map(([partition, offset]) => [partition, offset]));
      for (const partition of before.keys()) {
        if (!unique.has(partition)) session.forget({ topicId: testUuid(1), partition });
      }
      if (fate === "restarted") cache = make();
      for (;;) {
        const news = [...unique].filter(([partition, offset]) =>
          session.isNew || before.get(partition) !== offset
        );
        const part = session.next(news.map(([partition, offset]) => wish(1, partition, offset)));
        before = unique;
        if (fate === "lost on its way") {
          session.failed();
          break;
        }
        const request = requestOf(part);
        const opened = cache.open(request) as Session | Refused | undefined;
        if (opened !== undefined && isRefused(opened)) {
          assert.not.ok(session.answered(opened.refused, 0));
          continue;
        }
        const partitions = opened?.toRead().map(({ asked }) => asked) ?? request.partitions;
        const read = partitions.map((one) => `${one.partition}@${one.fetchOffset}`).sort();
        const expect = [...unique].map(([partition, offset]) => `${partition}@${offset}`).sort();
        assert.equal(read, expect);
        const outcomes = partitions.map(() => emptyRead());
        const id = opened?.id ?? (cache.create(request, outcomes) as number);
        const sessionId = opened?.size === 0 ? 0 : id;
        if (fate === "not answered") session.failed();
        else assert.ok(session.answered("NONE", sessionId));
        break;
      }
    }
  }));
});

function requestOf({ sessionId, sessionEpoch, topics, forgottenTopicsData }: SessionPart) {
  const partitions = topics.flatMap(({ topicId = testUuid(1), partitions: all }) =>
    all.map((one) => ({
      topic: "",
      topicId,
      partition: one.partition,
      leaderEpoch: 1,
      fetchOffset: Number(one.fetchOffset),
      lastFetchedEpoch: -1,
      bytesMax: 100,
    }))
  );
  const forgotten = forgottenTopicsData.flatMap(({ topicId = testUuid(1), partitions: all }) =>
    all.map((partition) => ({ topic: "", topicId, partition }))
  );
  return { sessionId, sessionEpoch, usesIds: true, owner: "follower", partitions, forgotten };
}

test.run();
