// Keeps a former coordinator from serving reads that must be current:
//
// 1. A coordinator is cut off from the cluster, but not from its clients, and is replaced.
// 2. An application commits offsets in a transaction, through the successor.
// 3. After an abort, its consumer seeks to the offsets that the former coordinator returns.
// 4. The application repeats transactions that it has committed.
//
// A successor is elected from the in-sync and the eligible leader replicas. So if none of them is
// in a later leader epoch now, no other broker has committed records. A controller session is no
// such proof: early fencing ends it at once, without this broker's knowledge.

import { Fault, type NodeId } from "@odradek/base";
import { withTimeout } from "@odradek/base/async/deadline";
import type { PartitionImage } from "@odradek/metadata";
import { errors } from "@odradek/protocol/errors";
import { OffsetForLeaderEpoch } from "@odradek/protocol/messages/offset_for_leader_epoch";
import { Refusal } from "@odradek/protocol/refusal";
import { hasSession, type LeadershipServices } from "../cluster/controller_session.ts";
import { placeOf } from "./route.ts";

type Verdict = "confirmed" | "replaced" | "unknown";

/**
 * The client's heartbeats wait behind the request. If one times out, which can take only a second,
 * librdkafka drops the connection, and during a rebalance never fetches its offsets again.
 */
const CONFIRMATION_MS_MAX = 500;

/** A follower's response to the epoch after this broker's, if it has seen no later one. */
const FOLLOWING = errors.UNKNOWN_LEADER_EPOCH.code;
const FENCED = errors.FENCED_LEADER_EPOCH.code;
/** Its responses if it leads that epoch, or has seen a still later one. */
const REPLACED: readonly unknown[] = [errors.NONE.code, FENCED];

/**
 * Rejects if another broker may have committed records for `key`. NOT_COORDINATOR makes the client
 * look for a successor, and librdkafka passes it to the application. So it is the error only if a
 * successor is known, or if this broker's session has ended and another replica is electable.
 */
export async function confirmCoordinator(
  services: LeadershipServices,
  topic: string,
  key: string,
): Promise<void> {
  const { nodeId, image, clock } = services;
  const placed = placeOf(image(), topic, key)?.partition;
  if (placed?.leader !== nodeId) throw new Refusal("NOT_COORDINATOR");
  const electable = electableFollowers(placed);
  // Without them, only an unclean election can replace this broker.
  if (placed.replicas.length === 1 || (electable.length === 0 && hasSession(services))) return;
  const probing = probeFollowers(services, topic, placed);
  const verdict = await withTimeout(probing, { clock, timeoutMs: CONFIRMATION_MS_MAX });
  if (verdict === "confirmed") return;
  const mayBeReplaced = !hasSession(services) && electable.length > 0;
  if (verdict === "replaced" || mayBeReplaced) throw new Refusal("NOT_COORDINATOR");
  throw new Refusal("COORDINATOR_LOAD_IN_PROGRESS");
}

function electableFollowers({ leader, isr, eligibleLeaderReplicas }: PartitionImage): NodeId[] {
  return [...isr, ...eligibleLeaderReplicas].filter((id) => id !== leader);
}

/** Resolves as soon as one follower has seen a later epoch, even if others are silent. */
function probeFollowers(
  { nodeId, links }: LeadershipServices,
  topic: string,
  placed: PartitionImage,
): Promise<Verdict> {
  const { partition, leaderEpoch } = placed;
  const errorAt = async (id: NodeId, currentLeaderEpoch: number): Promise<number | undefined> => {
    const partitions = [{ partition, currentLeaderEpoch, leaderEpoch }];
    const body = { replicaId: nodeId, topics: [{ topic, partitions }] };
    const request = { version: 4, body, timeoutMs: 0 };
    const { topics } = await links.ask(id, OffsetForLeaderEpoch, request);
    return topics[0]?.partitions[0]?.errorCode;
  };
  const { promise, resolve, reject } = Promise.withResolvers<Verdict>();
  const isFollowing = async (id: NodeId): Promise<boolean> => {
    try {
      const code = await errorAt(id, leaderEpoch + 1);
      if (code === FOLLOWING) return true;
      // A follower of the next epoch responds like a broker without the replica, but fences ours.
      const isReplaced = REPLACED.includes(code) || (await errorAt(id, leaderEpoch)) === FENCED;
      if (isReplaced) resolve("replaced");
    } catch (error) {
      if (!(error instanceof Fault)) throw error;
    }
    return false;
  };
  Promise.all(electableFollowers(placed).map(isFollowing)).then((all) => {
    resolve(all.length > 0 && all.every(Boolean) ? "confirmed" : "unknown");
  }, reject);
  return promise;
}
