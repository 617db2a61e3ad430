// Fetch sessions as KIP-227 has them: what a request opens, and what its answer tells.

import { nodeId, seededRandom } from "@odradek/base";
import { SimulatedClock } from "@odradek/base/testing/simulated_clock";
import { NodeBounds } from "@odradek/network";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { type CallOutcome, isRefused } from "../calls/refused.ts";
import type { FetchAnswer } from "../partitions/service.ts";
import { testUuid } from "../testing/images.ts";
import { emptyRead, sessionCache } from "../testing/session_caches.ts";
import { Session, type SessionEntry } from "./session.ts";
import { epochAfter, type SessionCache, type SessionCacheOptions } from "./session_cache.ts";
import type { SessionPartition, SessionRequest } from "./session_request.ts";

const test = suite("sessions/session_cache");

const EVICTABLE_MS = 120_000;
const EPOCH_MAX = 0x7fff_ffff;

interface Bench {
  /** The bounds that it has told of. */
  readonly met: readonly string[];
  readonly clock: SimulatedClock;
  readonly cache: SessionCache;
  /** A session of these partitions; its id. */
  make(...partitions: readonly SessionPartition[]): number;
  /** The next step of a session; the session. */
  step(sessionId: number, sessionEpoch: number, more?: Partial<SessionRequest>): Session;
}

function bench(options: Partial<SessionCacheOptions> = {}, node = NodeBounds.of()): Bench {
  const clock = new SimulatedClock();
  const met: string[] = [];
  const cache = sessionCache({
    clock,
    random: seededRandom(4),
    slots: 3,
    bounds: { met: (bound) => void met.push(bound), node },
    ...options,
  });
  return {
    clock,
    met,
    cache,
    make: (...partitions) =>
      cache.create(request({ partitions }), partitions.map(() => emptyRead())) as number,
    step: (sessionId, sessionEpoch, more) =>
      taken(cache.open(request({ sessionId, sessionEpoch, ...more }))),
  };
}

/** Of a new session, unless it says something else. */
function request(more: Partial<SessionRequest> = {}): SessionRequest {
  const empty = { partitions: [], forgotten: [] };
  return { sessionId: 0, sessionEpoch: 0, usesIds: true, owner: "alice", ...empty, ...more };
}

function partition(index: number, more: Partial<SessionPartition> = {}): SessionPartition {
  return {
    topic: "t",
    topicId: testUuid(1),
    partition: index,
    leaderEpoch: -1,
    fetchOffset: 0,
    lastFetchedEpoch: -1,
    bytesMax: 1000,
    ...more,
  };
}

const FAILED = { refused: "NOT_LEADER_OR_FOLLOWER" } as const;
const NOT_FOUND = { refused: "FETCH_SESSION_ID_NOT_FOUND" };

function taken(opened: unknown): Session {
  assert.instance(opened, Session);
  return opened as Session;
}

const toRead = (session: Session): SessionPartition[] => session.toRead().map(({ asked }) => asked);
const indexes = (session: Session): number[] => toRead(session).map((one) => one.partition);

/** For each partition that is read, whether the response includes it with this outcome. */
function included(session: Session, ...outcomes: CallOutcome<FetchAnswer>[]): boolean[] {
  const entries = session.toRead();
  return outcomes.map((outcome, i) => session.report(entries[i] as SessionEntry, outcome));
}

// What requests open.

test("SessionCache.open of a full fetch has no session, until one is created", () => {
  const { cache, make } = bench();
  for (const sessionEpoch of [-1, 0]) {
    assert.is(cache.open(request({ sessionEpoch, partitions: [partition(0)] })), undefined);
  }
  assert.is(cache.count, 0);
  assert.ok(make(partition(0), partition(1)) > 0);
  assert.is(cache.count, 1);
});

test("SessionCache.open goes on with what the session names, with what has changed in it", () => {
  const { make, step } = bench();
  const id = make(partition(0), partition(1));
  const first = step(id, 1);
  assert.is(first.id, id);
  assert.equal(toRead(first), [partition(0), partition(1)]);
  const changed = partition(1, { fetchOffset: 70, bytesMax: 9 });
  const second = step(id, 2, { partitions: [changed, partition(2)] });
  assert.equal(toRead(second), [partition(0), changed, partition(2)]);
  const third = step(id, 3, { forgotten: [partition(0)], partitions: [partition(4)] });
  assert.equal(toRead(third), [changed, partition(2), partition(4)]);
});

test("SessionCache.open names topics by id or by name, as the session does", () => {
  for (const usesIds of [true, false]) {
    const { cache } = bench();
    const nameless = { topic: "", topicId: testUuid(1) };
    const named = { topic: "t", topicId: testUuid(77) };
    const same = usesIds ? nameless : named;
    const full = request({ usesIds, partitions: [partition(0)] });
    const sessionId = cache.create(full, [emptyRead()]) as number;
    const next = request({
      sessionId,
      sessionEpoch: 1,
      usesIds,
      partitions: [partition(0, { ...same, fetchOffset: 9 })],
    });
    assert.equal(toRead(taken(cache.open(next))).map((one) => one.fetchOffset), [9]);
    const forgotten = [{ ...same, partition: 0 }, { ...same, partition: 8 }];
    const last = taken(
      cache.open({ ...next, sessionEpoch: 2, partitions: [partition(1)], forgotten }),
    );
    assert.equal(indexes(last), [1]);
  }
});

const REFUSED: readonly [name: string, more: Partial<SessionRequest>, error: string | undefined][] =
  [
    ["the epoch that is expected", { sessionEpoch: 1 }, undefined],
    ["an epoch too early", { sessionEpoch: 2 }, "INVALID_FETCH_SESSION_EPOCH"],
    ["the largest epoch", { sessionEpoch: EPOCH_MAX }, "INVALID_FETCH_SESSION_EPOCH"],
    ["names in a session of ids", { usesIds: false }, "FETCH_SESSION_TOPIC_ID_ERROR"],
    ["both wrong", { usesIds: false, sessionEpoch: 2 }, "INVALID_FETCH_SESSION_EPOCH"],
    ["an unknown session", { sessionId: 12 }, "FETCH_SESSION_ID_NOT_FOUND"],
    ["no session, but an epoch", { sessionId: 0 }, "FETCH_SESSION_ID_NOT_FOUND"],
  ];

for (const [name, more, error] of REFUSED) {
  test(`SessionCache.open with ${name}: ${error ?? "goes on"}`, () => {
    const { cache, make } = bench();
    const sessionId = make(partition(0));
    const opened = cache.open(request({ sessionId, sessionEpoch: 1, ...more })) as object;
    assert.is(isRefused(opened) ? opened.refused : undefined, error);
  });
}

test("SessionCache.open refuses a step that was made already", () => {
  const { cache, make, step } = bench();
  const sessionId = make(partition(0));
  step(sessionId, 1);
  assert.equal(cache.open(request({ sessionId, sessionEpoch: 1 })), {
    refused: "INVALID_FETCH_SESSION_EPOCH",
  });
  assert.ok(step(sessionId, 2));
});

for (const sessionEpoch of [0, -1]) {
  test(`SessionCache.open with epoch ${sessionEpoch} ends the session that it names`, () => {
    const { cache, make } = bench();
    const sessionId = make(partition(0));
    assert.is(cache.open(request({ sessionId, sessionEpoch })), undefined);
    assert.is(cache.count, 0);
    assert.equal(cache.open(request({ sessionId, sessionEpoch: 1 })), NOT_FOUND);
  });
}

test("SessionCache.open ends a session of which nothing is left", () => {
  const { cache, make, step } = bench();
  const id = make(partition(0));
  const opened = step(id, 1, { forgotten: [partition(0)] });
  assert.is(opened.size, 0);
  assert.is(cache.count, 0);
});

test("epochAfter the largest int is 1", () => {
  assert.equal([1, 2, EPOCH_MAX - 1, EPOCH_MAX].map(epochAfter), [2, 3, EPOCH_MAX, 1]);
});

// What responses include.

const NEWS: readonly [name: string, outcome: CallOutcome<FetchAnswer>, isIncluded: boolean][] = [
  ["nothing new", emptyRead(), false],
  ["records", emptyRead({ sizeBytes: 70 }), true],
  ["an error", FAILED, true],
  ["a diverging epoch", emptyRead({ diverging: { epoch: 1, endOffset: 2 } }), true],
  ["a preferred replica", emptyRead({ nearer: nodeId(2) }), true],
  ["another high watermark", emptyRead({ highWatermark: 6 }), true],
  ["another start", emptyRead({ logStartOffset: 1 }), true],
];

for (const [name, news, isIncluded] of NEWS) {
  test(`Session.report of ${name} is ${isIncluded ? "included" : "left out"}`, () => {
    const { make, step } = bench();
    const id = make(partition(0), partition(1));
    assert.equal(included(step(id, 1), emptyRead(), news), [false, isIncluded]);
  });
}

test("Session.report repeats a high watermark that the follower could not apply before", () => {
  const { make, step } = bench();
  const follower = (highWatermark: number) => partition(0, { fetchOffset: 5, highWatermark });
  const id = make(follower(3));
  assert.equal(included(step(id, 1), emptyRead()), [true]);
  assert.equal(included(step(id, 2, { partitions: [follower(5)] }), emptyRead()), [false]);
});

test("Session.report includes a change once", () => {
  const { make, step } = bench();
  const id = make(partition(0));
  assert.equal(included(step(id, 1), emptyRead({ highWatermark: 9 })), [true]);
  assert.equal(included(step(id, 2), emptyRead({ highWatermark: 9 })), [false]);
});

test("Session.report includes each error, and the unchanged offsets after it", () => {
  const { make, step } = bench();
  const id = make(partition(0));
  const outcomes = [FAILED, FAILED, emptyRead(), emptyRead()];
  const all = outcomes.flatMap((outcome, i) => included(step(id, i + 1), outcome));
  assert.equal(all, [true, true, true, false]);
});

test("Session.report includes a partition that began with an error when that is over", () => {
  const { cache, step } = bench();
  const sessionId = cache.create(request({ partitions: [partition(0)] }), [FAILED]) as number;
  assert.equal(included(step(sessionId, 1), emptyRead()), [true]);
});

test("Session.report includes a partition that has come into the session", () => {
  const { make, step } = bench();
  const id = make(partition(0));
  const session = step(id, 1, { partitions: [partition(1)] });
  assert.equal(included(session, emptyRead(), emptyRead()), [false, true]);
  assert.equal(included(step(id, 2), emptyRead(), emptyRead()), [false, false]);
});

test("Session reads last what had records, so that all get their turn", () => {
  const { make, step } = bench();
  const id = make(partition(0), partition(1), partition(2));
  included(step(id, 1), emptyRead({ sizeBytes: 70 }), emptyRead(), emptyRead());
  const next = step(id, 2);
  assert.equal(indexes(next), [1, 2, 0]);
  included(next, emptyRead({ sizeBytes: 70 }), emptyRead(), emptyRead());
  assert.equal(indexes(step(id, 3)), [2, 0, 1]);
});

// Room.

test("SessionCache makes no more sessions than it has room for", () => {
  const { cache, make, met } = bench({ slots: 2 });
  assert.ok(make(partition(0)) > 0);
  assert.ok(make(partition(1)) > 0);
  assert.equal(met, []);
  assert.is(make(partition(2)), 0);
  assert.is(cache.count, 2);
  assert.equal(met, ["max.incremental.fetch.session.cache.slots"]);
});

test("SessionCache has separate slots for followers and for consumers", () => {
  const { cache, make, step } = bench({ slots: 1 });
  const follower = () => make(partition(0, { logStartOffset: 0 }));
  const followers = Array.from({ length: 7 }, follower);
  const consumer = make(partition(1));
  followers.push(follower());
  assert.equal([follower(), make(partition(2))], [0, 0]);
  for (const id of [consumer, ...followers]) assert.ok(step(id, 1));
  cache.open(request({ sessionId: followers[0] ?? 0, sessionEpoch: -1 }));
  assert.is(make(partition(2)), 0);
  assert.ok(follower() > 0);
});

test("SessionCache lets a larger session displace the smallest, once that is old", async () => {
  const { cache, clock, make, step } = bench({ slots: 2 });
  const sized = (length: number) => make(...Array.from({ length }, (_, i) => partition(i)));
  const [medium, small] = [sized(2), sized(1)];
  await clock.runUntil(EVICTABLE_MS - 1000);
  for (const id of [medium, small]) step(id, 1);
  assert.is(sized(3), 0, "both are younger than two minutes");
  await clock.runUntil(EVICTABLE_MS);
  assert.is(sized(1), 0, "an equal size is not enough");
  assert.ok(sized(3) > 0);
  assert.equal(cache.open(request({ sessionId: small, sessionEpoch: 2 })), NOT_FOUND);
  assert.ok(step(medium, 2));
});

test("SessionCache makes room by the one that was not used for the longest time", async () => {
  const { cache, clock, make, step } = bench({ slots: 2 });
  const [first, second] = [make(partition(0)), make(partition(1))];
  await clock.runUntil(1000);
  step(first, 1);
  await clock.runUntil(EVICTABLE_MS - 1000);
  assert.is(make(partition(2)), 0, "it was used less than two minutes ago");
  await clock.runUntil(EVICTABLE_MS);
  const third = make(partition(2));
  assert.ok(third > 0);
  assert.is(cache.count, 2);
  assert.equal(cache.open(request({ sessionId: second, sessionEpoch: 1 })), NOT_FOUND);
  assert.ok(step(first, 2));
});

/** Three reactors of a node, which ask each other for slots in a later turn. */
function reactorsWith(slots: number) {
  const node = NodeBounds.of();
  const clock = new SimulatedClock();
  const met: string[] = [];
  const asked: number[] = [];
  const caches: readonly SessionCache[] = [0, 1, 2].map((reactor) =>
    sessionCache({
      clock,
      slots,
      reactor,
      reactors: 3,
      bounds: { met: (bound) => void met.push(bound), node },
      others: {
        surrender: (...args) => caches.map((one) => one.surrender(...args)).find(Boolean),
        giveSlot: async (isFollower, size) => {
          asked.push(reactor);
          await Promise.resolve();
          return caches.some((one, i) => i !== reactor && one.giveSlot(isFollower, size));
        },
      },
    })
  );
  const make = async (reactor: number, more: Partial<SessionPartition> = {}): Promise<number> => {
    const cache = caches[reactor] as SessionCache;
    return await cache.create(request({ partitions: [partition(0, more)] }), [emptyRead()]);
  };
  const counts = () => [...caches.map(({ count }) => count), node.fetchSessions];
  return { caches, clock, met, asked, make, counts };
}

test("SessionCache has all slots of the node, whichever reactor its clients are with", async () => {
  const { caches, make, met, counts } = reactorsWith(5);
  const ids: number[] = [];
  for (let i = 0; i < 5; i++) ids.push(await make(1));
  assert.ok(ids.every((id) => id > 0));
  assert.equal([await make(1), await make(0)], [0, 0]);
  assert.equal(counts(), [0, 5, 0, 5]);
  assert.is(met.length, 2);
  caches[1]?.open(request({ sessionId: ids[0] ?? 0, sessionEpoch: -1 }));
  assert.ok(await make(2) > 0);
  assert.equal(counts(), [0, 4, 1, 5]);
});

test("SessionCache makes room by an unused session of another reactor", async () => {
  const { clock, make, met, counts } = reactorsWith(2);
  await make(0);
  await make(0);
  await clock.runUntil(EVICTABLE_MS);
  assert.ok(await make(2) > 0);
  assert.ok(await make(1) > 0);
  assert.equal(counts(), [0, 1, 1, 2]);
  assert.equal(met, []);
});

test("SessionCache evicts another reactor's session only for one of the same kind", async () => {
  const { clock, make, counts } = reactorsWith(1);
  const follower = { logStartOffset: 0 };
  assert.ok(await make(0) > 0);
  for (let i = 0; i < 8; i++) assert.ok(await make(1, follower) > 0);
  assert.equal([await make(2), await make(2, follower)], [0, 0]);
  await clock.runUntil(EVICTABLE_MS);
  assert.ok(await make(2, follower) > 0);
  assert.equal(counts(), [1, 7, 1, 9]);
});

test("SessionCache asks the other reactors once a second while they have no slot", async () => {
  const { clock, make, met, asked } = reactorsWith(1);
  await make(0);
  for (let i = 0; i < 3; i++) assert.is(await make(1), 0);
  assert.equal(asked, [1]);
  await clock.runUntil(1000);
  assert.is(await make(1), 0);
  assert.equal(asked, [1, 1]);
  assert.is(met.length, 4);
});

test("SessionCache moves a session to the reactor that gets its next request", async () => {
  const { caches, make, counts } = reactorsWith(1);
  const sessionId = await make(0, { fetchOffset: 7 });
  const open = (reactor: number, more: Partial<SessionRequest>) =>
    caches[reactor]?.open(request({ sessionId, ...more }));
  assert.equal(await open(1, { sessionEpoch: 1, owner: "mallory" }), NOT_FOUND);
  assert.equal(counts(), [1, 0, 0, 1]);
  const moved = taken(await open(1, { sessionEpoch: 1, partitions: [partition(1)] }));
  assert.equal(toRead(moved), [partition(0, { fetchOffset: 7 }), partition(1)]);
  assert.equal(counts(), [0, 1, 0, 1]);
  assert.equal(indexes(taken(await open(2, { sessionEpoch: 2 }))), [0, 1]);
  assert.equal(counts(), [0, 0, 1, 1]);
  assert.is(await open(0, { sessionEpoch: -1 }), undefined);
  assert.equal(counts(), [0, 0, 0, 0]);
});

test("Session.report of a session that was evicted meanwhile includes everything", async () => {
  const { clock, make, step } = bench({ slots: 1 });
  const id = make(partition(0));
  const opened = step(id, 1);
  await clock.runUntil(EVICTABLE_MS);
  make(partition(1));
  assert.equal(included(opened, emptyRead()), [true]);
});

test("SessionCache gives ids that tell whose they are, and never 0", () => {
  for (const reactor of [0, 1, 2]) {
    const { make } = bench({ slots: 300, reactor, reactors: 3 });
    const ids = Array.from({ length: 100 }, (_, i) => make(partition(i)));
    assert.is(new Set(ids).size, 100);
    for (const id of ids) {
      assert.is(id % 3, reactor);
      assert.ok(id > 0 && id <= EPOCH_MAX);
    }
  }
});

test("SessionCache takes another id where the one that came is in use", () => {
  const numbers = [7, 7, 7, 0, 8];
  const random = { below: () => numbers.shift() ?? 9, bytes: (n: number) => new Uint8Array(n) };
  const { make } = bench({ random });
  assert.equal([make(partition(0)), make(partition(1))], [7, 8]);
});

test.run();
