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
import type { ResolvedConfig } from "@odradek/metadata/configs/mod";
import { errors } from "@odradek/protocol/errors";
import { OffsetForLeaderEpoch } from "@odradek/protocol/messages/offset_for_leader_epoch";
import { Refusal } from "@odradek/protocol/refusal";
import { hasSession, type LeadershipServices } from "../cluster/controller_session.ts";
import { placeOf } from "./route.ts";

export interface ConfirmationServices extends LeadershipServices {
  readonly config: ResolvedConfig;
}

/** The number of heartbeat intervals after which the next heartbeat is overdue. */
const OVERDUE_INTERVALS = 1.5;
/** Connecting to an unreachable follower takes far longer, and the client's heartbeats wait too. */
const CONFIRMATION_MS_MAX = 2000;

/** A follower's response to the epoch after this broker's, if it has seen no later one. */
const FOLLOWING = errors.UNKNOWN_LEADER_EPOCH.code;
/** Its responses if it leads that epoch, or has seen a still later one. */
const REPLACED: readonly unknown[] = [errors.NONE.code, errors.FENCED_LEADER_EPOCH.code];

/**
 * Rejects if another broker may have committed records for `key`. The error is NOT_COORDINATOR only
 * if a successor is known, since librdkafka does not retry that error of OffsetFetch.
 */
export async function confirmCoordinator(
  services: ConfirmationServices,
  topic: string,
  key: string,
): Promise<void> {
  const { nodeId, links, image, config, clock } = services;
  const overdueMs = OVERDUE_INTERVALS * config.value("broker.heartbeat.interval.ms");
  const marginMs = Math.max(0, config.value("broker.session.timeout.ms") - overdueMs);
  if (hasSession(services, marginMs)) return;
  const placed = placeOf(image(), topic, key)?.partition;
  if (placed?.leader !== nodeId) throw new Refusal("NOT_COORDINATOR");
  const { partition, replicas, isr, leaderEpoch } = placed;
  if (replicas.length === 1) return;
  const partitions = [{ partition, currentLeaderEpoch: leaderEpoch + 1, leaderEpoch }];
  const body = { replicaId: nodeId, topics: [{ topic, partitions }] };
  const probe = async (id: NodeId): Promise<number | undefined> => {
    try {
      const request = { version: 4, body, timeoutMs: 0 };
      const { topics } = await links.ask(id, OffsetForLeaderEpoch, request);
      return topics[0]?.partitions[0]?.errorCode;
    } catch (error) {
      if (error instanceof Fault) return undefined;
      throw error;
    }
  };
  const followers = isr.filter((id) => id !== nodeId);
  const probing = Promise.all(followers.map(probe));
  const codes = await withTimeout(probing, { clock, timeoutMs: CONFIRMATION_MS_MAX });
  if (codes?.some((code) => REPLACED.includes(code))) throw new Refusal("NOT_COORDINATOR");
  const isConfirmed =
    followers.length === 0 ? hasSession(services) : codes?.every((code) => code === FOLLOWING);
  if (!isConfirmed) throw new Refusal("COORDINATOR_LOAD_IN_PROGRESS");
}
