// A decision in progress: the state so far, and its records, replies, timers and effects.

import { assert, type ClockHistory } from "@odradek/base";
import type { ClusterImage } from "@odradek/metadata";
import type { GroupRecord } from "@odradek/protocol/schemas/group/mod";
import type {
  DecisionContext,
  ProducerTransaction,
  Reply,
  TimerChange,
} from "../coordinators/fold.ts";
import { applyGroupRecord, tombstonesOf } from "./apply.ts";
import { groupTombstone } from "./classic/records.ts";
import type { GroupCommand, GroupEffect, GroupReplies } from "./commands.ts";
import { leftoverTombstones } from "./leftovers/leftovers.ts";
import type { GroupSettings } from "./settings.ts";
import { type Group, type GroupOfType, groupOf, type GroupsState, withGroup } from "./state.ts";

export type GroupReply = GroupReplies[keyof GroupReplies];

export class DecisionDraft {
  readonly settings: GroupSettings;
  /** The newest metadata. */
  readonly image: ClusterImage;
  /** Wall clock ms. */
  readonly now: number;
  readonly clockHistory: ClockHistory | undefined;
  /** The number of the caller; 0: no caller waits. */
  readonly call: number;
  readonly records: GroupRecord[] = [];
  readonly replies: Reply<GroupReply>[] = [];
  readonly timers: TimerChange<GroupCommand>[] = [];
  readonly effects: GroupEffect[] = [];
  /** The transaction of all records; it is set before the first is written. */
  transaction: ProducerTransaction | undefined;
  readonly #nextOffset: number;
  #state: GroupsState;

  constructor(state: GroupsState, given: DecisionContext<GroupSettings>) {
    this.#state = state;
    this.settings = given.settings;
    this.image = given.image;
    this.now = given.now;
    this.clockHistory = given.clockHistory;
    this.call = given.call;
    this.#nextOffset = given.nextOffset;
  }

  get state(): GroupsState {
    return this.#state;
  }

  group(id: string): Group | undefined {
    return this.#state.groups.get(id);
  }

  /** Undefined: the id is unknown or belongs to a group of another type. */
  groupOf<Type extends Group["type"]>(type: Type, id: string): GroupOfType<Type> | undefined {
    return groupOf(this.#state, type, id);
  }

  /** A group that must exist, after the records that the decision has written so far. */
  latest<Type extends Group["type"]>(type: Type, id: string): GroupOfType<Type> {
    const group = groupOf(this.#state, type, id);
    assert(group !== undefined, "The group exists", { type, id });
    return group;
  }

  /** Adds a record to the decision, and applies it as a replay of the log will. */
  write(record: GroupRecord): void {
    if (record.type === "GroupMetadata") this.#deleteLeftovers(record.key.group);
    this.#append(record);
  }

  /**
   * Deletes all records under an id except its offsets. A decision calls it before it gives the id
   * to a group of another type.
   */
  releaseId(groupId: string): void {
    const group = this.group(groupId);
    for (const tombstone of group === undefined ? [] : tombstonesOf(group)) this.write(tombstone);
    this.#deleteLeftovers(groupId);
  }

  /** Deletes the records that a replaced group has left under an id. */
  #deleteLeftovers(groupId: string): void {
    const leftovers = this.#state.leftovers.get(groupId);
    if (leftovers === undefined) return;
    const classic = this.groupOf("classic", groupId);
    // Kafka cannot replay these tombstones while it knows the id as a classic group.
    this.#append(groupTombstone(groupId));
    for (const tombstone of leftoverTombstones(groupId, leftovers)) this.#append(tombstone);
    if (classic !== undefined) this.put(classic);
  }

  #append(record: GroupRecord): void {
    const { producerId = -1 } = this.transaction ?? {};
    const place = { offset: this.#nextOffset + this.records.length, producerId };
    this.#state = applyGroupRecord(this.#state, record, place);
    this.records.push(record);
  }

  /** Changes the part of a group that is not in the log. */
  put(group: Group): void {
    this.#state = withGroup(this.#state, group);
  }

  reply(call: number, body: GroupReply): void {
    this.replies.push({ call, body });
  }

  schedule(key: string, afterMs: number, command: GroupCommand): void {
    this.timers.push({ key, due: { afterMs, command } });
  }

  cancel(key: string): void {
    this.timers.push({ key, due: undefined });
  }
}
