// Before a failover, resets the group offsets that are beyond the end of a mirror, as after an
// unclean election. Their consumers would skip new records. A failure here is only a warning.

import { keyOf, reason } from "@odradek/base";
import type { MirrorPartitionStatus } from "@odradek/protocol/messages/odradek/mirrors";
import { ifAvailable } from "../assessment/reads.ts";
import { groupsAt } from "../groups/committed.ts";
import { writeGroupOffsets } from "../groups/kinds.ts";
import type { OperationContext } from "../operation.ts";
import { counted, placeName } from "../texts.ts";

const REMEDY = "If a group is beyond the end of a topic, reset it before producers start";

/** Returns the state of the partitions, which is read after the offsets, since both advance. */
export async function rewindGroups(
  { cluster, report }: OperationContext,
  readPartitions: () => Promise<readonly MirrorPartitionStatus[]>,
): Promise<readonly MirrorPartitionStatus[]> {
  const warn = (text: string): void => report({ type: "warning", message: `${text}. ${REMEDY}` });
  const ids = (await cluster.persist(() => cluster.nodes())).map(({ id }) => id);
  const byNode = await Promise.all(ids.map((id) => ifAvailable(cluster, groupsAt(cluster, id))));
  if (!byNode.every((groups) => groups?.every(({ progress }) => progress))) {
    warn("The offsets of some groups could not be checked");
  }
  const partitions = await readPartitions();
  const ends = new Map(partitions.map((one) => [keyOf(one), one.highWatermark]));
  const resetting = byNode
    .flatMap((groups) => groups ?? [])
    .map(async (group) => {
      const resets = (group.progress ?? []).flatMap((one) => {
        const end = ends.get(keyOf(one)) ?? -1;
        return end >= 0 && (one.offset ?? -1) > end ? [{ ...one, offset: end }] : [];
      });
      if (resets.length === 0) return;
      const names = counted("partition", resets.map(placeName));
      const change = `group ${group.groupId} to the end of ${names}`;
      await writeGroupOffsets(cluster.admin, group, resets).then(
        () => report({ type: "step", message: `Reset ${change}` }),
        (error: unknown) => warn(`Cannot reset ${change}: ${reason(error)}`),
      );
    });
  await Promise.all(resetting);
  return partitions;
}
