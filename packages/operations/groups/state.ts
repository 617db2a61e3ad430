// Reads what a change of a group relies on: whether it exists, its members and its offsets.

import { BrokerRefused, type Cluster, unwrap } from "@odradek/client";
import type { Assumptions } from "../assumptions.ts";
import { placeName } from "../texts.ts";
import { describeAnyGroup, readPositions, type TypedGroup } from "./kinds.ts";
import type { GroupPosition } from "./lag.ts";

export interface GroupState {
  readonly group: TypedGroup;
  readonly exists: boolean;
  /** The state of a group with members, which prevents a reset or a deletion. */
  readonly activeState: string | undefined;
  readonly positions: readonly GroupPosition[];
}

export async function readGroupState({ admin }: Cluster, group: TypedGroup): Promise<GroupState> {
  const outcome = await describeAnyGroup(admin, group);
  const isMissing = outcome instanceof BrokerRefused && outcome.error === "GROUP_ID_NOT_FOUND";
  const state = isMissing ? "Dead" : unwrap(outcome).state;
  const activeState = state === "Empty" || state === "Dead" ? undefined : state;
  const exists = state !== "Dead";
  return { group, exists, activeState, positions: exists ? await readPositions(admin, group) : [] };
}

export function groupAssumptions({ group, exists, positions }: GroupState): Assumptions {
  const facts: Record<string, string> = {
    [`group ${group.groupId}`]: exists ? "present" : "absent",
  };
  for (const one of positions) {
    if (one.offset !== null) facts[`the offset of ${placeName(one)}`] = `${one.offset}`;
  }
  return facts;
}

export function activeGroupObstacles({ activeState }: GroupState): string[] {
  return activeState === undefined ? [] : [`The group is ${activeState}: stop its consumers first`];
}
