// Reads the groups of a source and their offsets. It never sends FindCoordinator, which can create
// a topic: the broker that lists a group is its coordinator.

import { safeInteger, type TopicPartition } from "@odradek/base";
import { runAtMost } from "@odradek/base/async/at_most";
import { groupFilter } from "@odradek/metadata/mirroring/selection";
import { errorName } from "@odradek/protocol/errors";
import { DescribeShareGroupOffsets } from "@odradek/protocol/messages/describe_share_group_offsets";
import { ListGroups } from "@odradek/protocol/messages/list_groups";
import type { LinkSettings, MirrorProblem } from "@odradek/protocol/messages/odradek/mirrors";
import { OffsetFetch } from "@odradek/protocol/messages/offset_fetch";
import { Refusal } from "@odradek/protocol/refusal";
import { OFFSETS_TOPIC } from "../../../cluster/internal_topics/definitions.ts";
import { problem, problemsOf } from "../context.ts";
import { checked, lacks, type SourceConnection } from "./connection.ts";
import type { SourceCluster, SourceMetadata } from "./source_cluster.ts";

export interface SourceGroup {
  readonly groupId: string;
  readonly isShare: boolean;
  readonly hasMembers: boolean;
  readonly coordinator: SourceConnection;
}

export interface SourceOffset extends TopicPartition {
  readonly offset: number;
  readonly leaderEpoch: number;
  readonly metadata: string;
  /** Whether an open transaction is about to change it. `offset` is then -1. */
  readonly isPending?: boolean;
}

export interface GroupScan {
  readonly metadata: SourceMetadata;
  readonly settings: LinkSettings;
  readonly visit: (group: SourceGroup) => Promise<MirrorProblem[]>;
}

const CONCURRENT_GROUPS = 16;

/** Visits the groups that a link selects. A broker or group that fails becomes a problem. */
export async function scanGroups(
  cluster: SourceCluster,
  { metadata, settings, visit }: GroupScan,
): Promise<MirrorProblem[]> {
  const isSelected = groupFilter(settings);
  let listedCount = 0;
  const scanBroker = async (nodeId: number): Promise<MirrorProblem[]> => {
    const coordinator = await cluster.broker(nodeId);
    const { groups } = await coordinator.send(ListGroups, { statesFilter: [], typesFilter: [] });
    listedCount += groups.length;
    const problems: MirrorProblem[] = [];
    const tasks = groups.map(({ groupId, groupState, groupType }) => async () => {
      if (!isSelected(groupId)) return;
      const isShare = groupType.toLowerCase() === "share";
      const hasMembers = groupState !== "Empty" && groupState !== "Dead";
      const visiting = visit({ groupId, isShare, hasMembers, coordinator });
      problems.push(...(await problemsOf(`copy the offsets of group ${groupId}`, visiting)));
    });
    await runAtMost(CONCURRENT_GROUPS, tasks);
    return problems;
  };
  const scans = metadata.brokers.map(({ nodeId }) =>
    problemsOf(`list the groups of the source's broker ${nodeId}`, scanBroker(nodeId)),
  );
  const problems = (await Promise.all(scans)).flat();
  const offsetsTopic = metadata.topics.find(({ name }) => name === OFFSETS_TOPIC.name);
  if (offsetsTopic?.partitions.some(({ leaderId }) => leaderId < 0)) {
    problems.push(problem("Cannot list all groups: some coordinators of the source are offline"));
  }
  if (listedCount === 0 && settings.groupPattern !== "") {
    const { clusterAuthorizedOperations } = await cluster.metadata([], { withPermissions: true });
    const remedy = "its principal needs Describe on the cluster, or the link --groups ''";
    if (lacks(clusterAuthorizedOperations, "Describe"))
      problems.push(problem(`The source lists no group: ${remedy}`));
  }
  return problems;
}

/** ListGroups silently omits such a group. Any broker authorizes OffsetFetch before all else. */
export async function isGroupDenied(cluster: SourceCluster, groupId: string): Promise<boolean> {
  try {
    await cluster.onAny((one) => one.send(OffsetFetch, { groupId, topics: [] }));
    return false;
  } catch (error) {
    if (!(error instanceof Refusal)) throw error;
    return error.error === "GROUP_AUTHORIZATION_FAILED";
  }
}

export async function readOffsets(
  { groupId, isShare, coordinator }: SourceGroup,
  { requireStable = false } = {},
): Promise<SourceOffset[]> {
  if (isShare) return await readStartOffsets(coordinator, groupId);
  const { topics } = await coordinator.send(OffsetFetch, { groupId, topics: null, requireStable });
  return topics.flatMap(({ name: topic, partitions }) =>
    partitions.map((one) => {
      const isPending = errorName(one.errorCode) === "UNSTABLE_OFFSET_COMMIT";
      const offset = isPending ? -1 : safeInteger(checked(OffsetFetch, one).committedOffset);
      const { partitionIndex: partition, committedLeaderEpoch: leaderEpoch } = one;
      return { topic, partition, offset, leaderEpoch, metadata: one.metadata ?? "", isPending };
    }),
  );
}

async function readStartOffsets(
  coordinator: SourceConnection,
  groupId: string,
): Promise<SourceOffset[]> {
  const api = DescribeShareGroupOffsets;
  const { groups } = await coordinator.send(api, { groups: [{ groupId, topics: null }] });
  return checked(api, groups[0]).topics.flatMap(({ topicName: topic, partitions }) =>
    partitions.map((one) => {
      const offset = safeInteger(checked(api, one).startOffset);
      return { topic, partition: one.partitionIndex, offset, leaderEpoch: -1, metadata: "" };
    }),
  );
}
