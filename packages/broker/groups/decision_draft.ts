// One decision under way: the state as far as it has come, the records so far, and what is to be
// replied and timed. Decisions write to it; decide.ts opens and closes it.

import type { ClusterImage } from "@odradek/metadata";
import type { GroupRecord } from "@odradek/protocol/schemas/group/mod";
import type {
  DecisionContext,
  ProducerTransaction,
  Reply,
  TimerChange,
} from "../coordinators/fold.ts";
import { applyGroupRecord } from "./apply.ts";
import type { GroupCommand, GroupReplies } from "./commands.ts";
import { groupTombstone } from "./records.ts";
import { reservedTombstones } from "./reserved/reserved_group.ts";
import { type Group, type GroupsState, withGroup } from "./state.ts";

/** The settings that decisions follow. */
export interface GroupSettings {
  readonly initialRebalanceDelayMs: number;
  /** Members of a classic group. */
  readonly membersMax: number;
  /** Characters beside an offset. */
  readonly metadataLengthMax: number;
  readonly retentionMs: number;
}

export type GroupReply = GroupReplies[keyof GroupReplies];

export class DecisionDraft {
  readonly settings: GroupSettings;
  /** The newest metadata. */
  readonly image: ClusterImage;
  /** Wall clock ms. */
  readonly now: number;
  /** Who asked; 0: nobody waits. */
  readonly call: number;
  readonly records: GroupRecord[] = [];
  readonly replies: Reply<GroupReply>[] = [];
  readonly timers: TimerChange<GroupCommand>[] = [];
  /** The transaction of all records; it is set before the first is written. */
  transaction: ProducerTransaction | undefined;
  readonly #nextOffset: number;
  #state: GroupsState;

  constructor(state: GroupsState, given: DecisionContext<GroupSettings>) {
    this.#state = state;
    this.settings = given.settings;
    this.image = given.image;
    this.now = given.now;
    this.call = given.call;
    this.#nextOffset = given.nextOffset;
  }

  get state(): GroupsState {
    return this.#state;
  }

  group(id: string): Group | undefined {
    return this.#state.groups.get(id);
  }

  /** Adds a record to the decision, and applies it as a replay of the log will. */
  write(record: GroupRecord): void {
    if (record.type === "GroupMetadata") this.#releaseId(record.key.group);
    this.#append(record);
  }

  /** Deletes the records that another protocol has left under an id, before the id changes type. */
  #releaseId(groupId: string): void {
    const reserved = this.#state.reserved.get(groupId);
    if (reserved === undefined) return;
    const classic = this.group(groupId);
    // Kafka cannot replay these tombstones while it knows the id as a classic group.
    if (reserved.isOverwritten) this.#append(groupTombstone(groupId));
    for (const tombstone of reservedTombstones(groupId, reserved)) this.#append(tombstone);
    if (classic !== undefined) this.put(classic);
  }

  #append(record: GroupRecord): void {
    const { producerId = -1 } = this.transaction ?? {};
    const place = { offset: this.#nextOffset + this.records.length, producerId };
    this.#state = applyGroupRecord(this.#state, record, place);
    this.records.push(record);
  }

  /** What the log does not tell. */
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
