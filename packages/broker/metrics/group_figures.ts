// The metrics of the groups that a reactor coordinates. States are immutable, so they are visited
// in slices, and requests run in between.

import type { Clock } from "@odradek/base";
import { typeOf } from "../groups/group_types.ts";
import type { GroupOffsets } from "../groups/offsets/group_offsets.ts";
import type { ShareGroup } from "../groups/share/group.ts";
import { type Group, type GroupsState, offsetsOf } from "../groups/state.ts";
import { type ShareOffset, type ShareOffsetServices, shareOffsets } from "./share_offsets.ts";

/** Group metrics as parallel arrays, which cross threads faster than objects do. */
export interface GroupFigures {
  readonly groups: readonly GroupFigure[];
  /** The distinct topics that have committed offsets. */
  readonly topics: readonly string[];
  /**
   * For each committed offset: indexes into `groups` and `topics`, partition and offset. The
   * offsets of a group are consecutive.
   */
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

/** The groups of one type and state. */
export interface GroupCount extends Pick<GroupFigure, "type" | "state"> {
  groupCount: number;
  /** Committed offsets. A share group has none. */
  offsetCount: number;
  /** The ids of share groups. Other types omit them. */
  ids?: string[];
}

/** A millisecond's work. */
const SLICE = 1000;
const ONLY_OFFSETS = { state: "Empty", memberCount: 0, epoch: 0 };

/** Visits no offset, so its cost depends only on the number of groups. */
export async function groupCounts(
  states: readonly GroupsState[],
  clock: Clock,
): Promise<GroupCount[]> {
  const counts: GroupCount[] = [];
  let done = 0;
  for (const [id, group, { committed }] of groupsIn(states)) {
    const { type, state } = figureOf(id, group);
    let count = counts.find((one) => one.type === type && one.state === state);
    if (count === undefined) {
      count = { type, state, groupCount: 0, offsetCount: 0 };
      counts.push(count);
    }
    count.groupCount++;
    if (type === "share") (count.ids ??= []).push(id);
    else count.offsetCount += committed.size;
    if (++done % SLICE === 0) await pause(clock);
  }
  return counts;
}

export async function groupFigures(
  states: readonly GroupsState[],
  services: ShareOffsetServices,
): Promise<GroupFigures> {
  const { clock } = services;
  const groups: GroupFigure[] = [];
  const tables: GroupOffsets["committed"][] = [];
  const shareGroups: ShareGroup[] = [];
  let rowCount = 0;
  for (const [id, group, { committed }] of groupsIn(states)) {
    if (group?.type === "share") shareGroups.push(group);
    tables.push(committed);
    rowCount += committed.size;
    if (groups.push(figureOf(id, group)) % SLICE === 0) await pause(clock);
  }
  const shared = await shareOffsets(shareGroups, services);
  for (const { length } of shared.values()) rowCount += length;
  const columns = new OffsetColumns(rowCount);
  for (const [group, { id }] of groups.entries()) {
    for (const { topic, partition, offset } of tables[group] ?? []) {
      const row = { topic, partition, startOffset: Number(offset), doneCount: 0 };
      if (columns.add(group, row) % SLICE === 0) await pause(clock);
    }
    for (const row of shared.get(id) ?? []) {
      if (columns.add(group, row) % SLICE === 0) await pause(clock);
    }
  }
  return { groups, ...columns.finish() };
}

class OffsetColumns {
  readonly #topics = new Map<string, number>();
  readonly #columns: Omit<GroupFigures, "groups" | "topics">;
  #length = 0;

  constructor(capacity: number) {
    const integers = () => new Int32Array(capacity);
    const floats = () => new Float64Array(capacity);
    this.#columns = {
      ofGroups: integers(),
      ofTopics: integers(),
      partitions: integers(),
      offsets: floats(),
      doneCounts: floats(),
    };
  }

  /** Returns the number of rows. */
  add(group: number, { topic, partition, startOffset, doneCount }: ShareOffset): number {
    const { ofGroups, ofTopics, partitions, offsets, doneCounts } = this.#columns;
    if (!this.#topics.has(topic)) this.#topics.set(topic, this.#topics.size);
    const row = this.#length;
    ofGroups[row] = group;
    ofTopics[row] = this.#topics.get(topic) as number;
    partitions[row] = partition;
    offsets[row] = startOffset;
    doneCounts[row] = doneCount;
    return ++this.#length;
  }

  finish(): Omit<GroupFigures, "groups"> {
    return { topics: [...this.#topics.keys()], ...this.#columns };
  }
}

/** Includes the ids that have only offsets. */
function* groupsIn(
  states: readonly GroupsState[],
): Generator<[id: string, group: Group | undefined, offsets: GroupOffsets]> {
  for (const state of states) {
    for (const [id, group] of state.groups) yield [id, group, offsetsOf(state, id)];
    for (const [id, offsets] of state.offsets) {
      if (!state.groups.has(id)) yield [id, undefined, offsets];
    }
  }
}

function pause(clock: Clock): Promise<void> {
  return new Promise((resolve) => clock.soon(resolve));
}

function figureOf(id: string, group: Group | undefined): GroupFigure {
  const { state, memberCount, epoch } = group ? typeOf(group).overview(group) : ONLY_OFFSETS;
  return { id, type: group?.type ?? "classic", state, memberCount, generation: epoch };
}
