// Finds out whether records that a live tail has shown as uncommitted were committed or aborted.

import type { Cluster } from "@odradek/client";
import { type BrowseRequest, browse, type PartitionSpan } from "@odradek/operations/records/browse";
import type { RecordView } from "./view.ts";

type Address = Pick<RecordView, "partition" | "offset">;
type Settled = Address & Pick<RecordView, "state">;

/** Omits records whose transaction is still open, and those beyond the budget. */
export async function settledStates(
  cluster: Cluster,
  records: readonly Address[],
  request: Pick<BrowseRequest<Settled>, "topic" | "bounds" | "budget" | "signal">,
): Promise<readonly Settled[]> {
  const byPartition = Map.groupBy(records, ({ partition }) => partition);
  const spans = request.bounds.flatMap(
    ({ partition, start, lastStableOffset }): PartitionSpan[] => {
      const offsets = (byPartition.get(partition) ?? [])
        .map(({ offset }) => offset)
        .filter((offset) => start <= offset && offset < lastStableOffset);
      return offsets.length === 0
        ? []
        : [[partition, Math.min(...offsets), Math.max(...offsets) + 1]];
    },
  );
  const wanted = new Set(records.map(({ partition, offset }) => `${partition}-${offset}`));
  const { items } = await browse<Settled>(cluster, {
    ...request,
    spans,
    order: "oldest",
    limit: records.length,
    whenSpent: "return",
    select: async ({ partition, offset }, state) =>
      wanted.has(`${partition}-${offset}`) ? { partition, offset, state } : undefined,
  });
  return items;
}
