// Carries out a state operation of a share group at the share coordinators.

import type { Uuid } from "@odradek/base";
import { isRefused, type Refused } from "../../../calls/refused.ts";
import type { SharePartitionRef, ShareStateClient } from "../../../coordinators/share_state.ts";
import type { Slices } from "../../../calls/slices.ts";
import type { OperationResult, OperationTopic, StateOperation } from "./operation.ts";

export interface OperationServices {
  readonly shareState: Pick<ShareStateClient, "initialize" | "delete" | "summary">;
  readonly slices: Slices;
  /** Aborts when the group coordinator resigns. */
  readonly signal: AbortSignal;
}

/** Rejects only if the signal aborts. */
export async function runStateOperation(
  operation: StateOperation,
  { shareState, slices, signal }: OperationServices,
): Promise<OperationResult> {
  const { kind, groupId, stateEpoch, previous } = operation;
  const failures = new Map(previous?.failures.entries().map(([id, some]) => [id, new Map(some)]));
  const keptVersions = new Map<Uuid, Map<number, number>>();
  const isLastRound = (previous?.round ?? 0) + 1 >= ROUNDS_MAX;
  let fencedBy = previous?.fencedBy ?? -1;
  const change = async (topic: OperationTopic, index: number): Promise<void> => {
    const { id: topicId, partitions, startOffsets } = topic;
    const key = { groupId, topicId, partition: partitions[index] as number };
    const expectedVersion = previous
      ? previous.keptVersions.get(topicId)?.get(key.partition)
      : UNKNOWN_VERSION;
    if (expectedVersion === undefined) return;
    const startOffset =
      typeof startOffsets === "number" ? startOffsets : (startOffsets[index] as number);
    const call = { ...key, expectedVersion };
    const outcome = await (kind === "delete"
      ? shareState.delete(call, signal)
      : shareState.initialize({ ...call, stateEpoch, startOffset }, signal));
    if (!isRefused(outcome)) {
      if (outcome.keptVersion < 0) return;
      return isLastRound
        ? put(failures, key, KEEPS_CHANGING)
        : put(keptVersions, key, outcome.keptVersion);
    }
    put(failures, key, outcome);
    if (outcome.refused !== "FENCED_STATE_EPOCH") return;
    const stored = await shareState.summary(key);
    if (!isRefused(stored)) fencedBy = Math.max(fencedBy, stored.stateEpoch);
  };
  const calls: Promise<void>[] = [];
  for (const topic of operation.topics) {
    for (const index of topic.partitions.keys()) {
      calls.push(change(topic, index));
      if (calls.length % CALLS_PER_TURN === 0) await slices.pause();
    }
  }
  await Promise.all(calls);
  return { failures, fencedBy, keptVersions };
}

function put<T>(map: Map<Uuid, Map<number, T>>, key: SharePartitionRef, value: T): void {
  map.getOrInsertComputed(key.topicId, () => new Map()).set(key.partition, value);
}

/** No state has this version, so the first round only learns the versions of existing state. */
const UNKNOWN_VERSION = 0;
const ROUNDS_MAX = 5;
const KEEPS_CHANGING: Refused = {
  refused: "COORDINATOR_NOT_AVAILABLE",
  detail: "The state keeps changing: stop the group's remaining consumers and retry",
};

/** The client sends the calls of a turn together, so their cost is not seen by the time slices. */
const CALLS_PER_TURN = 50;

/** Describes a failure for the log; undefined: there is none, or only metadata is lagging. */
export function describeFailure(
  { kind, groupId, topics }: StateOperation,
  { failures }: OperationResult,
): string | undefined {
  for (const { id, name } of topics) {
    for (const [partition, { refused, detail }] of failures.get(id) ?? []) {
      if (refused === "UNKNOWN_TOPIC_OR_PARTITION" || refused === "FENCED_STATE_EPOCH") continue;
      const cause = detail === undefined ? refused : `${refused}: ${detail}`;
      const subject = `the state of share group ${groupId} for ${name}-${partition}`;
      return `Cannot ${kind} ${subject}: ${cause}`;
    }
  }
  return undefined;
}
