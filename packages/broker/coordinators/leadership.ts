// Keeps a former coordinator from serving reads that must be current:
//
// 1. A coordinator is cut off from the cluster, but not from its clients, and is replaced.
// 2. An application commits offsets in a transaction, through the successor.
// 3. After an abort, its consumer seeks to the offsets that the former coordinator returns.
// 4. The application repeats transactions that it has committed.
//
// A successor commits nothing while this broker is in the ISR without following it. So a broker
// needs its followers' confirmation only if it may be fenced. Early fencing and a new controller
// can shorten its session, so that is the case as soon as a heartbeat is overdue.

import { Fault, type NodeId } from "@odradek/base";
import { withTimeout } from "@odradek/base/async/deadline";
import type { PartitionImage } from "@odradek/metadata";
import type { ResolvedConfig } from "@odradek/metadata/configs/mod";
import { errors } from "@odradek/protocol/errors";
import { OffsetForLeaderEpoch } from "@odradek/protocol/messages/offset_for_leader_epoch";
import { Refusal } from "@odradek/protocol/refusal";
import { hasSession, type LeadershipServices } from "../cluster/controller_session.ts";
import { placeOf } from "./route.ts";

export interface ConfirmationServices extends LeadershipServices {
  readonly config: ResolvedConfig;
}

type Verdict = "confirmed" | "replaced" | "unknown";

/** The number of heartbeat intervals after which the next heartbeat is overdue. */
const OVERDUE_INTERVALS = 1.5;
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
  services: ConfirmationServices,
  topic: string,
  key: string,
): Promise<void> {
  const { nodeId, image, config, clock } = services;
  const overdueMs = OVERDUE_INTERVALS * config.value("broker.heartbeat.interval.ms");
  const marginMs = Math.max(0, config.value("broker.session.timeout.ms") - overdueMs);
  if (hasSession(services, marginMs)) return;
  const placed = placeOf(image(), topic, key)?.partition;
  if (placed?.leader !== nodeId) throw new Refusal("NOT_COORDINATOR");
  const { replicas, isr, eligibleLeaderReplicas } = placed;
  if (replicas.length === 1 || (isr.length === 1 && hasSession(services))) return;
  const probing = probeFollowers(services, topic, placed);
  const verdict = await withTimeout(probing, { clock, timeoutMs: CONFIRMATION_MS_MAX });
  if (verdict === "confirmed") return;
  const mayBeReplaced = !hasSession(services) && isr.length + eligibleLeaderReplicas.length > 1;
  if (verdict === "replaced" || mayBeReplaced) throw new Refusal("NOT_COORDINATOR");
  throw new Refusal("COORDINATOR_LOAD_IN_PROGRESS");
}

/** Resolves as soon as one in-sync follower has seen a later epoch, even if others are silent. */
function probeFollowers(
  { nodeId, links }: ConfirmationServices,
  topic: string,
  { partition, isr, leaderEpoch }: PartitionImage,
): Promise<Verdict> {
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
  Promise.all(isr.filter((id) => id !== nodeId).map(isFollowing)).then((all) => {
    resolve(all.length > 0 && all.every(Boolean) ? "confirmed" : "unknown");
  }, reject);
  return promise;
}
