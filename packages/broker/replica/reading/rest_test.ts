// When a partition may rest, what wakes it, and what its leader knows of the follower afterwards.

import { nodeId } from "@odradek/base";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { type PartitionSketch, partitionImage } from "../../testing/images.ts";
import {
  appendTo,
  batchOf,
  openPartition,
  simulatedWorld,
  wellCluster,
} from "../../testing/world.ts";
import { fetchedBy } from "../isr/followers.ts";
import type { Replica } from "../replica.ts";
import { deleteRecordsBefore } from "../writing/removal.ts";
import type { FetchTerms, FetchWish } from "./fetch.ts";
import { Rest } from "./rest.ts";

const test = suite("replica/rest");

const FOLLOWER = nodeId(2);
const LAG_MS_MAX = 30_000;
const BOTH: PartitionSketch = { replicas: [1, 2], leaderEpoch: 4 };

const consumer: FetchTerms = { replicaId: -1, isReadCommitted: false };
const follower: FetchTerms = { replicaId: FOLLOWER, brokerEpoch: 7, isReadCommitted: false };

/** Two records that all have, of which the client has `offset`; and who rests there. */
async function resting(
  terms: FetchTerms,
  { offset = 2, image = BOTH, isCommitted = true }: {
    readonly offset?: number;
    readonly image?: PartitionSketch;
    readonly isCommitted?: boolean;
  } = {},
) {
  const world = simulatedWorld();
  const cluster = wellCluster({ lagMsMax: () => LAG_MS_MAX });
  const partition = await openPartition(world, { image, cluster });
  if (partition.isLeader) await appendTo(partition, batchOf(["a", "b"]), 1);
  if (partition.isLeader && isCommitted) fetched(partition, 2);
  const seen = { moved: 0, woken: 0 };
  const sleeper = {
    fetchedMs: 0,
    moved: () => void seen.moved++,
    wake: () => void seen.woken++,
  };
  const rest = Rest.of(partition, wish(offset), { terms, sleeper });
  return { world, partition, sleeper, seen, rest };
}

function wish(fetchOffset: number): FetchWish {
  return { fetchOffset, leaderEpoch: -1, lastFetchedEpoch: -1, bytesMax: 1000 };
}

function fetched(partition: Replica, offset: number): void {
  fetchedBy(partition, FOLLOWER, { offset, startOffset: 0, brokerEpoch: 7, leaderEpoch: 4 });
}

const MAY: readonly [
  name: string,
  terms: FetchTerms,
  more: Parameters<typeof resting>[1],
  may: boolean,
][] = [
  ["a consumer that has everything", consumer, {}, true],
  ["a consumer that has not", consumer, { offset: 1 }, false],
  ["a consumer that has all that is committed", consumer, { offset: 0, isCommitted: false }, true],
  [
    "a consumer that reads at a follower, where it must be seen",
    { ...consumer, mayReadFollower: true },
    { offset: 0, image: { ...BOTH, leader: 2 } },
    false,
  ],
  ["a follower that has everything", follower, {}, true],
  ["a follower that has not", follower, { offset: 1 }, false],
  ["a follower that is not in sync", follower, { image: { ...BOTH, isr: [1] } }, false],
  ["a follower whose fetches still commit", follower, { isCommitted: false }, false],
];

for (const [name, terms, more, may] of MAY) {
  test(`Rest is ${may ? "" : "not "}for ${name}`, async () => {
    assert.is((await resting(terms, more)).rest !== undefined, may);
  });
}

test("Rest ends when there is something to fetch", async () => {
  for (const terms of [consumer, follower]) {
    const { partition, seen } = await resting(terms);
    await appendTo(partition, batchOf(["c"]), 1);
    assert.is(seen.woken, terms === follower ? 1 : 0, "consumers read what is committed");
    fetched(partition, 3);
    assert.is(seen.woken, 1);
    assert.equal([partition.waiters.size, partition.followers.waiters.size], [0, 0]);
  }
});

test("Rest ends when there is another leadership, or the partition goes", async () => {
  const endings: ((partition: Replica) => void)[] = [
    (partition) => partition.leave(),
    (partition) => partition.follow(partitionImage({ ...BOTH, leaderEpoch: 5 })),
    (partition) => partition.follow(partitionImage({ ...BOTH, leader: 2, leaderEpoch: 5 })),
  ];
  for (const terms of [consumer, follower]) {
    for (const end of endings) {
      const { partition, seen } = await resting(terms);
      end(partition);
      assert.is(seen.woken, 1);
    }
  }
});

test("Rest goes on where records are deleted that the client has, and tells of it", async () => {
  const { partition, seen } = await resting(consumer);
  deleteRecordsBefore(partition, 1);
  assert.equal(seen, { moved: 1, woken: 0 });
});

test("Rest may not go on for a follower that was put out: it must fetch to come back", async () => {
  const { partition, seen, rest } = await resting(follower);
  assert.is(rest?.mayGoOn, true);
  partition.follow(partitionImage({ ...BOTH, isr: [1] }));
  assert.equal(seen, { moved: 1, woken: 0 });
  assert.is(rest?.mayGoOn, false);
});

test("Rest for long does not put a follower out when something is appended", async () => {
  const { world: { clock }, partition, sleeper } = await resting(follower);
  await clock.runUntil(10 * LAG_MS_MAX);
  // It has fetched all the time, but other partitions.
  sleeper.fetchedMs = clock.monotonic() - 500;
  assert.is(partition.wantedInSync(), undefined);
  await appendTo(partition, batchOf(["c"]), 1);
  assert.is(partition.wantedInSync(), undefined);
  await clock.runUntil(clock.monotonic() + LAG_MS_MAX - 500);
  assert.is(partition.wantedInSync(), undefined);
  await clock.runUntil(clock.monotonic() + 1);
  assert.equal(partition.wantedInSync()?.isr.map(({ id }) => id), [1]);
});

test.run();
