// Measures lag for a report, which must work with nodes that hang and without Read permission.

import { fetchRecordTimes } from "../../groups/fetch_times.ts";
import {
  type GroupPosition,
  lagAt,
  type LogRange,
  type PartitionLag,
  withRecordAges,
} from "../../groups/lag.ts";
import { sampleLogRanges } from "../../groups/log_offsets.ts";
import type { Position } from "../../groups/record_times.ts";
import { ifResponding } from "../../snapshot/responding.ts";
import type { LiveCluster } from "./live_cluster.ts";

/** Records are fetched only to recognize trailing markers, and a larger lag has other causes. */
const MARKERS_MAX = 100;
const FETCHED_BYTES_MAX = 4 << 20;

/** By `keyOf`, without the partitions of leaders that do not respond. */
export async function reachableRanges(
  live: LiveCluster,
  partitions: readonly GroupPosition[],
): Promise<Map<string, LogRange>> {
  const skippedNodes = live.nodes.filter((one) => one.trouble !== undefined).map(({ id }) => id);
  return await live
    .topics()
    .then((topics) => sampleLogRanges(live.cluster, partitions, { topics, skippedNodes }))
    .catch(() => new Map<string, LogRange>());
}

/**
 * A failed request leaves the lag unknown, or leaves the markers in it. Share groups use
 * `shareRanges` if given, instead of the current ones.
 */
export async function withLag(
  live: LiveCluster,
  groups: readonly (readonly GroupPosition[])[],
  shareRanges?: ReadonlyMap<string, LogRange>,
): Promise<PartitionLag[][]> {
  const { cluster } = live;
  const ranges = await reachableRanges(live, groups.flat());
  const lags = groups.map((some) =>
    some.map((one) => lagAt(one, one.shareLag === undefined ? ranges : (shareRanges ?? ranges))),
  );
  const read = (all: readonly (Position & { readonly lag: number })[]) => {
    const positions = all.filter(({ lag }) => lag <= MARKERS_MAX);
    return fetchRecordTimes(cluster, positions, FETCHED_BYTES_MAX);
  };
  const aged = withRecordAges(lags, read, cluster.clock);
  return (await ifResponding(cluster, aged).catch(() => undefined)) ?? lags;
}
