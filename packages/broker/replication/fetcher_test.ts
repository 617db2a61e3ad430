// When a follower connects to its leader: after required syncs, and with backoff. How often it
// makes the leader read a whole session.

import { Fault, nodeId, sleep, type Transport } from "@odradek/base";
import { SimulatedClock } from "@odradek/base/testing/simulated_clock";
import { configOf } from "@odradek/metadata/configs/mod";
import { socketPair } from "@odradek/network/testing/memory_sockets";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import type { Replica } from "../replica/replica.ts";
import { testTopic, testUuid } from "../testing/images.ts";
import { ownedPartitions } from "../testing/owned.ts";
import { FetchSession } from "./fetch_session.ts";
import { type FetcherKind, ReplicaFetcher } from "./fetcher.ts";
import { type LeaderFetchResponse, LeaderLink } from "./leader.ts";
import type { Throttle } from "../replica/throttle.ts";

const test = suite("replication/fetcher");

const PARTITION = {
  topicId: testUuid(1),
  partition: 0,
  leaderEpoch: 1,
  log: { startOffset: 0, endOffset: 0, untilConfirmed: () => undefined },
  isFollowerIn: () => true,
  isSourceEpoch: () => false,
  forgetLag: () => undefined,
} as unknown as Replica;

/** A fetcher whose leader closes every connection at once. */
function bench(isFenced = () => false, kind: FetcherKind = "regular") {
  const clock = new SimulatedClock();
  const config = configOf({ "replica.fetch.backoff.ms": "1000" });
  const connectedMs: number[] = [];
  const transport: Pick<Transport, "connect"> = {
    connect: async () => {
      connectedMs.push(clock.monotonic());
      const [near, far] = socketPair();
      far.destroy();
      // The end is there before anybody reads.
      await new Promise<void>((resolve) => queueMicrotask(resolve));
      return near;
    },
  };
  const told: string[] = [];
  const fetcher = new ReplicaFetcher({
    nodeId: nodeId(1),
    leader: nodeId(2),
    address: () => ({ host: "leader", port: 1 }),
    brokerEpoch: () => 1,
    config: () => config,
    clock,
    transport: transport as Transport,
    throttle: { holdsBack: () => false, moved: () => undefined } as unknown as Throttle,
    session: new FetchSession(),
    kind,
    isFenced,
    failed: () => undefined,
    warn: () => undefined,
    tell: (line) => void told.push(line),
  });
  return { clock, fetcher, connectedMs, told };
}

test("ReplicaFetcher does not fetch a partition before its required sync is done", async () => {
  const { clock, fetcher, connectedMs } = bench();
  const log = { ...PARTITION.log, untilConfirmed: () => sleep(clock, 3000) };
  fetcher.follow({ ...PARTITION, log } as unknown as Replica);
  await clock.runUntil(3010);
  assert.equal(connectedMs, [3000]);
  await fetcher.stop();
});

test("ReplicaFetcher waits longer each time its connection ends at once", async () => {
  const { clock, fetcher, connectedMs, told } = bench();
  fetcher.follow(PARTITION);
  await clock.runUntil(5000);
  const pauses = connectedMs.slice(1).map((ms, i) => ms - (connectedMs[i] ?? 0));
  assert.equal(pauses, [40, 80, 160, 320, 640, 1000, 1000, 1000]);
  assert.is(told.length, 1);
  await fetcher.stop();
});

test("a follower's lag becomes unknown when it cannot reach its leader", async () => {
  const owned = ownedPartitions();
  await owned.apply({ topics: [testTopic({ replicas: [2, 1], leader: 2 })] });
  const replica = owned.find(testUuid(1));
  replica.followLeader(replica.leaderEpoch, { highWatermark: 0, logStartOffset: 0 });
  const { clock, fetcher } = bench();
  fetcher.follow(replica);
  assert.is(replica.followerLag, 0);
  await clock.runUntil(100);
  await fetcher.stop();
  assert.equal([replica.followerLag, replica.isHighWatermarkCurrent], [undefined, false]);
});

const { reach } = LeaderLink;
test.after.each(() => void (LeaderLink.reach = reach));

/** A fetcher of `count` partitions, whose leader responds to each fetch after `responseMs`. */
function respondingBench(count: number, responseMs: number, isFenced?: () => boolean) {
  const { clock, fetcher } = bench(isFenced);
  /** The number of partitions in each request. */
  const requests: number[] = [];
  LeaderLink.reach = async () => {
    const closing = new AbortController();
    const link: Partial<LeaderLink> = {
      get isOpen() {
        return !closing.signal.aborted;
      },
      destroy: () => closing.abort(new Fault("network", "The connection is closed")),
      letGo: () => undefined,
      fetch: async (named, { session }) => {
        requests.push(named.length);
        session.next(
          named.map(({ partition: { topicId, partition } }) => ({
            topicId,
            partition: { partition, fetchOffset: 0n, partitionMaxBytes: 1 },
          })),
        );
        await sleep(clock, responseMs, closing.signal).catch((error: unknown) => {
          session.failed();
          throw error;
        });
        session.answered("NONE", 1);
        return { responses: [] } as unknown as LeaderFetchResponse;
      },
    };
    return link as LeaderLink;
  };
  let next = 0;
  const add = (): void => fetcher.follow({ ...PARTITION, partition: next++ } as Replica);
  while (next < count) add();
  return { clock, fetcher, requests, add };
}

test("a new partition interrupts the waiting fetch of a small session within 5 ms", async () => {
  const { clock, fetcher, requests, add } = respondingBench(10, 500);
  await clock.runUntil(100);
  add();
  await clock.runUntil(106);
  assert.equal(requests, [10, 11]);
  await fetcher.stop();
});

test("a new partition does not interrupt a bulk fetcher whose responses are large", async () => {
  const { clock, fetcher } = bench(undefined, "bulk");
  let connections = 0;
  const records = new Uint8Array(256 * 1024);
  // An error spares the test a log. The size of the response counts all the same.
  const partitions = [{ partitionIndex: 0, errorCode: 6, records }];
  LeaderLink.reach = async () => {
    connections++;
    const fetch = async () => {
      await sleep(clock, 100);
      return { responses: [{ topicId: PARTITION.topicId, partitions }] };
    };
    const link = { isOpen: true, letGo: () => undefined, fetch };
    return Object.assign(link, { destroy: () => void (link.isOpen = false) }) as never;
  };
  fetcher.follow(PARTITION);
  await clock.runUntil(200);
  fetcher.follow({ ...PARTITION, partition: 1 } as Replica);
  await clock.runUntil(500);
  assert.is(connections, 1);
  await clock.runFor(fetcher.stop());
});

test("partitions that arrive one by one cause work in proportion to their number", async () => {
  for (const count of [200, 2000]) {
    const { clock, fetcher, requests, add } = respondingBench(0, 500);
    for (let ms = 1; ms <= count; ms++) {
      add();
      await clock.runUntil(ms);
    }
    const named = requests.reduce((sum, one) => sum + one, 0);
    await fetcher.stop();
    assert.ok(named <= 12 * count, `${named} entries for ${count} partitions`);
  }
});

test("a response cancels the interruption, so a busy session survives new partitions", async () => {
  const { clock, fetcher, requests, add } = respondingBench(1000, 20);
  for (let ms = 10; ms <= 500; ms += 10) {
    await clock.runUntil(ms);
    add();
  }
  await fetcher.stop();
  assert.is(requests.filter((named) => named >= 1000).length, 1);
});

test("a broker spaces out the fetches of a large session only while it is fenced", async () => {
  let isFenced = true;
  const { clock, fetcher, requests } = respondingBench(1000, 1, () => isFenced);
  await clock.runUntil(1000);
  assert.is(requests.length, 10);
  isFenced = false;
  await clock.runUntil(1200);
  await fetcher.stop();
  assert.ok(requests.length > 100);
});

test.run();
