// What a reactor tells of the groups that it coordinates when somebody asks for metrics. States are
// immutable: they are gone through a slice at a time, and nobody who is served waits for it.

import { typeOf } from "../groups/group_types.ts";
import type { ShareGroup } from "../groups/share/group.ts";
import type { Group, GroupsState } from "../groups/state.ts";
import { type ShareOffsetServices, shareOffsets } from "./share_offsets.ts";

/** Group metrics as parallel arrays, which cross threads faster than objects do. */
export interface GroupFigures {
  readonly groups: readonly GroupFigure[];
  /** The distinct topics that have committed offsets. */
  readonly topics: readonly string[];
  /** For each committed offset: indexes into `groups` and `topics`, partition and offset. */
  readonly ofGroups: Int32Array;
  readonly ofTopics: Int32Array;
  readonly partitions: Int32Array;
  /** For a share group, the start offset. */
  readonly offsets: Float64Array;
  /** The number of records from that offset on that a share group has finished; otherwise 0. */
  readonly doneCounts: Float64Array;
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

type OffsetRow = [group: number, topic: number, partition: number, offset: number, done: number];

/** A millisecond's work. */
const SLICE = 1000;
const ONLY_OFFSETS = { state: "Empty", memberCount: 0, epoch: 0 };

export async function groupFigures(
  states: readonly GroupsState[],
  services: ShareOffsetServices,
): Promise<GroupFigures> {
  const { clock } = services;
  const shareGroups: ShareGroup[] = [];
  const groupIndexes = new Map<string, number>();
  const groups: GroupFigure[] = [];
  const topics = new Map<string, number>();
  const numbers: OffsetRow[] = [];
  const topicIndexOf = (topic: string): number => {
    if (!topics.has(topic)) topics.set(topic, topics.size);
    return topics.get(topic) as number;
  };
  let done = 0;
  const pause = (): Promise<void> => new Promise((resolve) => clock.soon(resolve));
  for (const state of states) {
    const ids = new Set([...state.groups, ...state.offsets].map(([id]) => id));
    for (const id of ids) {
      if (++done % SLICE === 0) await pause();
      const group = state.groups.get(id);
      groups.push(figureOf(id, group));
      if (group?.type === "share") {
        shareGroups.push(group);
        groupIndexes.set(id, groups.length - 1);
      }
      for (const { topic, partition, offset } of state.offsets.get(id)?.committed ?? []) {
        numbers.push([groups.length - 1, topicIndexOf(topic), partition, Number(offset), 0]);
        if (++done % SLICE === 0) await pause();
      }
    }
  }
  for (const [id, offsets] of await shareOffsets(shareGroups, services)) {
    const group = groupIndexes.get(id) as number;
    for (const { topic, partition, startOffset, doneCount } of offsets) {
      numbers.push([group, topicIndexOf(topic), partition, startOffset, doneCount]);
      if (++done % SLICE === 0) await pause();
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
    doneCounts: Float64Array.from(numbers, (one) => one[4]),
  };
}

function figureOf(id: string, group: Group | undefined): GroupFigure {
  const { state, memberCount, epoch } = group ? typeOf(group).overview(group) : ONLY_OFFSETS;
  return { id, type: group?.type ?? "classic", state, memberCount, generation: epoch };
}
