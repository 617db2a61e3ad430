// Measures lag for a report, which must work with nodes that hang and without Read permission.

import type { Cluster } from "@odradek/client";
import { Metadata } from "@odradek/protocol/messages/metadata";
import { fetchRecordTimes } from "../../groups/fetch_times.ts";
import { type GroupPosition, lagAt, type PartitionLag, withRecordAges } from "../../groups/lag.ts";
import { sampleEndOffsets } from "../../groups/log_offsets.ts";
import type { Position, RecordTimes } from "../../groups/record_times.ts";
import { ifResponding } from "../../snapshot/read.ts";
import type { LiveCluster } from "./live_cluster.ts";

/** Records are fetched only to recognize trailing markers, and a larger lag has other causes. */
const MARKERS_MAX = 100;
const FETCHED_BYTES_MAX = 4 << 20;
/** The bit of Read in a set of authorized operations. */
const READ = 1 << 3;

/** High watermarks by `keyOf`, without those of leaders that do not respond. */
export async function reachableEndOffsets(
  live: LiveCluster,
  partitions: readonly GroupPosition[],
): Promise<Map<string, number>> {
  const skippedNodes = live.nodes.filter((one) => one.trouble !== undefined).map(({ id }) => id);
  return await live
    .topics()
    .then((topics) => sampleEndOffsets(live.cluster, partitions, { topics, skippedNodes }))
    .catch(() => new Map<string, number>());
}

/**
 * A failed request leaves the lag unknown, or leaves the markers in it. Share groups use
 * `shareEnds` if given, instead of the current end offsets.
 */
export async function withLag(
  live: LiveCluster,
  groups: readonly (readonly GroupPosition[])[],
  shareEnds?: ReadonlyMap<string, number>,
): Promise<PartitionLag[][]> {
  const { cluster } = live;
  const ends = await reachableEndOffsets(live, groups.flat());
  const lags = groups.map((some) =>
    some.map((one) => lagAt(one, one.shareLag === undefined ? ends : (shareEnds ?? ends))),
  );
  const aged = withRecordAges(lags, (all) => readIfAuthorized(cluster, all), cluster.clock);
  return (await ifResponding(cluster, aged).catch(() => undefined)) ?? lags;
}

/** A denied fetch would be logged, and become a finding of the report itself. */
async function readIfAuthorized(
  cluster: Cluster,
  all: readonly (Position & { readonly lag: number })[],
): Promise<RecordTimes> {
  const positions = all.filter(({ lag }) => lag <= MARKERS_MAX);
  if (positions.length === 0) return new Map();
  const { topics } = await cluster.ask("any", Metadata, {
    topics: Array.from(new Set(positions.map(({ topic }) => topic)), (name) => ({ name })),
    allowAutoTopicCreation: false,
    includeTopicAuthorizedOperations: true,
  });
  const allowed = new Map(topics.map((one) => [one.name, one.topicAuthorizedOperations & READ]));
  const readable = positions.filter(({ topic }) => allowed.get(topic));
  return await fetchRecordTimes(cluster, readable, FETCHED_BYTES_MAX);
}
