// Calls on the partitions of three topics, for tests of what answers them.

import type { Uuid } from "@odradek/base";
import { type CallOutcome, isRefused, type Refused } from "../calls/refused.ts";
import type { AppendCall, FetchAnswer, FetchCall, Outcomes } from "../partitions/service.ts";
import { testUuid, type TopicDraft } from "./images.ts";
import { ownedPartitions, type ServiceBench } from "./owned.ts";
import { batchOf } from "./world.ts";

export const [ALPHA, BETA, GAMMA, NOBODY] = [1, 2, 3, 4].map(testUuid) as [Uuid, Uuid, Uuid, Uuid];
export const TOPICS: readonly TopicDraft[] = [
  { name: "alpha", id: ALPHA },
  { name: "beta", id: BETA },
  { name: "gamma", id: GAMMA },
];

/** Sketches a partition that this broker has and another one leads. */
export const MOVED = { replicas: [1, 2], leader: 2, leaderEpoch: 1 };

/** Opens topics of one partition each, led by this broker. */
export async function openTopics(topics: readonly TopicDraft[] = TOPICS): Promise<ServiceBench> {
  const owned = ownedPartitions();
  await owned.apply({ topics });
  return owned;
}

export const ref = (topicId: Uuid) => ({ topicId, partition: 0 });

export function appendCall(topicId: Uuid, values: readonly string[], acks = 1): AppendCall {
  return { ...ref(topicId), batch: batchOf(values).bytes, acks };
}

export function fetchCall(topicId: Uuid, fetchOffset = 0, bytesMax = 1 << 20): FetchCall {
  return { ...ref(topicId), fetchOffset, leaderEpoch: -1, lastFetchedEpoch: -1, bytesMax };
}

export const limits = (bytesMax: number) => ({ replicaId: -1, isReadCommitted: false, bytesMax });

/** Returns of each outcome the error, or the count of bytes. */
export function sizes(outcomes: Outcomes<FetchAnswer>): (number | string)[] {
  return outcomes.map((outcome) => (isRefused(outcome) ? outcome.refused : outcome.sizeBytes));
}

/** Throws if the call was not refused. */
export function refused(outcome: CallOutcome<object> | undefined): Refused {
  if (outcome === undefined || !isRefused(outcome)) throw new Error("The call was not refused");
  return outcome;
}

/** Puts two batches of the same size into each of the three partitions. */
export async function fillTopics(): Promise<{
  readonly owned: ServiceBench;
  readonly size: number;
}> {
  const owned = await openTopics();
  for (const id of [ALPHA, BETA, GAMMA]) {
    const calls = [appendCall(id, ["0123456789"]), appendCall(id, ["abcdefghij"])];
    await owned.world.settle(owned.service.append(calls, { timeoutMs: 100 }));
  }
  return { owned, size: batchOf(["0123456789"]).bytes.length };
}
