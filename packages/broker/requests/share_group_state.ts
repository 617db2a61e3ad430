// The five APIs of the share coordinator (KIP-932), which other brokers call: Initialize-, Read-,
// Write- and DeleteShareGroupState, and ReadShareGroupStateSummary.

import { int64Of, safeInteger, type Uuid } from "@odradek/base";
import { CLUSTER, type Endpoint, endpoint, type RequestContext } from "@odradek/network";
import { errors } from "@odradek/protocol/errors";
import { DeleteShareGroupState } from "@odradek/protocol/messages/delete_share_group_state";
import { InitializeShareGroupState } from "@odradek/protocol/messages/initialize_share_group_state";
import { NO_STATE_VERSION } from "@odradek/protocol/messages/odradek/share_state_version";
import { ReadShareGroupState } from "@odradek/protocol/messages/read_share_group_state";
import { ReadShareGroupStateSummary } from "@odradek/protocol/messages/read_share_group_state_summary";
import { WriteShareGroupState } from "@odradek/protocol/messages/write_share_group_state";
import { Refusal } from "@odradek/protocol/refusal";
import type { AnyApi, Request } from "@odradek/protocol/schema/mod";
import { placeOf } from "../coordinators/route.ts";
import { SHARE_STATE_TOPIC } from "../cluster/internal_topics/definitions.ts";
import { type CallOutcome, isRefused, refusedBy } from "../calls/refused.ts";
import type {
  ShareCalls,
  ShareCallType,
  ShareOperation,
  ShareResults,
} from "../features/share/coordinator/types.ts";
import { shareKeyOf } from "../features/share/key.ts";
import type { ConditionalResult, SharePartitionRef } from "../coordinators/share_state.ts";
import { fromWireBatch, toWireBatch } from "../features/share/state_batches.ts";
import { mapInSlices } from "../calls/long_lists.ts";
import { perTopic } from "./per_partition.ts";
import type { Services } from "./services.ts";

type StateServices = Pick<Services, "clock" | "image" | "hooks" | "shareCoordinators">;

export function shareGroupStateEndpoints(services: StateServices): Endpoint[] {
  const serve = <Data extends StatePartition, T extends ShareCallType, Fields>(
    mapping: Mapping<Data, T, Fields>,
  ): StateHandler<Data, Fields> => handlerOf(services, mapping);
  return [
    endpoint(InitializeShareGroupState, serve(INITIALIZE)),
    endpoint(ReadShareGroupState, serve(READ)),
    endpoint(WriteShareGroupState, serve(WRITE)),
    endpoint(DeleteShareGroupState, serve(DELETE)),
    endpoint(ReadShareGroupStateSummary, serve(SUMMARY)),
  ];
}

interface StatePartition {
  readonly partition: number;
}

interface StateTopic<Data> {
  readonly topicId: Uuid;
  readonly partitions: readonly Data[];
}

interface StateRequest<Data> {
  readonly groupId: string;
  readonly topics: readonly StateTopic<Data>[];
}

type PartitionResult<Fields> = Fields & {
  readonly partition: number;
  readonly errorCode: number;
  readonly errorMessage: string | null;
};

interface StateResponse<Fields> {
  readonly results: readonly StateTopic<PartitionResult<Fields>>[];
}

interface StateHandler<Data, Fields> {
  readonly overlaps: true;
  handle(request: StateRequest<Data>, context: RequestContext): Promise<StateResponse<Fields>>;
  refuse(request: StateRequest<Data>, refusal: Refusal): StateResponse<Fields>;
}

/** How one API's partitions map to the calls and results of the coordinator. */
interface Mapping<Data, T extends ShareCallType, Fields> {
  readonly type: T;
  callOf(ref: SharePartitionRef, data: Data): ShareCalls[T];
  /** `result` is undefined for an error. */
  fieldsOf(result: ShareResults[T] | undefined): Fields;
}

type DataOf<A extends AnyApi> = Request<A> extends StateRequest<infer Data> ? Data : never;

const noFields = (): Record<never, never> => ({});
const keptFields = (result: ConditionalResult | undefined): { keptVersion: bigint } => ({
  keptVersion: int64Of(result?.keptVersion ?? NO_STATE_VERSION),
});

const INITIALIZE = {
  type: "initialize" as const,
  callOf: (ref: SharePartitionRef, data: DataOf<typeof InitializeShareGroupState>) => ({
    ...ref,
    stateEpoch: data.stateEpoch,
    startOffset: safeInteger(data.startOffset),
    expectedVersion: safeInteger(data.expectedVersion),
  }),
  fieldsOf: keptFields,
};

const READ = {
  type: "read" as const,
  callOf: (ref: SharePartitionRef, data: DataOf<typeof ReadShareGroupState>) => {
    const { leaderEpoch, loadedVersion } = data;
    return { ...ref, leaderEpoch, loadedVersion: safeInteger(loadedVersion) };
  },
  fieldsOf: (state: ShareResults["read"] | undefined) => ({
    stateEpoch: state?.stateEpoch ?? 0,
    startOffset: int64Of(state?.startOffset ?? 0),
    stateBatches: state?.stateBatches.map(toWireBatch) ?? [],
    version: int64Of(state?.version ?? NO_STATE_VERSION),
  }),
};

const WRITE = {
  type: "write" as const,
  callOf: ({ groupId, topicId }: SharePartitionRef, data: DataOf<typeof WriteShareGroupState>) => ({
    groupId,
    topicId,
    partition: data.partition,
    stateEpoch: data.stateEpoch,
    leaderEpoch: data.leaderEpoch,
    startOffset: safeInteger(data.startOffset),
    deliveryCompleteCount: data.deliveryCompleteCount,
    stateBatches: data.stateBatches.map(fromWireBatch),
    loadedVersion: safeInteger(data.loadedVersion),
  }),
  fieldsOf: noFields,
};

const DELETE = {
  type: "delete" as const,
  callOf: (ref: SharePartitionRef, data: DataOf<typeof DeleteShareGroupState>) => {
    return { ...ref, expectedVersion: safeInteger(data.expectedVersion) };
  },
  fieldsOf: keptFields,
};

const SUMMARY = {
  type: "summary" as const,
  callOf: (ref: SharePartitionRef, _: StatePartition) => ref,
  fieldsOf: (summary: ShareResults["summary"] | undefined) => ({
    stateEpoch: summary?.stateEpoch ?? 0,
    leaderEpoch: summary?.leaderEpoch ?? 0,
    startOffset: int64Of(summary?.startOffset ?? 0),
    deliveryCompleteCount: summary?.deliveryCompleteCount ?? -1,
  }),
};

function handlerOf<Data extends StatePartition, T extends ShareCallType, Fields>(
  services: StateServices,
  { type, callOf, fieldsOf }: Mapping<Data, T, Fields>,
): StateHandler<Data, Fields> {
  const resultOf = (partition: number, outcome: CallOutcome<object>): PartitionResult<Fields> => {
    if (!isRefused(outcome)) {
      return {
        partition,
        errorCode: 0,
        errorMessage: null,
        ...fieldsOf(outcome as ShareResults[T]),
      };
    }
    const { code, message } = errors[outcome.refused];
    const errorMessage = outcome.detail ?? message;
    return { partition, errorCode: code, errorMessage, ...fieldsOf(undefined) };
  };
  return {
    // A write waits for the replicas, and the next ones should join its batch.
    overlaps: true,
    async handle({ groupId, topics }, context) {
      if (!services.hooks.authorize(context, "ClusterAction", CLUSTER)) {
        throw new Refusal("CLUSTER_AUTHORIZATION_FAILED");
      }
      // Kafka responds to these without results or an error.
      if (groupId === "" || topics.some(({ partitions }) => partitions.length === 0)) {
        return { results: [] };
      }
      const calls = topics.flatMap(({ topicId, partitions }) =>
        partitions.map((data) => callOf({ groupId, topicId, partition: data.partition }, data)),
      );
      const results = await mapInSlices(services.clock, calls, async (call) => {
        const operation = { type, key: shareKeyOf(call), call } as ShareOperation;
        return resultOf(call.partition, await send(services, operation));
      });
      const byTopic = perTopic(topics, ({ partitions }) => partitions.length, results);
      return { results: byTopic.map(([{ topicId }, partitions]) => ({ topicId, partitions })) };
    },
    refuse: ({ topics }, refusal) => ({
      results: topics.map(({ topicId, partitions }) => ({
        topicId,
        partitions: partitions.map(({ partition }) => resultOf(partition, refusedBy(refusal))),
      })),
    }),
  };
}

function send(
  { image, shareCoordinators }: StateServices,
  operation: ShareOperation,
): CallOutcome<object> | Promise<CallOutcome<object>> {
  const place = placeOf(image(), SHARE_STATE_TOPIC.name, operation.key);
  // The sender must call FindCoordinator first, which creates the topic.
  if (place === undefined) return { refused: "NOT_COORDINATOR" };
  const { topicId, partition } = place;
  return shareCoordinators.send({ topicId, partition: partition.partition }, operation);
}
