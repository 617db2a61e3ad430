// Writes the offsets of a reset, unless the group or its topics have changed since it was planned.

import { keyOf } from "@odradek/base";
import type { Cluster, GroupOffset } from "@odradek/client";
import { type Assumptions, checkPlan, readTopicIds } from "../assumptions.ts";
import { type OperationContext, waitUntil } from "../operation.ts";
import { placeName } from "../texts.ts";
import { readPositions, type TypedGroup, writeGroupOffsets } from "./kinds.ts";
import { readLogRanges } from "./log_offsets.ts";
import {
  activeGroupObstacles,
  type GroupState,
  groupAssumptions,
  readGroupState,
} from "./state.ts";

export interface PlannedReset {
  readonly group: TypedGroup;
  readonly offsets: readonly GroupOffset[];
  readonly assumptions: Assumptions;
}

const READ_BACK_MS = 10_000;

/** `before` must have been read before the offsets were computed. */
export async function plannedReset(
  cluster: Cluster,
  before: GroupState,
  offsets: readonly GroupOffset[],
): Promise<PlannedReset> {
  const keys = new Set(offsets.map(keyOf));
  const positions = before.positions.filter((one) => keys.has(keyOf(one)));
  const topicIds = await readTopicIds(
    cluster,
    offsets.values().map(({ topic }) => topic),
  );
  const assumptions = { ...topicIds, ...groupAssumptions({ ...before, positions }) };
  return { group: before.group, offsets, assumptions };
}

/** The current values of what the reset relies on. */
export async function recheckReset(cluster: Cluster, { group, offsets, ...planned }: PlannedReset) {
  const state = await readGroupState(cluster, group);
  const { assumptions } = await plannedReset(cluster, state, offsets);
  // The offsets of a deleted topic would be requested until the client's timeout.
  checkPlan(planned, { assumptions });
  const ranges = await readLogRanges(cluster, offsets);
  // A consumer would replace such an offset by its auto.offset.reset.
  const lost = offsets.find((one) => {
    const { start = 0, end = Infinity } = ranges.get(keyOf(one)) ?? {};
    return one.offset < start || one.offset > end;
  });
  const outside = lost ? [`Offset ${lost.offset} is no longer in ${placeName(lost)}`] : [];
  return { assumptions, obstacles: [...activeGroupObstacles(state), ...outside] };
}

/** Throws ClusterChanged. Resolves when the coordinator returns the new offsets. */
export async function executeReset(
  context: Pick<OperationContext, "cluster" | "signal">,
  planned: PlannedReset,
): Promise<void> {
  const { cluster } = context;
  const { group, offsets } = planned;
  if (offsets.length === 0) return;
  checkPlan(planned, await recheckReset(cluster, planned));
  await writeGroupOffsets(cluster.admin, group, offsets);
  // If a partition is named twice, its last offset applies.
  const wanted = new Map(offsets.map((one) => [keyOf(one), one]));
  let problem = "The offsets were committed, but could not be read back";
  const isWritten = async (): Promise<true | undefined> => {
    const positions = await readPositions(cluster.admin, group);
    const current = new Map(positions.map((one) => [keyOf(one), one.offset]));
    const other = wanted.values().find((one) => current.get(keyOf(one)) !== one.offset);
    if (other === undefined) return true;
    problem =
      `Offset ${other.offset} of ${placeName(other)} was committed, but the group now has ` +
      `${current.get(keyOf(other)) ?? "none"}: a consumer or another tool has changed it since`;
    return undefined;
  };
  await waitUntil(context, isWritten, { timeoutMs: READ_BACK_MS, timeoutMessage: () => problem });
}
