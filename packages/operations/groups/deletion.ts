// Plans and executes the deletion of a group.

import { type Cluster, unwrap } from "@odradek/client";
import { checkPlan } from "../assumptions.ts";
import { type OperationContext, OperationFailed, type OperationPlan } from "../operation.ts";
import { counted, placeName } from "../texts.ts";
import type { TypedGroup } from "./kinds.ts";
import { activeGroupObstacles, groupAssumptions, readGroupState } from "./state.ts";

export interface GroupDeletionPlan extends OperationPlan {
  readonly group: TypedGroup;
}

export async function planGroupDeletion(
  cluster: Cluster,
  group: TypedGroup,
): Promise<GroupDeletionPlan> {
  const state = await readGroupState(cluster, group);
  const names = state.positions.filter(({ offset }) => offset !== null).map(placeName);
  const offsets = names.length === 0 ? "" : `, and its offsets in ${counted("partition", names)}`;
  return {
    group,
    steps: state.exists ? [`Delete group ${group.groupId}${offsets}`] : [],
    warnings: [],
    obstacles: activeGroupObstacles(state),
    assumptions: groupAssumptions(state),
  };
}

export async function executeGroupDeletion(
  { cluster }: OperationContext,
  plan: GroupDeletionPlan,
): Promise<void> {
  const { group } = plan;
  checkPlan(plan, await planGroupDeletion(cluster, group));
  unwrap((await cluster.admin.deleteGroups([group.groupId])).get(group.groupId));
  if (!(await readGroupState(cluster, group)).exists) return;
  throw new OperationFailed(
    `Group ${group.groupId} was deleted, but a client has created it again`,
  );
}
