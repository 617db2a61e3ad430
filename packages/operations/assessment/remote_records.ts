// Finds the records that disabling tiered storage would delete.

import type { Cluster } from "@odradek/client";
import { canonicalTopicValue } from "@odradek/metadata/guards/state_topics";
import { sizeText } from "../texts.ts";
import type { TieredPartitionReport } from "../tiered/problems.ts";
import { readTieredStatus } from "../tiered/status.ts";
import type { ChangeFindings } from "./change.ts";
import { ifAvailable } from "./reads.ts";
import type { TopicTransition } from "./tightening.ts";

export const TIERING_KEY = "remote.storage.enable";

export function isTieringOn(value: string | null): boolean {
  return canonicalTopicValue(TIERING_KEY, value) === "true";
}

export async function assessUntiering(
  cluster: Cluster,
  transitions: readonly TopicTransition[],
  { consequences }: ChangeFindings,
): Promise<void> {
  const disabled = new Map(
    transitions.flatMap(({ topic, configs }) => {
      const one = configs.get(TIERING_KEY);
      return one && isTieringOn(one.before) && !isTieringOn(one.after)
        ? [[topic, one] as const]
        : [];
    }),
  );
  if (disabled.size === 0) return;
  const status = await ifAvailable(cluster, readTieredStatus(cluster));
  const known = status?.unknown.length === 0 ? status.partitions : [];
  const byTopic = Map.groupBy(known, ({ topic }) => topic);
  for (const [topic, { isReset }] of disabled) {
    const loss = lossText(byTopic.get(topic));
    const message = `Disabling tiered storage for topic ${topic} deletes ${loss}`;
    consequences.push({ kind: "data-loss", needsOverride: isReset, message });
  }
}

function lossText(partitions: readonly TieredPartitionReport[] | undefined): string {
  if (!partitions?.every(({ isLeader, isConfirmed }) => isLeader && isConfirmed)) {
    return "all records that are only in the object store";
  }
  const bytes = partitions.reduce((sum, one) => sum + one.remoteBytes, 0);
  const count = partitions.reduce((sum, one) => sum + one.localStartOffset - one.logStartOffset, 0);
  return `${sizeText(bytes)} in the object store, with about ${count} records that no broker has`;
}
