// The methods of the admin client for groups of all types.

import type { TopicPartition } from "@odradek/base";
import type { Connections } from "../../cluster/connections.ts";
import type { CommittedOffset, GroupOffset } from "../../groups/offsets.ts";
import { rejectExtraArguments } from "../../options/extra_arguments.ts";
import { owning } from "../../options/owning.ts";
import {
  alterGroupOffsets,
  deleteGroupOffsets,
  deleteGroups,
  type GroupFilter,
  type ListedGroup,
  listGroupOffsets,
  listGroups,
} from "../groups.ts";
import type { Outcome } from "../outcome.ts";
import { type DescribedGroup, describeGroups } from "./descriptions.ts";
import { type RemovedMember, removeGroupMembers } from "./remove_members.ts";
import {
  alterShareGroupOffsets,
  deleteShareGroupOffsets,
  describeShareGroups,
  listShareGroupOffsets,
  type ShareGroupDescription,
  type SharePartitionOffset,
  type ShareStartOffset,
} from "./share_groups.ts";
import { type StreamsGroupDescription, describeStreamsGroups } from "./streams_groups.ts";

export class GroupAdmin {
  static {
    rejectExtraArguments(GroupAdmin);
  }

  readonly #cluster: Connections;

  constructor(cluster: Connections) {
    this.#cluster = cluster;
  }

  listGroups(filter?: GroupFilter): Promise<ListedGroup[]> {
    return owning(listGroups)(this.#cluster, filter);
  }

  describeGroups(groupIds: readonly string[]): Promise<Map<string, Outcome<DescribedGroup>>> {
    return owning(describeGroups)(this.#cluster, groupIds);
  }

  describeStreamsGroups(
    ids: readonly string[],
  ): Promise<Map<string, Outcome<StreamsGroupDescription>>> {
    return owning(describeStreamsGroups)(this.#cluster, ids);
  }

  /** Removes members of a classic or consumer group. A member that is still running rejoins. */
  removeGroupMembers<M extends RemovedMember>(
    groupId: string,
    members: readonly M[],
  ): Promise<Map<M, Outcome<true>>> {
    return owning(removeGroupMembers)(this.#cluster, groupId, members);
  }

  /** Deletes empty groups of any type, with their offsets or share state. */
  deleteGroups(groupIds: readonly string[]): Promise<Map<string, Outcome<true>>> {
    return owning(deleteGroups)(this.#cluster, groupIds);
  }

  /** The offsets that a group has committed; empty if there is no such group. */
  listGroupOffsets(groupId: string): Promise<CommittedOffset[]> {
    return listGroupOffsets(this.#cluster, groupId);
  }

  /** Sets the committed offsets of a group that has no active members. */
  alterGroupOffsets<O extends GroupOffset>(
    groupId: string,
    offsets: readonly O[],
  ): Promise<Map<O, Outcome<true>>> {
    return owning(alterGroupOffsets)(this.#cluster, groupId, offsets);
  }

  deleteGroupOffsets<P extends TopicPartition>(
    groupId: string,
    partitions: readonly P[],
  ): Promise<Map<P, Outcome<true>>> {
    return owning(deleteGroupOffsets)(this.#cluster, groupId, partitions);
  }

  describeShareGroups(
    groupIds: readonly string[],
  ): Promise<Map<string, Outcome<ShareGroupDescription>>> {
    return owning(describeShareGroups)(this.#cluster, groupIds);
  }

  /** The start offsets and lag of a share group; empty if there is no such group. */
  listShareGroupOffsets(groupId: string): Promise<SharePartitionOffset[]> {
    return listShareGroupOffsets(this.#cluster, groupId);
  }

  /**
   * Sets start offsets of a share group that has no members, and creates it if it does not exist.
   * The acknowledgements and delivery counts of those partitions are discarded.
   */
  alterShareGroupOffsets<O extends ShareStartOffset>(
    groupId: string,
    offsets: readonly O[],
  ): Promise<Map<O, Outcome<true>>> {
    return owning(alterShareGroupOffsets)(this.#cluster, groupId, offsets);
  }

  /** Deletes the state that a share group without members has for topics. */
  deleteShareGroupOffsets(
    groupId: string,
    topics: readonly string[],
  ): Promise<Map<string, Outcome<true>>> {
    return owning(deleteShareGroupOffsets)(this.#cluster, groupId, topics);
  }
}
