// ShareFetch: updates the request's session, applies its acknowledgements, acquires records
// (`share_fetch_reading.ts`) and builds the response.

import { idKeyOf, int64Of, type PartitionRef, sleep } from "@odradek/base";
import { type Endpoint, endpoint } from "@odradek/network";
import { errors } from "@odradek/protocol/errors";
import {
  ShareFetch,
  type ShareFetchRequest,
  type ShareFetchResponse,
} from "@odradek/protocol/messages/share_fetch";
import { Refusal } from "@odradek/protocol/refusal";
import {
  type CallOutcome,
  codeOf,
  isRefused,
  type Refused,
  unlessRevoked,
} from "../calls/refused.ts";
import { type Acquisition, nothingAcquired } from "../features/share/partitions/service.ts";
import { RELEASE } from "../features/share/partitions/state/acknowledgement.ts";
import {
  addPartitions,
  CLOSING_EPOCH,
  OPENING_EPOCH,
  type ShareSession,
} from "../features/share/share_sessions.ts";
import { forDataPath } from "./services.ts";
import { ShareFetchReading, type SharePart } from "./share_fetch_reading.ts";
import {
  acknowledgeAll,
  type IncomingShare,
  incomingShare,
  LeaderHints,
  type ListedPartition,
  listedPartitions,
  lockDurationOf,
  type ShareServices,
  TopicResponses,
} from "./share_requests.ts";

type PartitionResponse = ShareFetchResponse["responses"][number]["partitions"][number];

interface IncomingShareFetch extends IncomingShare {
  readonly request: ShareFetchRequest;
  readonly listed: readonly ListedPartition[];
}

const NO_ERROR = errors.NONE.code;
const NO_RECORDS = new Uint8Array(0);
const NOT_FETCHED = nothingAcquired("read");
/** A session does not keep further partitions that do not exist, which limits its memory. */
const UNKNOWN_PARTITIONS_MAX = 1000;
/** About the size of a partition's fields in a response, for quotas. */
const PARTITION_BYTES = 60;
/** A request can overtake the end of a connection whose session still counts toward the limit. */
const SECOND_ATTEMPT_MS = 100;

export function shareFetchEndpoint(all: ShareServices): Endpoint {
  const services = forDataPath(all);
  return endpoint(ShareFetch, {
    // There are no byte fields that could be a view of the buffer.
    readsInPlace: true,
    handle(request, context) {
      const { member } = incomingShare(services, request, context);
      const listed = listedPartitions(request, request.forgottenTopicsData);
      return shareFetch({ services, context, member, request, listed });
    },
    refuse: (_, { code, detail }) => ({
      errorCode: code,
      errorMessage: detail ?? null,
      acquisitionLockTimeoutMs: 0,
      responses: [],
      nodeEndpoints: [],
    }),
  });
}

async function shareFetch(fetch: IncomingShareFetch): Promise<ShareFetchResponse> {
  const { services, context, request, listed } = fetch;
  const { shareSessionEpoch: epoch, isRenewAck } = request;
  checkRenewal(request);
  const hasAcknowledgements = listed.some(({ batches }) => batches.length > 0);
  const session = await (epoch === OPENING_EPOCH
    ? openSession(fetch, hasAcknowledgements)
    : services.shareSessions.resume(fetch.member, epoch));
  if (epoch > OPENING_EPOCH) updateSession(fetch, session);
  dropUnknown(fetch, session);
  const acquires = epoch !== CLOSING_EPOCH && !isRenewAck;
  if (acquires) checkAcquireMode(request);
  const acknowledging = hasAcknowledgements ? acknowledgeAll(fetch, listed, isRenewAck) : [];
  // Acquiring afterwards finds the window free. But a member that releases records gets new ones
  // first, as in Kafka, so that another member can take those.
  let acknowledged = listed.some(hasRelease) ? undefined : await acknowledging;
  // The quota is checked before anything is locked, and the records that follow are always sent.
  const { quotas } = services;
  const throttleTimeMs = acquires && quotas?.isOn === true ? quotas.fetched(context, 0) : 0;
  let parts: readonly SharePart[] = [];
  if (acquires && throttleTimeMs === 0) {
    const acquiring = acquire(fetch, session);
    if (acknowledged === undefined) [parts] = await Promise.all([acquiring, acknowledging]);
    else parts = await acquiring;
  }
  acknowledged ??= await acknowledging;
  if (epoch === CLOSING_EPOCH) await services.shareSessions.close(session, true);
  const hints = new LeaderHints(fetch);
  const responses = topicsOf({ fetch, session, hints }, parts, acknowledged);
  return {
    throttleTimeMs,
    errorCode: NO_ERROR,
    acquisitionLockTimeoutMs: lockDurationOf(fetch),
    responses,
    nodeEndpoints: hints.endpoints(),
  };
}

function checkRenewal(request: ShareFetchRequest): void {
  const { isRenewAck, maxWaitMs, minBytes, maxBytes, maxRecords } = request;
  if (!isRenewAck || (maxWaitMs | minBytes | maxBytes | maxRecords) === 0) return;
  const detail = "With IsRenewAck, MaxWaitMs, MinBytes, MaxBytes and MaxRecords must be 0";
  throw new Refusal("INVALID_REQUEST", detail);
}

/** MaxRecords is exact in both modes. The error code is Kafka's. */
function checkAcquireMode({ shareAcquireMode: mode }: ShareFetchRequest): void {
  if (mode === 0 || mode === 1) return;
  throw new Refusal("UNKNOWN_SERVER_ERROR", `Invalid ShareAcquireMode ${mode}: expected 0 or 1`);
}

function hasRelease({ batches }: ListedPartition): boolean {
  return batches.some(({ types }) => types.includes(RELEASE));
}

async function openSession(
  { services, context, member, request, listed }: IncomingShareFetch,
  hasAcknowledgements: boolean,
): Promise<ShareSession> {
  if (hasAcknowledgements) {
    throw new Refusal("INVALID_REQUEST", "A request that opens a share session cannot acknowledge");
  }
  // The client retries at once, so the waits are its backoff. They end early if the client leaves.
  const firstMs = Math.min(request.maxWaitMs, SECOND_ATTEMPT_MS);
  for (const waitMs of [firstMs, request.maxWaitMs - firstMs]) {
    const session = await services.shareSessions.open(member, listed, context.connection);
    if (session !== undefined) return session;
    await sleep(services.clock, waitMs, context.signal).catch(() => undefined);
    if (context.signal.aborted) break;
  }
  const detail = "The broker has reached group.share.max.share.sessions";
  throw new Refusal("SHARE_SESSION_LIMIT_REACHED", detail);
}

function updateSession(fetch: IncomingShareFetch, session: ShareSession): void {
  addPartitions(session, fetch.listed);
  const forgotten: PartitionRef[] = [];
  for (const { topicId, partitions } of fetch.request.forgottenTopicsData) {
    for (const partition of partitions) {
      const ref = { topicId, partition };
      if (session.partitions.delete(idKeyOf(ref))) forgotten.push(ref);
    }
  }
  fetch.services.shareSessions.forget(session, forgotten);
}

/** Keeps the newest, which have not been reported yet. */
function dropUnknown({ services, listed }: IncomingShareFetch, session: ShareSession): void {
  if (listed.length === 0 || session.partitions.size <= UNKNOWN_PARTITIONS_MAX) return;
  const { topics } = services.image();
  const isUnknown = ({ topicId, partition }: PartitionRef): boolean =>
    topics.get(topicId)?.partitions[partition] === undefined;
  const unknown = [...session.partitions.values()].filter(isUnknown);
  for (const one of unknown.slice(0, -UNKNOWN_PARTITIONS_MAX))
    session.partitions.delete(idKeyOf(one));
}

/** The request keeps the leases of the records until the response is sent. */
async function acquire(
  fetch: IncomingShareFetch,
  session: ShareSession,
): Promise<readonly SharePart[]> {
  const { services, context, request } = fetch;
  const reading = new ShareFetchReading(fetch, request, session);
  await reading.read();
  const { parts } = reading;
  if (session.hasEnded || context.signal.aborted) return giveBack(fetch, parts);
  let bytes = 0;
  for (const { outcome } of parts) {
    if (isRefused(outcome) || outcome.lease === undefined) continue;
    context.hold(outcome.lease);
    bytes += PARTITION_BYTES + outcome.lease.bytes.length;
  }
  if (services.quotas?.isOn === true) services.quotas.sent(context, bytes);
  return parts;
}

/** The end of the session or connection may have overtaken the acquisition and its locks. */
function giveBack(fetch: IncomingShareFetch, parts: readonly SharePart[]): readonly SharePart[] {
  const calls = parts.flatMap(({ call, outcome }) => {
    if (call === undefined || isRefused(outcome)) return [];
    outcome.lease?.release();
    return [{ topicId: call.topicId, partition: call.partition, unsent: outcome.acquired }];
  });
  fetch.services.shareSessions.forget(fetch.member, calls);
  return [];
}

interface Responding {
  readonly fetch: IncomingShareFetch;
  readonly session: ShareSession;
  readonly hints: LeaderHints;
}

/** Lists the partitions that have records, an error or acknowledgements, or are new. */
function topicsOf(
  { session, hints }: Responding,
  parts: readonly SharePart[],
  acknowledged: readonly ListedPartition[],
): ShareFetchResponse["responses"] {
  const topics = new TopicResponses<PartitionResponse>();
  const unreported = new Map<string, ListedPartition>();
  for (const one of acknowledged) unreported.set(idKeyOf(one), one);
  for (const part of parts) {
    const { entry } = part;
    const outcome = unlessRevoked(part.outcome);
    const hasRecords = !isRefused(outcome) && outcome.lease !== undefined;
    const wasRead = isRefused(outcome) || outcome.status === "read" || outcome.status === "deleted";
    if (!(hasRecords || isRefused(outcome) || (entry.mustReport && wasRead))) continue;
    const key = idKeyOf(entry);
    entry.mustReport = isRefused(outcome);
    entry.wasServed ||= hasRecords;
    if (hasRecords && parts.length > 1 && session.partitions.delete(key)) {
      session.partitions.set(key, entry);
    }
    const error = unreported.get(key)?.error;
    unreported.delete(key);
    topics.add(entry.topicId, partitionOf(entry, { outcome, error }, hints));
  }
  for (const one of unreported.values()) {
    topics.add(one.topicId, partitionOf(one, { outcome: NOT_FETCHED, error: one.error }, hints));
  }
  return topics.all;
}

interface PartitionResult {
  readonly outcome: CallOutcome<Acquisition>;
  /** The error of the acknowledgements. */
  readonly error: Refused | undefined;
}

function partitionOf(
  ref: PartitionRef,
  { outcome, error }: PartitionResult,
  hints: LeaderHints,
): PartitionResponse {
  const refused = isRefused(outcome) ? outcome : undefined;
  const { lease, acquired } = isRefused(outcome) ? NOT_FETCHED : outcome;
  return {
    partitionIndex: ref.partition,
    errorCode: refused === undefined ? NO_ERROR : codeOf(refused),
    errorMessage: refused?.detail ?? null,
    acknowledgeErrorCode: error === undefined ? NO_ERROR : codeOf(error),
    acknowledgeErrorMessage: error?.detail ?? null,
    currentLeader: hints.leaderFor(ref, refused),
    records: lease?.bytes ?? NO_RECORDS,
    acquiredRecords: acquired.map(({ firstOffset, lastOffset, deliveryCount }) => ({
      firstOffset: int64Of(firstOffset),
      lastOffset: int64Of(lastOffset),
      deliveryCount,
    })),
  };
}
