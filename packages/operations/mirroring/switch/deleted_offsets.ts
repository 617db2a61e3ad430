// Counts the group offsets that a failback deletes with a topic, and does not copy back.

import { keyOf } from "@odradek/base";
import { groupFilter } from "@odradek/metadata/mirroring/selection";
import type { LinkSettings } from "@odradek/protocol/messages/odradek/mirrors";
import type { Consequence } from "../../assessment/change.ts";
import { ifAvailable } from "../../assessment/reads.ts";
import { groupsAt } from "../../groups/committed.ts";
import type { OperationContext } from "../../operation.ts";
import { counted } from "../../texts.ts";
import type { Reversal } from "./state.ts";

/** `groupIds` has one entry for each offset. */
export function lostOffsetsText(groupIds: readonly string[]): string {
  const count = `${groupIds.length} ${groupIds.length === 1 ? "offset" : "offsets"}`;
  const groups = counted("group", [...new Set(groupIds)].sort());
  return `The link would not copy ${count} of ${groups} again`;
}

export async function assessDeletedOffsets(
  { old, next }: Reversal,
  settings: LinkSettings,
  topics: ReadonlySet<string>,
): Promise<Consequence[]> {
  if (topics.size === 0) return [];
  const [own, theirs] = await Promise.all([readOffsets(old, topics), readOffsets(next, topics)]);
  const isSelected = groupFilter(settings);
  const lost = [...own.groupIds]
    .filter(([key, groupId]) => !isSelected(groupId) || !theirs.groupIds.has(key))
    .map(([, groupId]) => groupId);
  const losses = lost.length > 0 ? [lostOffsetsText(lost)] : [];
  if (!own.isComplete || (lost.length > 0 && !theirs.isComplete)) {
    losses.push("An outage or ACLs hide the offsets of some groups");
  }
  if (losses.length === 0) return [];
  const cause = `The old primary deletes the group offsets of ${counted("topic", [...topics])}`;
  return [{ kind: "data-loss", needsOverride: true, message: [cause, ...losses].join(". ") }];
}

async function readOffsets({ cluster }: OperationContext, topics: ReadonlySet<string>) {
  const nodes = await cluster.persist(() => cluster.nodes());
  const byNode = await Promise.all(
    nodes.map(({ id }) => ifAvailable(cluster, groupsAt(cluster, id))),
  );
  const groupIds = new Map<string, string>();
  for (const { groupId, progress = [] } of byNode.flatMap((groups) => groups ?? [])) {
    const offsets = progress.filter(
      ({ topic, offset }) => topics.has(topic) && (offset ?? -1) >= 0,
    );
    for (const one of offsets) groupIds.set(`${keyOf(one)} ${groupId}`, groupId);
  }
  return { groupIds, isComplete: byNode.every((groups) => groups?.every((one) => one.progress)) };
}
