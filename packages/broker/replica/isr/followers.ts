// What a leader notes of its followers' fetches, and what it derives from that: which replicas are
// in sync, and which one is nearer to a consumer. The rules
// are in `in_sync.ts`.

import type { NodeId } from "@odradek/base";
import { isElectable } from "@odradek/metadata";
import { Refusal } from "@odradek/protocol/refusal";
import type { Replica } from "../replica.ts";
import type { FollowerFetch } from "./progress.ts";
import type { ReaderPlace } from "./replica_cluster.ts";

/** What a follower tells of itself with a fetch. */
export interface FollowerReport extends Omit<FollowerFetch, "nowMs" | "leaderEndOffset"> {
  /** The epoch in which it follows this leader; -1: not told. */
  readonly leaderEpoch: number;
}

/**
 * Records a follower's fetch, which says that it has everything below the fetched offset. Rejects a
 * broker that has no replica with NOT_LEADER_OR_FOLLOWER or UNKNOWN_LEADER_EPOCH. Rejects a fetch
 * from before the follower's restart with NOT_LEADER_OR_FOLLOWER, since the restarted follower
 * may have lost records (KIP-903).
 */
export function fetchedBy(replica: Replica, id: NodeId, report: FollowerReport): void {
  const { leadership, cluster, clock, log } = replica;
  const isPast = cluster?.isPast(id, report.brokerEpoch) === true;
  if (leadership === undefined || isPast) throw new Refusal("NOT_LEADER_OR_FOLLOWER");
  const { offset, startOffset, brokerEpoch } = report;
  const nowMs = clock.monotonic();
  const fetch = { offset, startOffset, brokerEpoch, nowMs, leaderEndOffset: log.endOffset };
  const isBehindLast = report.offset < leadership.endOffsetOf(id);
  const hasOtherStart = leadership.fetched(id, fetch, report.leaderEpoch);
  const isToJoin = !leadership.isSettled(id) && leadership.isToJoin(id, replica.moment(leadership));
  if (isToJoin) replica.requestInSyncChange();
  replica.advance();
  if (hasOtherStart) replica.wake();
  // When a follower moves a partition to another fetcher, the old one's last fetch may come late.
  // The new fetcher's session must then report its offset again.
  if (isBehindLast) replica.wakeFollowers();
}

/** Whether the replica leads, the follower is in sync, and no change of that is in flight. */
export function isSettled({ leadership, highWatermark }: Replica, id: NodeId): boolean {
  return leadership?.isSettled(id) === true && leadership.endOffsetOf(id) >= highWatermark;
}

/** Whether the high watermark has to wait for a follower. */
export function isWaitedFor(replica: Replica, id: NodeId): boolean {
  const { leadership } = replica;
  return leadership?.isWaitedFor(id, replica.moment(leadership)) === true;
}

/**
 * The lowest log start offset of the live replicas, and of those that can be elected while they are
 * down. No clean election brings back a record below it.
 */
export function lowWatermark({ cluster, leadership, log }: Replica): number {
  const { logStartOffset: startOffset } = log;
  if (cluster === undefined || leadership === undefined) return startOffset;
  const { image } = leadership;
  const ofFollowers = leadership.followersStart(
    (id) => cluster.isEligible(image, id, -1) || isElectable(image, id),
  );
  return Math.min(startOffset, ofFollowers);
}

/** Returns a replica that is nearer to a consumer than this leader, if any (KIP-392). */
export function nearerReplica(
  { cluster, leadership, nodeId }: Replica,
  reader: ReaderPlace,
  offset: number,
): NodeId | undefined {
  if (cluster === undefined || leadership === undefined) return undefined;
  if (cluster.isNear(nodeId, reader)) return undefined;
  const near = leadership.holdersOf(offset).filter(({ id }) => cluster.isNear(id, reader));
  return near.sort((a, b) => b.endOffset - a.endOffset)[0]?.id;
}
