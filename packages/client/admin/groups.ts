// Lists and deletes groups, and reads and changes the offsets that they have committed.

import type { TopicPartition } from "@odradek/base";
import { DeleteGroups } from "@odradek/protocol/messages/delete_groups";
import { ListGroups } from "@odradek/protocol/messages/list_groups";
import { OffsetDelete } from "@odradek/protocol/messages/offset_delete";
import { findIn } from "../cluster/answered.ts";
import type { Connections } from "../cluster/connections.ts";
import { Coordinator } from "../cluster/coordinator.ts";
import {
  commitOffsets,
  type CommittedOffset,
  fetchOffsets,
  type GroupOffset,
} from "../groups/offsets.ts";
import { checkOptions, type OptionNames } from "../options/check_options.ts";
import { BrokerRefused, noAnswer, refusalOf, throwIfRefused } from "../refused.ts";
import { askCoordinators } from "./ask_coordinators.ts";
import type { Outcome } from "./outcome.ts";

export interface ListedGroup {
  readonly groupId: string;
  /** `consumer` or `connect`; empty: the group has offsets, but has never had a member. */
  readonly protocolType: string;
  /** `Stable`, `Empty`, …; empty: the broker does not report it. */
  readonly state: string;
  /** `classic`, `consumer`, …; empty: the broker does not report it. */
  readonly type: string;
}

/** States and types of the groups to list, in upper or lower case. Default: all. */
export interface GroupFilter {
  readonly states?: readonly string[] | undefined;
  readonly types?: readonly string[] | undefined;
}

const LIST_GROUPS_NAMES: OptionNames<GroupFilter> = {
  of: "listGroups()",
  known: { states: true, types: true },
};

const STATES_SINCE = 4;
const TYPES_SINCE = 5;

/** The groups of all brokers. Throws BrokerRefused if one of the brokers refuses. */
export async function listGroups(
  cluster: Connections,
  options: GroupFilter = {},
): Promise<ListedGroup[]> {
  const { states = [], types = [] } = checkOptions(options, LIST_GROUPS_NAMES);
  const nodes = await cluster.persist(() => cluster.nodes());
  const answers = await Promise.all(nodes.map(({ id: node }) =>
    cluster.persist(async () => {
      const answer = await cluster.ask({ node }, ListGroups, (version) => ({
        ...(version < STATES_SINCE ? {} : { statesFilter: [...states] }),
        ...(version < TYPES_SINCE ? {} : { typesFilter: [...types] }),
      }));
      throwIfRefused(answer.errorCode);
      return answer.groups;
    })
  ));
  return answers.flat().map(({ groupId, protocolType, groupState, groupType }) => ({
    groupId,
    protocolType,
    state: groupState,
    type: groupType,
  }));
}

/** A group that has members is refused with NON_EMPTY_GROUP. */
export function deleteGroups(
  cluster: Connections,
  groupIds: readonly string[],
): Promise<Map<string, Outcome<true>>> {
  return askCoordinators(cluster, { keys: groupIds }, async (coordinator) => {
    const answer = await coordinator.ask(DeleteGroups, { groupsNames: [coordinator.key] });
    const told = answer.results[0];
    if (told === undefined) throw noAnswer();
    throwIfRefused(told.errorCode, told.errorMessage);
    return true as const;
  });
}

/** The offsets that a group has committed; empty if there is no such group. */
export function listGroupOffsets(
  cluster: Connections,
  groupId: string,
): Promise<CommittedOffset[]> {
  const coordinator = new Coordinator(cluster, groupId);
  return coordinator.persist(() => fetchOffsets(coordinator));
}

/** Sets offsets of a group. It must have no members; one that does not exist is created. */
export function alterGroupOffsets<O extends GroupOffset>(
  cluster: Connections,
  groupId: string,
  offsets: readonly O[],
): Promise<Map<O, Outcome<true>>> {
  const coordinator = new Coordinator(cluster, groupId);
  const whole = (outcomes: Map<O, Outcome<true>>) => {
    // An error of the whole group is repeated at each partition.
    const passing = [...outcomes.values()].find((one) => one !== true && isOfCoordinator(one));
    if (passing instanceof BrokerRefused) throw passing;
    for (const [offset, outcome] of outcomes) {
      // The commit creates a missing group, so this error means that the group has another type.
      if (outcome === true || outcome.error !== "GROUP_ID_NOT_FOUND") continue;
      const message = `Group "${groupId}" is not a consumer group: reset a share group with ` +
        "`odradek share-groups` or alterShareGroupOffsets";
      outcomes.set(offset, new BrokerRefused(outcome.error, message));
    }
    return outcomes;
  };
  return coordinator.persist(async () => whole(await commitOffsets(coordinator, offsets)));
}

/** Deletes offsets. A topic that a member reads is refused with GROUP_SUBSCRIBED_TO_TOPIC. */
export function deleteGroupOffsets<P extends TopicPartition>(
  cluster: Connections,
  groupId: string,
  partitions: readonly P[],
): Promise<Map<P, Outcome<true>>> {
  const coordinator = new Coordinator(cluster, groupId);
  const topics = [...Map.groupBy(partitions, ({ topic }) => topic)].map(([name, some]) => ({
    name,
    partitions: some.map(({ partition }) => ({ partitionIndex: partition })),
  }));
  return coordinator.persist(async () => {
    const answer = await coordinator.ask(OffsetDelete, { groupId, topics });
    throwIfRefused(answer.errorCode);
    const find = findIn(
      answer.topics.map(({ name, partitions: parts }) => ({ name, parts })),
      ({ partitionIndex }) => partitionIndex,
    );
    return new Map(partitions.map((which) => {
      const result = find(which);
      return [which, result === undefined ? noAnswer() : refusalOf(result.errorCode) ?? true];
    }));
  });
}

function isOfCoordinator({ error }: BrokerRefused): boolean {
  return error === "NOT_COORDINATOR" || error.startsWith("COORDINATOR_");
}
