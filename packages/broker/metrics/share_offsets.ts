// Reads the progress of share groups from the share coordinators, for the lag metrics.

import type { Clock } from "@odradek/base";
import { within } from "@odradek/base/async/deadline";
import type { ShareGroup } from "../groups/share/group.ts";
import { isRefused } from "../calls/refused.ts";
import type { ShareStateClient } from "../coordinators/share_state.ts";

export interface ShareOffset {
  readonly topic: string;
  readonly partition: number;
  readonly startOffset: number;
  /** The number of records from the start offset on that are acknowledged or archived. */
  readonly doneCount: number;
}

export interface ShareOffsetServices {
  readonly clock: Clock;
  readonly shareState: Pick<ShareStateClient, "summary">;
}

/** An unavailable share coordinator must not delay the metrics of other groups for longer. */
const WAIT_MS = 2000;
const CALLS_PER_TURN = 100;

/** By group id. Partitions whose start offset is undecided or unavailable are left out. */
export async function shareOffsets(
  groups: readonly ShareGroup[],
  { clock, shareState }: ShareOffsetServices,
): Promise<ReadonlyMap<string, readonly ShareOffset[]>> {
  const byGroup = new Map<string, ShareOffset[]>();
  const calls: Promise<void>[] = [];
  for (const { id: groupId, statePartitions } of groups) {
    const offsets: ShareOffset[] = [];
    byGroup.set(groupId, offsets);
    for (const [topicId, { partitions }] of statePartitions.initialized) {
      const topic = statePartitions.names.get(topicId) ?? "";
      for (const partition of partitions) {
        const call = shareState.summary({ groupId, topicId, partition }).then((summary) => {
          if (isRefused(summary) || summary.startOffset < 0) return;
          const doneCount = Math.max(summary.deliveryCompleteCount, 0);
          offsets.push({ topic, partition, startOffset: summary.startOffset, doneCount });
        });
        if (calls.push(call) % CALLS_PER_TURN > 0) continue;
        await new Promise<void>((resolve) => clock.soon(resolve));
      }
    }
  }
  if (calls.length === 0) return byGroup;
  await within(clock, WAIT_MS, Promise.all(calls));
  return byGroup;
}
