// What ends the wait of a fetch, and what does not.

import { SimulatedClock } from "@odradek/base/testing/simulated_clock";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { Waiters } from "../../calls/waiters.ts";
import type { ServiceBench } from "../../testing/owned.ts";
import {
  ALPHA,
  appendCall,
  BETA,
  fetchCall,
  fillTopics,
  limits,
  MOVED,
  NOBODY,
  sizes,
  TOPICS,
} from "../../testing/partition_calls.ts";
import type { FetchCall, WaitTerms } from "../service.ts";
import { WaitingRequests } from "../../calls/waiting_requests.ts";
import { DataWaits } from "./data_waits.ts";

const test = suite("partitions/serving/data_waits");

function terms(more: Partial<WaitTerms> = {}): WaitTerms {
  const signal = new AbortController().signal;
  return {
    replicaId: -1,
    isReadCommitted: false,
    bytesMin: 1,
    bytesFound: [],
    timeoutMs: 500,
    signal,
    ...more,
  };
}

/** How long the wait took, in ms; `meanwhile` happens after 100. */
async function waited(
  owned: ServiceBench,
  calls: readonly FetchCall[],
  given: Partial<WaitTerms> & { readonly meanwhile?: () => unknown },
): Promise<number> {
  const { clock } = owned.world;
  const { meanwhile, ...more } = given;
  const start = clock.monotonic();
  clock.schedule(100, () => void meanwhile?.());
  await owned.world.settle(owned.service.waitForData(calls, terms(more)));
  return Math.round(clock.monotonic() - start);
}

test("OwnPartitions.waitForData ends when there is enough in all partitions together", async () => {
  const { owned, size } = await fillTopics();
  const { service } = owned;
  const calls = [fetchCall(ALPHA, 1), fetchCall(BETA, 2)];
  const more = (): unknown => service.append([appendCall(BETA, ["0123456789"])], { timeoutMs: 1 });
  assert.is(await waited(owned, calls, { bytesMin: size }), 0, "it is there");
  assert.is(await waited(owned, calls, { bytesMin: 2 * size, meanwhile: more }), 100);
  assert.is(await waited(owned, calls, { bytesMin: 4 * size, meanwhile: more }), 500);
});

test("OwnPartitions.waitForData ends when the client has gone", async () => {
  const { owned } = await fillTopics();
  const client = new AbortController();
  const given = { signal: client.signal, meanwhile: () => client.abort() };
  assert.is(await waited(owned, [fetchCall(ALPHA, 2)], given), 100);
});

test("OwnPartitions.waitForData ends when another broker leads, or none does", async () => {
  for (const after of [
    { replicas: [1, 2], leader: 2, leaderEpoch: 1 },
    { leader: 1, leaderEpoch: 1 },
  ]) {
    const { owned } = await fillTopics();
    const topics = [{ name: "alpha", id: ALPHA, partitions: [after] }, ...TOPICS.slice(1)];
    const meanwhile = () => owned.apply({ topics });
    assert.is(await waited(owned, [fetchCall(ALPHA, 2)], { meanwhile }), 100);
  }
});

test("OwnPartitions.waitForData ends when the topic is deleted", async () => {
  const { owned } = await fillTopics();
  const meanwhile = () => owned.apply({ topics: TOPICS.slice(1) });
  assert.is(await waited(owned, [fetchCall(ALPHA, 2)], { meanwhile }), 100);
});

test("OwnPartitions.waitForData does not end for other partitions", async () => {
  const { owned } = await fillTopics();
  const meanwhile = () => owned.service.append([appendCall(BETA, ["a"])], { timeoutMs: 1 });
  assert.is(await waited(owned, [fetchCall(ALPHA, 2), fetchCall(NOBODY)], { meanwhile }), 500);
});

test("OwnPartitions.fetch tells a topic that goes from a partition that others lead", async () => {
  const { owned } = await fillTopics();
  let applied: Promise<void> | undefined;
  const meanwhile = (): void => {
    applied = owned.apply({ topics: [{ name: "beta", id: BETA, partitions: [MOVED] }] });
  };
  assert.is(await waited(owned, [fetchCall(ALPHA, 2)], { meanwhile }), 100);
  // The wait has ended while the partitions still change.
  assert.equal(sizes(await owned.service.fetch([fetchCall(ALPHA, 2)], limits(1))), [
    "UNKNOWN_TOPIC_OR_PARTITION",
  ]);
  await applied;
  assert.equal(sizes(await owned.service.fetch([fetchCall(BETA)], limits(1))), [
    "NOT_LEADER_OR_FOLLOWER",
  ]);
});

test("the work of waking all partitions of a fetch grows linearly with their number", async () => {
  for (const length of [100, 1000]) {
    let [checks, epoch] = [0, 1];
    const replicas = Array.from({ length }, () => ({
      ...{ waiters: new Waiters(), followers: { waiters: new Waiters() } },
      ...{ role: "leader", origin: "local", isLeader: true, highWatermark: 0 },
      log: { endOffset: 0, logStartOffset: 0 },
      get leaderEpoch() {
        checks++;
        return epoch;
      },
    }));
    const partitions = { get: (_: unknown, index: number) => replicas[index] };
    const clock = new SimulatedClock();
    const waits = new DataWaits({ partitions, requests: new WaitingRequests(clock) } as never);
    const calls = replicas.map((_, partition) => ({ partition, fetchOffset: 0 }) as FetchCall);
    void waits.untilReady(calls, terms({ replicaId: 2 }));
    for (const { waiters } of replicas) waiters.wake();
    await clock.runUntil(1);
    assert.ok(checks <= 4 * length, `${checks} checks`);
    assert.is(waits.waiting, 1);
    epoch++;
    replicas[3]?.waiters.wake();
    await clock.runUntil(2);
    assert.equal([waits.waiting, replicas[0]?.waiters.size], [0, 0]);
  }
});

test.run();
