// Restores the records that a share group had finished beyond its start offset, which would
// otherwise be delivered again. It uses the APIs of partition leaders, so it needs ClusterAction.

import type { PartitionRef } from "@odradek/base";
import type { Cluster } from "@odradek/client";
import { Coordinator } from "@odradek/client/cluster/coordinator";
import { noAnswer, throwIfRefused } from "@odradek/client/refused";
import { ReadShareGroupStateSummary } from "@odradek/protocol/messages/read_share_group_state_summary";
import { WriteShareGroupState } from "@odradek/protocol/messages/write_share_group_state";
import type { FinishedRange } from "../groups/copied_offsets.ts";

export interface FinishedRecords extends PartitionRef {
  readonly groupId: string;
  readonly finished: readonly FinishedRange[];
}

const ACKNOWLEDGED = { deliveryState: 2, deliveryCount: 1 };

/** Makes one attempt, after the start offset was set. Throws BrokerRefused, or Fault "network". */
export async function writeFinished(cluster: Cluster, records: FinishedRecords): Promise<void> {
  const { groupId, topicId, partition, finished } = records;
  const key = `${groupId}:${topicId}:${partition}`;
  const coordinator = new Coordinator(cluster, key, { of: "share" });
  const requestOf = <Fields>(fields: Fields) => ({
    groupId,
    topics: [{ topicId, partitions: [{ partition, ...fields }] }],
  });
  const summary = await coordinator.ask(ReadShareGroupStateSummary, requestOf({ leaderEpoch: -1 }));
  const { stateEpoch, leaderEpoch, startOffset } = resultOf(summary);
  const deliveryCompleteCount = finished.reduce(
    (sum, { firstOffset, lastOffset }) => sum + lastOffset - firstOffset + 1,
    0,
  );
  const stateBatches = finished.map(({ firstOffset, lastOffset }) => {
    return { ...ACKNOWLEDGED, firstOffset: BigInt(firstOffset), lastOffset: BigInt(lastOffset) };
  });
  const state = { stateEpoch, leaderEpoch, startOffset, deliveryCompleteCount, stateBatches };
  resultOf(await coordinator.ask(WriteShareGroupState, requestOf(state)));
}

function resultOf<Result extends { errorCode: number; errorMessage: string | null }>(response: {
  readonly results: readonly { readonly partitions: readonly Result[] }[];
}): Result {
  const result = response.results[0]?.partitions[0];
  if (result === undefined) throw noAnswer();
  throwIfRefused(result.errorCode, result.errorMessage);
  return result;
}
