// What a leader notes of its followers' fetches, and what it derives from that: which replicas are
// in sync, and which one is nearer to a consumer. `partition.ts` calls these functions. The rules
// are in `in_sync.ts`.

import type { NodeId } from "@odradek/base";
import type { PartitionImage } from "@odradek/metadata";
import { Refusal } from "@odradek/protocol/refusal";
import type { PartitionCore } from "../core.ts";
import type { ChangeEnd, InSyncChange } from "./leadership.ts";
import type { FollowerFetch, KeptUp } from "./progress.ts";
import type { ReaderPlace } from "./replica_cluster.ts";

/** What a follower tells of itself with a fetch. */
export interface FollowerReport extends Omit<FollowerFetch, "nowMs" | "leaderEndOffset"> {
  /** The epoch in which it follows this leader; -1: not told. */
  readonly leaderEpoch: number;
}

/** How a change of the in-sync replicas has ended. */
export interface ChangeOutcome {
  readonly end: ChangeEnd;
  /** The partition after the change, if the controller has made it. */
  readonly image?: Partial<PartitionImage>;
}

/** As `Partition.fetchedBy`. */
export function fetchedBy(core: PartitionCore, id: NodeId, report: FollowerReport): void {
  const { leadership, cluster, clock, log } = core;
  const isPast = cluster?.isPast(id, report.brokerEpoch) === true;
  if (leadership === undefined || isPast) throw new Refusal("NOT_LEADER_OR_FOLLOWER");
  const { offset, startOffset, brokerEpoch } = report;
  const nowMs = clock.monotonic();
  const fetch = { offset, startOffset, brokerEpoch, nowMs, leaderEndOffset: log.endOffset };
  const isBehindLast = report.offset < leadership.endOffsetOf(id);
  const hasOtherStart = leadership.fetched(id, fetch, report.leaderEpoch);
  const isToJoin = !leadership.isSettled(id) && leadership.isToJoin(id, core.moment(leadership));
  if (isToJoin) core.requestInSyncChange();
  core.advance();
  if (hasOtherStart) core.wake();
  // When a follower moves a partition to another fetcher, the old one's last fetch may come late.
  // The new fetcher's session must then report its offset again.
  if (isBehindLast) core.wakeFollowers();
}

/** As `Partition.keptUp`. */
export function keptUp({ leadership }: PartitionCore, id: NodeId, kept: KeptUp): void {
  leadership?.keptUp(id, kept);
}

/** As `Partition.isSettled`. */
export function isSettled({ leadership, highWatermark }: PartitionCore, id: NodeId): boolean {
  return leadership?.isSettled(id) === true && leadership.endOffsetOf(id) >= highWatermark;
}

/** As `Partition.isWaitedFor`. */
export function isWaitedFor(core: PartitionCore, id: NodeId): boolean {
  const { leadership } = core;
  return leadership?.isWaitedFor(id, core.moment(leadership)) === true;
}

/** As `Partition.lowWatermark`. */
export function lowWatermark({ cluster, leadership, log }: PartitionCore): number {
  const { logStartOffset: startOffset } = log;
  if (cluster === undefined || leadership === undefined) return startOffset;
  const ofFollowers = leadership.followersStart((id) =>
    cluster.isEligible(leadership.image, id, -1),
  );
  return Math.min(startOffset, ofFollowers);
}

/** As `Partition.nearerReplica`. */
export function nearerReplica(
  { cluster, leadership, nodeId }: PartitionCore,
  reader: ReaderPlace,
  offset: number,
): NodeId | undefined {
  if (cluster === undefined || leadership === undefined) return undefined;
  if (cluster.isNear(nodeId, reader)) return undefined;
  const near = leadership.holdersOf(offset).filter(({ id }) => cluster.isNear(id, reader));
  return near.sort((a, b) => b.endOffset - a.endOffset)[0]?.id;
}

/** As `Partition.wantedInSync`. */
export function wantedInSync(core: PartitionCore): InSyncChange | undefined {
  const { leadership } = core;
  return leadership?.wanted(core.moment(leadership));
}

/** As `Partition.inSyncEnded`. */
export function inSyncEnded(
  core: PartitionCore,
  change: InSyncChange,
  { end, image }: ChangeOutcome,
): void {
  const { leadership } = core;
  if (leadership === undefined || core.leaderEpoch !== change.leaderEpoch) return;
  leadership.ended(change, end, image);
  core.image = leadership.image;
  core.advance();
}
