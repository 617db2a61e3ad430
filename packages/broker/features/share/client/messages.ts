// Sends the operations of one group as a request to another broker, and reads the response.

import { int64Of, type NodeId, safeInteger, type Uuid } from "@odradek/base";
import { errorName } from "@odradek/protocol/errors";
import { DeleteShareGroupState } from "@odradek/protocol/messages/delete_share_group_state";
import { InitializeShareGroupState } from "@odradek/protocol/messages/initialize_share_group_state";
import { NO_STATE_VERSION } from "@odradek/protocol/messages/odradek/share_state_version";
import { ReadShareGroupState } from "@odradek/protocol/messages/read_share_group_state";
import { ReadShareGroupStateSummary } from "@odradek/protocol/messages/read_share_group_state_summary";
import { WriteShareGroupState } from "@odradek/protocol/messages/write_share_group_state";
import type { BrokerLinks } from "../../../cluster/broker_links.ts";
import type { CallOutcome } from "../../../calls/refused.ts";
import type { ShareCalls, ShareCallType, ShareResults } from "../coordinator/types.ts";
import type { ConditionalResult, SharePartitionRef } from "../../../coordinators/share_state.ts";
import { fromWireBatch, toWireBatch } from "../state_batches.ts";

export interface CoordinatorRoute {
  readonly links: BrokerLinks;
  readonly nodeId: NodeId;
  /** How long the coordinator may wait for its replicas. */
  readonly timeoutMs: number;
}

/**
 * Returns an outcome per call. The calls have one group and distinct partitions. Throws Fault or
 * Malformed if there is no valid response.
 */
type Exchange<T extends ShareCallType> = (
  route: CoordinatorRoute,
  calls: readonly ShareCalls[T][],
) => Promise<CallOutcome<ShareResults[T]>[]>;

/** The versions are the newest of Kafka 4.2. */
export const EXCHANGES: { readonly [T in ShareCallType]: Exchange<T> } = {
  async initialize({ links, nodeId, timeoutMs }, calls) {
    const body = bodyOf(calls, (call) => ({
      partition: call.partition,
      stateEpoch: call.stateEpoch,
      startOffset: int64Of(call.startOffset),
      expectedVersion: int64Of(call.expectedVersion),
    }));
    const request = { version: 0, body, timeoutMs };
    return outcomesOf(calls, await links.ask(nodeId, InitializeShareGroupState, request), kept);
  },
  async read({ links, nodeId, timeoutMs }, calls) {
    const body = bodyOf(calls, ({ partition, leaderEpoch, loadedVersion = NO_STATE_VERSION }) => {
      return { partition, leaderEpoch, loadedVersion: int64Of(loadedVersion) };
    });
    const response = await links.ask(nodeId, ReadShareGroupState, { version: 0, body, timeoutMs });
    return outcomesOf(calls, response, ({ stateEpoch, startOffset, stateBatches, version }) => ({
      stateEpoch,
      startOffset: safeInteger(startOffset),
      stateBatches: stateBatches.map(fromWireBatch),
      ...(version > 0n && { version: safeInteger(version) }),
    }));
  },
  async write({ links, nodeId, timeoutMs }, calls) {
    const body = bodyOf(calls, (call) => ({
      partition: call.partition,
      stateEpoch: call.stateEpoch,
      leaderEpoch: call.leaderEpoch,
      startOffset: int64Of(call.startOffset),
      deliveryCompleteCount: call.deliveryCompleteCount,
      stateBatches: call.stateBatches.map(toWireBatch),
      loadedVersion: int64Of(call.loadedVersion ?? NO_STATE_VERSION),
    }));
    const request = { version: 1, body, timeoutMs };
    return outcomesOf(calls, await links.ask(nodeId, WriteShareGroupState, request), changed);
  },
  async delete({ links, nodeId, timeoutMs }, calls) {
    const body = bodyOf(calls, ({ partition, expectedVersion }) => {
      return { partition, expectedVersion: int64Of(expectedVersion) };
    });
    const request = { version: 0, body, timeoutMs };
    return outcomesOf(calls, await links.ask(nodeId, DeleteShareGroupState, request), kept);
  },
  async summary({ links, nodeId, timeoutMs }, calls) {
    const body = bodyOf(calls, ({ partition }) => ({ partition, leaderEpoch: -1 }));
    const request = { version: 1, body, timeoutMs };
    const response = await links.ask(nodeId, ReadShareGroupStateSummary, request);
    return outcomesOf(calls, response, (result) => ({
      stateEpoch: result.stateEpoch,
      leaderEpoch: result.leaderEpoch,
      startOffset: safeInteger(result.startOffset),
      deliveryCompleteCount: result.deliveryCompleteCount,
    }));
  },
};

function kept({ keptVersion }: { readonly keptVersion: bigint }): ConditionalResult {
  return { keptVersion: safeInteger(keptVersion) };
}

function changed(): Record<never, never> {
  return {};
}

function bodyOf<Call extends SharePartitionRef, Partition>(
  calls: readonly Call[],
  partitionOf: (call: Call) => Partition,
): { groupId: string; topics: { topicId: Uuid; partitions: Partition[] }[] } {
  const byTopic = Map.groupBy(calls, ({ topicId }) => topicId);
  return {
    groupId: calls[0]?.groupId ?? "",
    topics: Array.from(byTopic, ([topicId, own]) => ({
      topicId,
      partitions: own.map(partitionOf),
    })),
  };
}

interface PartitionStatus {
  readonly partition: number;
  readonly errorCode: number;
  readonly errorMessage: string | null;
}

interface StateResponse<Status> {
  readonly results: readonly { readonly topicId: Uuid; readonly partitions: readonly Status[] }[];
}

/** Kafka returns the partitions in any order. */
function outcomesOf<Status extends PartitionStatus, Result>(
  calls: readonly SharePartitionRef[],
  { results }: StateResponse<Status>,
  resultOf: (status: Status) => Result,
): CallOutcome<Result>[] {
  const statuses = new Map<Uuid, Map<number, Status>>();
  for (const { topicId, partitions } of results) {
    const ofTopic = statuses.getOrInsert(topicId, new Map());
    for (const status of partitions) ofTopic.set(status.partition, status);
  }
  return calls.map(({ topicId, partition }): CallOutcome<Result> => {
    const status = statuses.get(topicId)?.get(partition);
    if (status === undefined) {
      return { refused: "UNKNOWN_SERVER_ERROR", detail: "The response omits the partition" };
    }
    if (status.errorCode === 0) return resultOf(status);
    return { refused: errorName(status.errorCode), detail: status.errorMessage ?? undefined };
  });
}
