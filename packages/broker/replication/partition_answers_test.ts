// When a follower asks its leader for offsets, and what it does with them.

import { Fault } from "@odradek/base";
import { errors } from "@odradek/protocol/errors";
import { Refusal } from "@odradek/protocol/refusal";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { openPartition, simulatedWorld } from "../testing/world.ts";
import type { Followed } from "./followed_partitions.ts";
import { LATEST, type PartitionAnswer } from "./leader.ts";
import { carryOutAnswer, isNear } from "./partition_answers.ts";

const test = suite("replication/partition_answers");

const OUT_OF_RANGE = { errorCode: errors.OFFSET_OUT_OF_RANGE.code } as PartitionAnswer;

/** The leader has the offsets 100 to 200. `handOverAt` counts ListOffsets requests, from 1. */
async function truncations(endOffset: number, handOverAt = Infinity): Promise<string[]> {
  const done: string[] = [];
  const partition = await openPartition(simulatedWorld(), {
    image: { replicas: [1, 2], leader: 2, leaderEpoch: 1 },
  });
  Object.defineProperty(partition.log, "endOffset", { value: endOffset });
  partition.log.truncateTo = async (offset) => void done.push(`to ${offset}`);
  partition.log.truncateFully = async (offset) => void done.push(`fully ${offset}`);
  const followed = { partition, leaderEpoch: 1 } as unknown as Followed;
  let requests = 0;
  const endOf = (_: unknown, timestamp: number) => {
    requests++;
    return Promise.resolve(timestamp === LATEST ? 200 : 100);
  };
  const get = () => (requests < handOverAt ? followed : undefined);
  const partitions = { get, endSession: () => undefined };
  await carryOutAnswer(followed, OUT_OF_RANGE, { leader: { endOf }, watch: undefined, partitions });
  return done;
}

test("a log outside the leader's is truncated", async () => {
  assert.equal([await truncations(300), await truncations(0)], [["to 200"], ["fully 100"]]);
});

test("a fetcher does not truncate a replica that another one has taken over", async () => {
  assert.equal([await truncations(300, 1), await truncations(0, 2)], [[], []]);
});

/** The offsets that a watch is told after a response to an empty replica. */
async function leaderEnds(highWatermark: bigint, endOf: () => Promise<number>, divergesAt = -1n) {
  const partition = await openPartition(simulatedWorld(), {
    image: { replicas: [1, 2], leader: 2, leaderEpoch: 1 },
  });
  const followed = { partition, leaderEpoch: 1 } as unknown as Followed;
  const ends: unknown[] = [];
  const watch = {
    needsLeaderEnd: () => true,
    leaderEndsAt: (_: unknown, endOffset: number) => void ends.push(endOffset),
    truncated: () => undefined,
  };
  const divergingEpoch = { epoch: -1, endOffset: divergesAt };
  const response = { errorCode: 0, highWatermark, logStartOffset: 0n, divergingEpoch } as never;
  const partitions = { get: () => followed, endSession: () => void ends.push("full fetch") };
  const fetcher = { leader: { endOf }, watch, partitions };
  await carryOutAnswer(followed, response, fetcher)?.catch(() => ends.push("backoff"));
  return ends;
}

test("an incomplete replica must reach the leader's log end, not its high watermark", async () => {
  assert.equal(await leaderEnds(0n, async () => 9), [9]);
  assert.equal(await leaderEnds(5n, async () => 9), [], "it does not ask while it is behind");
});

test("an incomplete replica that has diverged gets another response without a write", async () => {
  assert.equal(await leaderEnds(0n, async () => 0, 0n), ["full fetch"]);
});

test("the high watermark does not count if the leader denies its log end", async () => {
  const deny = () => Promise.reject(new Refusal("TOPIC_AUTHORIZATION_FAILED"));
  assert.equal(await leaderEnds(0n, deny), ["full fetch", "backoff"]);
});

test("a failed ListOffsets is repeated after a full fetch, which has idle partitions", async () => {
  const after = (error: Error) => leaderEnds(0n, () => Promise.reject(error));
  assert.equal(await after(new Fault("network", "Closed")), ["full fetch"]);
  assert.equal(await after(new Refusal("UNKNOWN_LEADER_EPOCH")), ["full fetch", "backoff"]);
});

test("a full response is not exempt from the throttle, however small the fetch size is", () => {
  const replica = { log: { endOffset: 1 } } as never;
  const response = { records: new Uint8Array(100_000), highWatermark: 100n } as never;
  assert.not(isNear(replica, response, 100_000));
  assert.ok(isNear(replica, response, 1_048_576));
});

test.run();
