// Keeps a former coordinator from serving reads that must be current:
//
// 1. A coordinator is cut off from the cluster, but not from its clients, and is replaced.
// 2. An application commits offsets in a transaction, through the successor.
// 3. After an abort, its consumer seeks to the offsets that the former coordinator returns.
// 4. The application repeats transactions that it has committed.
//
// A successor commits nothing while this broker is in the ISR without following it. So a broker
// relies on its controller session, and needs its followers' confirmation only once that has ended.

import { Fault, type NodeId } from "@odradek/base";
import { errors } from "@odradek/protocol/errors";
import { OffsetForLeaderEpoch } from "@odradek/protocol/messages/offset_for_leader_epoch";
import { Refusal } from "@odradek/protocol/refusal";
import { hasSession, type LeadershipServices } from "../cluster/controller_session.ts";
import { placeOf } from "./route.ts";

/** Rejects with NOT_COORDINATOR if another broker may have committed records for `key`. */
export async function confirmCoordinator(
  services: LeadershipServices,
  topic: string,
  key: string,
): Promise<void> {
  const { nodeId, links, image } = services;
  if (hasSession(services)) return;
  const placed = placeOf(image(), topic, key)?.partition;
  if (placed?.leader !== nodeId) throw new Refusal("NOT_COORDINATOR");
  const { partition, replicas, isr, leaderEpoch } = placed;
  if (replicas.length === 1) return;
  const partitions = [{ partition, currentLeaderEpoch: leaderEpoch, leaderEpoch }];
  const body = { replicaId: nodeId, topics: [{ topic, partitions }] };
  const isFollowing = async (id: NodeId): Promise<boolean> => {
    try {
      const request = { version: 4, body, timeoutMs: 0 };
      const { topics } = await links.ask(id, OffsetForLeaderEpoch, request);
      // A replica in a later epoch returns FENCED_LEADER_EPOCH instead, also on Kafka.
      return topics[0]?.partitions[0]?.errorCode === errors.NOT_LEADER_OR_FOLLOWER.code;
    } catch (error) {
      if (error instanceof Fault) return false;
      throw error;
    }
  };
  const results = await Promise.all(isr.filter((id) => id !== nodeId).map(isFollowing));
  if (results.length === 0 || results.includes(false)) throw new Refusal("NOT_COORDINATOR");
}
