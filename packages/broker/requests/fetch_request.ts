// Converts a decoded Fetch request into plain values that are the same for all versions.

import { idKeyOf, keyOf, safeInteger } from "@odradek/base";
import type { ConnectionFacts, Principal, RequestContext } from "@odradek/network";
import { accessKey } from "@odradek/network/context";
import type { FetchRequest } from "@odradek/protocol/messages/fetch";
import type { FetchLimits } from "../partitions/service.ts";
import type {
  PartitionName,
  SessionPartition,
  SessionReader,
  SessionRequest,
} from "../sessions/session_request.ts";
import { hasRepeats } from "./per_partition.ts";
import type { Services } from "./services.ts";

export type FetchServices = Pick<
  Services,
  | "image"
  | "partitions"
  | "reader"
  | "sessions"
  | "hooks"
  | "quotas"
  | "clock"
  | "config"
  | "ownerOf"
>;

/** The first version in which consumers may read from followers (KIP-392). */
const FOLLOWER_READS_SINCE = 11;
/** The first version that names topics by id (KIP-516). */
const BY_ID_SINCE = 13;
/** The first version with the follower's id in a struct of its own (KIP-903). */
const REPLICA_STATE_SINCE = 15;
const READ_COMMITTED = 1;

/** A request with everything that the steps of its handler share. */
export interface IncomingFetch {
  readonly services: FetchServices;
  readonly request: FetchRequest;
  readonly context: RequestContext;
  readonly usesIds: boolean;
  readonly limits: Required<Omit<FetchLimits, "throttle" | "throttledBytes">>;
  /** The partitions that the request names. */
  readonly partitions: readonly SessionPartition[];
}

export function incomingFetch(
  services: FetchServices,
  request: FetchRequest,
  context: RequestContext,
): IncomingFetch {
  const { config, quotas } = services;
  const { version } = context;
  const replicaId = replicaOf(request, version);
  const isConsumer = replicaId < 0;
  const { rackId } = request;
  const quotaBytes = isConsumer && quotas?.isOn ? quotas.fetchBytesMax(context) : request.maxBytes;
  const limits = {
    replicaId,
    brokerEpoch: safeInteger(request.replicaState.replicaEpoch),
    isReadCommitted: request.isolationLevel === READ_COMMITTED,
    mayReadFollower: isConsumer && version >= FOLLOWER_READS_SINCE,
    rack: rackId && isConsumer && config.value("replica.selector.class") !== null ? rackId : "",
    listener: context.connection.listener,
    bytesMax: Math.min(request.maxBytes, config.value("fetch.max.bytes"), quotaBytes),
  };
  const partitions = partitionsOf(services, request, version);
  return { services, request, context, usesIds: version >= BY_ID_SINCE, limits, partitions };
}

/** The id of the follower that sent the request; negative for a consumer. */
export function replicaOf(request: FetchRequest, version: number): number {
  return version < REPLICA_STATE_SINCE ? request.replicaId : request.replicaState.replicaId;
}

/** A partition that is named twice keeps its first position, and gets its last values. */
function partitionsOf(
  { image }: FetchServices,
  request: FetchRequest,
  version: number,
): SessionPartition[] {
  const usesIds = version >= BY_ID_SINCE;
  const isFollower = replicaOf(request, version) >= 0;
  const all: SessionPartition[] = [];
  let mayRepeat = hasRepeats(request.topics, (one) => (usesIds ? one.topicId : one.topic));
  for (const { topic: name, topicId, partitions } of request.topics) {
    const topic = usesIds ? (image().topics.get(topicId)?.name ?? "") : name;
    mayRepeat ||= hasRepeats(partitions, (one) => one.partition);
    for (const one of partitions) {
      all.push({
        topic,
        topicId,
        partition: one.partition,
        leaderEpoch: one.currentLeaderEpoch,
        fetchOffset: safeInteger(one.fetchOffset),
        lastFetchedEpoch: one.lastFetchedEpoch,
        bytesMax: one.partitionMaxBytes,
        highWatermark: isFollower ? watermarkOf(one.highWatermark) : undefined,
        logStartOffset: isFollower ? safeInteger(one.logStartOffset) : undefined,
      });
    }
  }
  if (!mayRepeat) return all;
  return [...new Map(all.map((one) => [usesIds ? idKeyOf(one) : keyOf(one), one])).values()];
}

/** A follower sends -1 if it has none, and the largest int64 if it needs no updates (KIP-1166). */
function watermarkOf(sent: bigint): number | undefined {
  const highWatermark = safeInteger(sent);
  return highWatermark === Number.MAX_SAFE_INTEGER ? undefined : Math.max(highWatermark, 0);
}

export function sessionRequestOf(fetch: IncomingFetch): SessionRequest {
  const { request, context, usesIds, partitions } = fetch;
  const { sessionId, sessionEpoch } = request;
  const forgotten: PartitionName[] = [];
  for (const { topic, topicId, partitions: indexes } of request.forgottenTopicsData) {
    for (const partition of indexes) forgotten.push({ topic, topicId, partition });
  }
  const owner = sessionOwner(context.connection);
  return {
    sessionId,
    sessionEpoch,
    usesIds,
    owner,
    partitions,
    forgotten,
    reader: readerOf(fetch),
  };
}

/**
 * Undefined if idle partitions cannot be skipped: `minBytes` is a sum over all partitions, and with
 * a rack the preferred replica can change at any time.
 */
function readerOf({ services, request, limits }: IncomingFetch): SessionReader | undefined {
  const { replicaId, brokerEpoch, isReadCommitted, mayReadFollower, rack, bytesMax } = limits;
  if (Math.min(request.minBytes, bytesMax) > 1 || rack !== "") return undefined;
  const aclRevision = services.hooks.revision();
  return { replicaId, brokerEpoch, isReadCommitted, mayReadFollower, aclRevision };
}

const owners = new WeakMap<ConnectionFacts, { principal: Principal; owner: string }>();

/** Everything about a client that ACLs depend on. It may use its session on any connection. */
function sessionOwner(connection: ConnectionFacts): string {
  const { clientAddress, principal } = connection;
  const known = owners.get(connection);
  if (known?.principal === principal) return known.owner;
  const owner = `${clientAddress} ${accessKey(principal)}`;
  owners.set(connection, { principal, owner });
  return owner;
}
