// A follower's requests to its leader.

import { SimulatedClock } from "@odradek/base/testing/simulated_clock";
import { configOf } from "@odradek/metadata/configs/mod";
import { errors } from "@odradek/protocol/errors";
import type { Refusal } from "@odradek/protocol/refusal";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { FetchSession } from "./fetch_session.ts";
import { FetcherMemory } from "./fetcher_memory.ts";
import { EARLIEST, type FollowedPartition, LATEST, LeaderLink } from "./leader.ts";

const test = suite("replication/leader");

const FOLLOWED = { partition: { topic: "t", partition: 2 }, leaderEpoch: 7 } as FollowedPartition;

/** Returns the offset or the error, and the partitions of each OffsetForLeaderEpoch request. */
async function deniedOffset(timestamp: number, epochEnd: object) {
  const requested: unknown[] = [];
  const denial = { errorCode: errors.TOPIC_AUTHORIZATION_FAILED.code };
  const ask = async ({ name }: { name: string }, { body }: { body: { topics: unknown[] } }) => {
    if (name === "ListOffsets") return { topics: [{ partitions: [denial] }] };
    requested.push(...body.topics);
    return { topics: [{ partitions: [{ errorCode: 0, ...epochEnd }] }] };
  };
  const options = { nodeId: 1, config: () => configOf({}) };
  const link: LeaderLink = Reflect.construct(LeaderLink, [options, { ask }]);
  const result = await link.endOf(FOLLOWED, timestamp).catch(({ error }: Refusal) => error);
  return { result, requested };
}

test("the end of the current epoch is the log end if ListOffsets is denied", async () => {
  const partitions = [{ partition: 2, currentLeaderEpoch: 7, leaderEpoch: 7 }];
  assert.equal(await deniedOffset(LATEST, { leaderEpoch: 7, endOffset: 9n }), {
    result: 9,
    requested: [{ topic: "t", partitions }],
  });
});

test("an error or an unknown end is not an offset", async () => {
  const fenced = { errorCode: errors.FENCED_LEADER_EPOCH.code };
  assert.is((await deniedOffset(LATEST, fenced)).result, "FENCED_LEADER_EPOCH");
  assert.is((await deniedOffset(LATEST, { endOffset: -1n })).result, "OFFSET_NOT_AVAILABLE");
});

test("the log start offset has no such fallback", async () => {
  const denied = { result: "TOPIC_AUTHORIZATION_FAILED", requested: [] };
  assert.equal(await deniedOffset(EARLIEST, {}), denied);
});

test("the fetchers of many leaders share their memory, unless a size is configured", async () => {
  const MIB = 2 ** 20;
  const limits = { spareBytes: 0, responseBytes: 40 * MIB };
  const memory = new FetcherMemory(new SimulatedClock(), limits);
  const sizes: number[] = [];
  const ask = async (_: unknown, { body }: { body: { maxBytes: number } }) => {
    sizes.push(body.maxBytes / MIB);
    return { errorCode: 0, sessionId: 0 };
  };
  const set = { "replica.fetch.response.max.bytes": `${20 * MIB}` };
  for (const [fetchers, settings] of [
    [2, {}],
    [10, {}],
    [100, {}],
    [100, set],
  ] as const) {
    const responseBytesMax = (): number => memory.responseBytesMax(fetchers);
    const own = { nodeId: 1, brokerEpoch: () => 1, config: () => configOf(settings) };
    const link: LeaderLink = Reflect.construct(LeaderLink, [{ ...own, responseBytesMax }, { ask }]);
    await link.fetch([], { session: new FetchSession(), waitMsMax: 0, bytesMax: Infinity });
  }
  assert.equal(sizes, [10, 4, 1, 20]);
});

test.run();
