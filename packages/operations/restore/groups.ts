// Restores group offsets. That happens while their topics are still closed, so no consumer starts
// without them, and a resumed restore never rewinds a group in a topic that is open.

import { keyOf, type Uuid } from "@odradek/base";
import { BrokerRefused, type Cluster } from "@odradek/client";
import type { BackedUpGroup } from "@odradek/protocol/schemas/backup";
import { clampOffset, type LogExtent } from "@odradek/metadata/copies";
import { clampRanges } from "../groups/copied_offsets.ts";
import { commitGroupOffsets, readPositions } from "../groups/kinds.ts";
import { listReachableGroups } from "../groups/listing.ts";
import { hasRepartitions, withStreamsCommits } from "../groups/streams_commits.ts";
import { type OperationContext, OperationFailed } from "../operation.ts";
import { counted } from "../texts.ts";
import { persist } from "./requests.ts";
import { writeFinished } from "./share_state.ts";
import type { RestoreFindings } from "./source.ts";

/** A topic whose group offsets are restored. */
export interface OffsetsTarget {
  readonly name: string;
  /** Its name in the backup, and the offsets that it has or will have. */
  readonly stored: { readonly name: string; readonly partitions: readonly LogExtent[] };
}

/** Returns the offsets to write, under the new names of the topics. */
export async function planGroups(
  cluster: Cluster,
  backup: {
    readonly groups: readonly BackedUpGroup[];
    readonly topics: readonly OffsetsTarget[];
    /** Whether the current offsets will be deleted with their topic. */
    readonly isReplacing?: boolean | undefined;
  },
  { obstacles }: RestoreFindings,
): Promise<BackedUpGroup[]> {
  const topics = new Map(backup.topics.map((one) => [one.stored.name, one]));
  const { groups: listed } = await listReachableGroups(cluster);
  const withMembers = listed.filter(({ state }) => state !== "Empty" && state !== "Dead");
  const active = new Set(withMembers.map(({ groupId }) => groupId));
  const planned: BackedUpGroup[] = [];
  const blocked: string[] = [];
  for (const stored of backup.groups) {
    const offsets = stored.offsets.flatMap((committed) => {
      const topic = topics.get(committed.topic);
      const log = topic?.stored.partitions[committed.partition];
      if (topic === undefined || log === undefined || committed.offset < 0) return [];
      const finished = clampRanges(committed.finished, log);
      return [{ ...clampOffset(committed, log), topic: topic.name, finished }];
    });
    if (offsets.length === 0) continue;
    const group = { ...stored, offsets };
    if (!active.has(group.groupId)) planned.push(group);
    else if (backup.isReplacing || !(await isRestored(cluster, group))) blocked.push(group.groupId);
  }
  if (blocked.length > 0) {
    obstacles.push(`Cannot set the offsets of ${counted("active group", blocked)}: ${STOP}`);
  }
  return planned;
}

const STOP = "stop the consumers until the offsets are restored";

async function isRestored({ admin }: Cluster, group: BackedUpGroup): Promise<boolean> {
  const positions = await readPositions(admin, group);
  const current = new Map(positions.map((one) => [keyOf(one), one.offset]));
  return group.offsets.every((one) => current.get(keyOf(one)) === one.offset);
}

export async function restoreGroups(
  context: OperationContext,
  groups: readonly BackedUpGroup[],
  topicIds: ReadonlyMap<string, Uuid>,
): Promise<void> {
  for (const group of groups) {
    try {
      await persist(context, () => restoreOffsets(context.cluster, group));
      await restoreFinished(context, group, topicIds);
    } catch (error) {
      if (!(error instanceof BrokerRefused)) throw error;
      const isActive = error.error === "UNKNOWN_MEMBER_ID" || error.error === "NON_EMPTY_GROUP";
      const problem = isActive ? `it is active; ${STOP}` : error.message;
      throw new OperationFailed(`Cannot restore group ${group.groupId}: ${problem}`);
    }
  }
}

export async function restoreOffsets({ admin }: Cluster, group: BackedUpGroup): Promise<void> {
  const offsets = group.offsets.some(hasRepartitions)
    ? await withStreamsCommits(admin, group.groupId, group.offsets)
    : group.offsets;
  await commitGroupOffsets(admin, group, offsets);
}

async function restoreFinished(
  context: OperationContext,
  { groupId, offsets }: BackedUpGroup,
  topicIds: ReadonlyMap<string, Uuid>,
): Promise<void> {
  try {
    for (const { topic, partition, finished } of offsets.filter((one) => one.finished.length > 0)) {
      const records = { groupId, topicId: topicIds.get(topic) as Uuid, partition, finished };
      await persist(context, () => writeFinished(context.cluster, records));
    }
  } catch (error) {
    const isDenied =
      error instanceof BrokerRefused && error.error === "CLUSTER_AUTHORIZATION_FAILED";
    if (!isDenied) throw error;
    const message =
      `Share group ${groupId} will repeat the records that it had acknowledged beyond its start ` +
      "offsets: restoring those needs ClusterAction on the cluster";
    context.report({ type: "warning", message });
  }
}
