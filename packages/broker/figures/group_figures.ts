// What a reactor tells of the groups that it coordinates when somebody asks for metrics. States are
// immutable: they are gone through a slice at a time, and nobody who is served waits for it.

import type { Clock } from "@odradek/base";
import { typeOf } from "../groups/group_types.ts";
import type { Group, GroupsState } from "../groups/state.ts";

/** Group metrics as parallel arrays, which cross threads faster than objects do. */
export interface GroupFigures {
  readonly groups: readonly GroupFigure[];
  /** The distinct topics that have committed offsets. */
  readonly topics: readonly string[];
  /** For each committed offset: indexes into `groups` and `topics`, partition and offset. */
  readonly ofGroups: Int32Array;
  readonly ofTopics: Int32Array;
  readonly partitions: Int32Array;
  readonly offsets: Float64Array;
}

export interface GroupFigure {
  readonly id: string;
  /** The group type, such as `classic`. */
  readonly type: string;
  readonly state: string;
  readonly memberCount: number;
  /** The generation or group epoch, which increases with each rebalance. */
  readonly generation: number;
}

/** A millisecond's work. */
const SLICE = 1000;
const ONLY_OFFSETS = { state: "Empty", memberCount: 0, epoch: 0 };

export async function groupFigures(
  states: readonly GroupsState[],
  clock: Clock,
): Promise<GroupFigures> {
  const groups: GroupFigure[] = [];
  const topics = new Map<string, number>();
  const numbers: [ofGroup: number, ofTopic: number, partition: number, offset: number][] = [];
  let done = 0;
  const pause = (): Promise<void> => new Promise((resolve) => clock.soon(resolve));
  for (const state of states) {
    const ids = new Set([...state.groups, ...state.offsets].map(([id]) => id));
    for (const id of ids) {
      if (++done % SLICE === 0) await pause();
      groups.push(figureOf(id, state.groups.get(id)));
      for (const { topic, partition, offset } of state.offsets.get(id)?.committed ?? []) {
        const ofTopic = topics.get(topic) ?? topics.size;
        topics.set(topic, ofTopic);
        numbers.push([groups.length - 1, ofTopic, partition, Number(offset)]);
        if (++done % SLICE === 0) await pause();
      }
    }
  }
  const column = (i: 0 | 1 | 2): Int32Array => Int32Array.from(numbers, (one) => one[i]);
  return {
    groups,
    topics: [...topics.keys()],
    ofGroups: column(0),
    ofTopics: column(1),
    partitions: column(2),
    offsets: Float64Array.from(numbers, (one) => one[3]),
  };
}

function figureOf(id: string, group: Group | undefined): GroupFigure {
  const { state, memberCount, epoch } = group ? typeOf(group).overview(group) : ONLY_OFFSETS;
  return { id, type: group?.type ?? "classic", state, memberCount, generation: epoch };
}
