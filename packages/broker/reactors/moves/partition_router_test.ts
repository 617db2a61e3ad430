// What callers see of a partition that moves while they use it.

import { suite } from "uvu";
import * as assert from "uvu/assert";
import type { AppendCall, FetchCall } from "../../partitions/service.ts";
import { fakePartitions, fetchedBytes, offsetsAt } from "../../testing/fake_partitions.ts";
import { testUuid } from "../../testing/images.ts";
import type { ReactorServices } from "../link/calls.ts";
import { routedOver } from "../link/routed.ts";
import { Ownership } from "../ownership.ts";
import { PartitionRouter } from "./partition_router.ts";

const test = suite("reactors/moves/partition_router");

const topicId = testUuid(1);
const MOVING = { topicId, partition: 0 };
const STAYING = { topicId, partition: 1 };
const APPENDED = { baseOffset: 0, logAppendTimeMs: -1, logStartOffset: 0 };
const LIMITS = { replicaId: -1, isReadCommitted: false, bytesMax: 1000 };
const FETCH = { fetchOffset: 0, leaderEpoch: -1, lastFetchedEpoch: -1, bytesMax: 1000 };

/** The router of reactor 0. Reactor 1 has both partitions, and `MOVING` may go to reactor 2. */
function bench() {
  const events: string[] = [];
  const state = { holder: 1, released: 0 };
  const owners = [0, 1, 2].map((reactor) =>
    fakePartitions({
      append: ({ partition, batch }: AppendCall) => {
        events.push(`${batch[0]} to ${partition} on ${reactor}`);
        return APPENDED;
      },
      fetch: ({ partition }: FetchCall) =>
        partition === MOVING.partition && reactor !== state.holder
          ? { refused: "NOT_LEADER_OR_FOLLOWER" }
          : fetchedBytes(new Uint8Array(reactor), () => state.released++),
      offsets: ({ partition }) =>
        partition === MOVING.partition && reactor !== state.holder
          ? { refused: "NOT_LEADER_OR_FOLLOWER" }
          : { timestamp: -1, offset: reactor, leaderEpoch: 0 },
      waitForData: (_, { signal }) =>
        new Promise((resolve) => signal.addEventListener("abort", () => resolve())),
    }),
  );
  const ownership = new Ownership(3);
  ownership.assign({ partitions: [MOVING, STAYING], owner: 1, metadataEnd: 0 });
  const services = owners.map((partitions) => ({ partitions }) as unknown as ReactorServices);
  const all = routedOver(services, { own: 0, ownerOf: ownership.ownerOf }).partitions;
  const own = (services[0] as ReactorServices).partitions;
  const router = new PartitionRouter({ others: [], index: 0, ownership, own, all });
  const finish = (): void => {
    state.holder = 2;
    ownership.assign({ partitions: [MOVING], owner: 2, metadataEnd: 0 });
    router.resume();
  };
  return { events, state, router, finish };
}

test("writes to a moving partition are copied and held in order, and others are not", async () => {
  const { events, router, finish } = bench();
  const batch = Buffer.alloc(1);
  const append = (value: number) => {
    batch[0] = value;
    const calls = [MOVING, STAYING].map((ref) => ({ ...ref, batch, acks: 1 }));
    return router.append(calls, { timeoutMs: 1000 });
  };
  router.hold([MOVING]);
  const held = [append(1), append(2)];
  assert.equal(events.splice(0), ["1 to 1 on 1", "2 to 1 on 1"]);
  finish();
  await append(3);
  assert.equal(events, ["1 to 0 on 2", "2 to 0 on 2", "3 to 0 on 2", "3 to 1 on 1"]);
  assert.equal(await Promise.all(held), Array(2).fill([APPENDED, APPENDED]));
});

test("held writes go to the old owner if the move is abandoned", async () => {
  const { events, router } = bench();
  router.hold([MOVING]);
  const held = router.append([{ ...MOVING, batch: Uint8Array.of(7), acks: 1 }], { timeoutMs: 1 });
  router.resume();
  assert.equal([await held, events], [[APPENDED], ["7 to 0 on 1"]]);
});

test("a fetch that misses a partition in transit releases its leases and is repeated", async () => {
  const { state, router, finish } = bench();
  router.hold([MOVING]);
  state.holder = -1;
  const fetched = router.fetch(
    [MOVING, STAYING].map((ref) => ({ ...ref, ...FETCH })),
    LIMITS,
  );
  assert.is(state.released, 1);
  finish();
  assert.equal(
    (await fetched).map((one) => "sizeBytes" in one && one.sizeBytes),
    [2, 1],
  );
});

test("a lasting NOT_LEADER_OR_FOLLOWER reaches the client after the move", async () => {
  const { state, router } = bench();
  state.holder = -1;
  router.hold([MOVING]);
  const fetched = router.fetch([{ ...MOVING, ...FETCH }], LIMITS);
  router.resume();
  assert.equal(await fetched, [{ refused: "NOT_LEADER_OR_FOLLOWER" }]);
});

test("a wait that began during a move ends with it", async () => {
  const { router, finish } = bench();
  router.hold([MOVING]);
  const { signal } = new AbortController();
  const terms = { ...LIMITS, bytesMin: 1, bytesFound: [0], timeoutMs: 60_000, signal };
  const waiting = router.waitForData([{ ...MOVING, ...FETCH }], terms);
  finish();
  await waiting;
});

test("a query of all reactors that overlaps a move is repeated after it", async () => {
  const { state, router, finish } = bench();
  router.hold([MOVING]);
  const result = router.betweenMoves(async () => state.holder);
  await new Promise(setImmediate);
  finish();
  assert.is(await result, 2);
});

test("a lookup of offsets that misses a partition in transit is repeated", async () => {
  const { state, router, finish } = bench();
  router.hold([MOVING]);
  state.holder = 2;
  const finding = offsetsAt(router, [STAYING, MOVING]);
  await new Promise(setImmediate);
  finish();
  const expected = [1, 2].map((offset) => ({ timestamp: -1, offset, leaderEpoch: 0 }));
  assert.equal(await finding, expected);
});

test.run();
