// A broker says that it lives, how far it has read the metadata, and what it wants to be.
//
// | state               | heartbeat                             | next                 |
// |---------------------|---------------------------------------|----------------------|
// | fenced              | wants to shut down                    | may end now          |
// | fenced              | has read its registration and fencing | unfenced             |
// | unfenced            | wants to be fenced                    | fenced               |
// | unfenced            | wants to shut down, leads nothing     | fenced, may end now  |
// | unfenced            | wants to shut down, leads something   | controlled shutdown  |
// | controlled shutdown | leads nothing any more, and all who   | fenced, may end now  |
// |                     | stay know that                        |                      |
//
// Log directories that take nothing new are told with each, and those that have failed: what lies
// there moves to other brokers.

import { type NodeId, safeInteger, type Uuid } from "@odradek/base";
import type { Steps } from "@odradek/base/steps";
import type { BrokerHeartbeatRequest } from "@odradek/protocol/messages/broker_heartbeat";
import type { MetadataRecordDraft } from "@odradek/protocol/schemas/metadata/mod";
import {
  type BrokerImage,
  type ClusterImage,
  hasCordonedDirectories,
  isActive,
} from "@odradek/metadata";
import type { SessionKey } from "../sessions/broker_sessions.ts";
import type { Circumstances, SlicedDecision } from "./decision.ts";
import type { ElectionGround } from "./election_rules.ts";
import { withFencing } from "./fence_broker.ts";
import {
  leadsAnything,
  recordsWithBroker,
  recordsWithoutBroker,
  recordsWithoutDirectories,
} from "./leaders.ts";
import { checkBrokerEpoch } from "./register_broker.ts";

export interface HeartbeatReply {
  readonly isCaughtUp: boolean;
  readonly isFenced: boolean;
  readonly shouldShutDown: boolean;
}

export interface HeartbeatCircumstances extends Pick<Circumstances, "config"> {
  readonly sessions: {
    /** Whether some of those who stay may still send clients to a broker that wants to stop. */
    isMissed(key: SessionKey, staying: readonly SessionKey[]): boolean;
  };
  /** A metadata offset at or after the broker's last fencing. */
  readonly fencedOffset?: number;
}

/** What the record says where a state begins and where it ends. */
const BEGINS = 1;
const ENDS = -1;

/** The reply to a running broker that reports no change; undefined if a decision is needed. */
export function steadyReply(
  next: ClusterImage,
  request: BrokerHeartbeatRequest,
): HeartbeatReply | undefined {
  const { brokerId, brokerEpoch, wantFence, wantShutDown, offlineLogDirs } = request;
  const broker = next.brokers.get(brokerId as NodeId);
  if (broker?.epoch !== safeInteger(brokerEpoch) || broker.isFenced) return undefined;
  const hasNewFailure = broker.directories.some((id) => offlineLogDirs.includes(id));
  const hasNewCordon = cordonedIn(next, broker, request) !== undefined;
  if (wantFence || wantShutDown || hasNewFailure || hasNewCordon) return undefined;
  return { isCaughtUp: hasCaughtUp(broker, request), isFenced: false, shouldShutDown: false };
}

function hasCaughtUp({ epoch }: BrokerImage, request: BrokerHeartbeatRequest): boolean {
  return safeInteger(request.currentMetadataOffset) >= epoch;
}

export function* decideBrokerHeartbeat(
  next: ClusterImage,
  request: BrokerHeartbeatRequest,
  { config, sessions, fencedOffset = -1 }: HeartbeatCircumstances,
): SlicedDecision<HeartbeatReply> {
  checkBrokerEpoch(next, request.brokerId, request.brokerEpoch);
  const broker = next.brokers.get(request.brokerId as NodeId) as BrokerImage;
  // A broker that has not read its fencing would take its new session as proof that it still leads.
  const hasMissedFencing = broker.isFenced && request.currentMetadataOffset < fencedOffset;
  const isCaughtUp = hasCaughtUp(broker, request) && !hasMissedFencing;
  const ground = { image: next, config };
  const reply = { isCaughtUp, isFenced: broker.isFenced, shouldShutDown: false };
  if (request.wantShutDown) {
    const staying = [...next.brokers.values()].filter((one) => one !== broker && isActive(one));
    const isMissed = broker.isInControlledShutdown && sessions.isMissed(broker, staying);
    return yield* shutDown(ground, broker, { ...reply, isMissed });
  }
  if (broker.isFenced && !request.wantFence && isCaughtUp) {
    const cordoned = cordonedIn(next, broker, request);
    const unfenced = change(broker, { fenced: ENDS, ...cordoned });
    const records = [unfenced, ...yield* recordsWithBroker(ground, broker.id)];
    return { records, reply: { ...reply, isFenced: false } };
  }
  if (!broker.isFenced && request.wantFence) {
    const left = yield* recordsWithoutBroker(ground, broker.id);
    const records = withFencing(left, broker);
    return { records, reply: { ...reply, isFenced: true } };
  }
  const cordoned = cordonedIn(next, broker, request);
  const records = [
    ...yield* withoutFailed(ground, broker, request.offlineLogDirs),
    ...cordoned === undefined ? [] : [change(broker, cordoned)],
  ];
  return { records, reply };
}

/** Undefined: nothing that the cluster keeps of it has changed. */
function cordonedIn(
  next: ClusterImage,
  { cordonedDirectories: known }: BrokerImage,
  { cordonedLogDirs }: BrokerHeartbeatRequest,
): { readonly cordonedLogDirs: readonly Uuid[] } | undefined {
  if (cordonedLogDirs === null || !hasCordonedDirectories(next)) return undefined;
  const isSame = cordonedLogDirs.length === (known ?? []).length &&
    cordonedLogDirs.every((id) => known?.includes(id));
  return isSame ? undefined : { cordonedLogDirs };
}

/** The first heartbeat that tells of a failed directory counts; who has none left ends itself. */
function* withoutFailed(
  ground: ElectionGround,
  broker: BrokerImage,
  offline: readonly Uuid[],
): Steps<MetadataRecordDraft[]> {
  const failed = broker.directories.filter((id) => offline.includes(id));
  const logDirs = broker.directories.filter((id) => !offline.includes(id));
  if (failed.length === 0 || logDirs.length === 0) return [];
  return [
    ...yield* recordsWithoutDirectories(ground, broker.id, failed),
    change(broker, { logDirs }),
  ];
}

function* shutDown(
  ground: ElectionGround,
  broker: BrokerImage,
  { isMissed, ...reply }: HeartbeatReply & { readonly isMissed: boolean },
): SlicedDecision<HeartbeatReply> {
  if (broker.isFenced) return { records: [], reply: { ...reply, shouldShutDown: true } };
  // This comes first: it updates the index, without which each heartbeat would scan all topics.
  const isLeader = yield* leadsAnything(ground.image, broker.id);
  const handedOver = yield* recordsWithoutBroker(ground, broker.id);
  if (!isMissed && !isLeader) {
    const records = withFencing(handedOver, broker);
    return { records, reply: { ...reply, isFenced: true, shouldShutDown: true } };
  }
  const leaving = broker.isInControlledShutdown
    ? []
    : [change(broker, { inControlledShutdown: BEGINS })];
  return { records: [...leaving, ...handedOver], reply };
}

function change(
  { id, epoch }: BrokerImage,
  what: {
    readonly fenced?: number;
    readonly inControlledShutdown?: number;
    readonly logDirs?: readonly Uuid[];
    readonly cordonedLogDirs?: readonly Uuid[];
  },
): MetadataRecordDraft {
  return {
    type: "BrokerRegistrationChangeRecord",
    brokerId: id,
    brokerEpoch: BigInt(epoch),
    ...what,
  };
}
