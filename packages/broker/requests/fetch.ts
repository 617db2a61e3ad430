// Fetch: opens the request's session, reads its partitions (`fetch_reading.ts`), and builds the
// response (`fetch_answer.ts`).

import { andThen, type Eventual } from "@odradek/base/async/pending";
import { type Endpoint, endpoint } from "@odradek/network";
import { errors } from "@odradek/protocol/errors";
import { Fetch, type FetchRequest, type FetchResponse } from "@odradek/protocol/messages/fetch";
import type { Refusal } from "@odradek/protocol/refusal";
import { codeOf, isRefused, type Refused, unlessRevoked } from "../calls/refused.ts";
import type { Session, SessionEntry } from "../sessions/session.ts";
import {
  NEW_SESSION_EPOCH,
  NO_SESSION_EPOCH,
  type SessionRequest,
} from "../sessions/session_request.ts";
import { countFetch, countOwner, countSessionFetch, movesFor } from "./belonging.ts";
import { fetchAnswer } from "./fetch_answer.ts";
import { withheld } from "./fetch_quota.ts";
import { type FetchPart, FetchReading } from "./fetch_reading.ts";
import {
  type FetchServices,
  type IncomingFetch,
  incomingFetch,
  replicaOf,
  sessionRequestOf,
} from "./fetch_request.ts";
import { forDataPath } from "./services.ts";

const NO_SESSION = 0;
/** Unknown or unauthorized partitions in a session, which could otherwise grow without limit. */
const UNRESOLVED_MAX = 1000;

export function fetchEndpoint(all: FetchServices): Endpoint {
  const services = forDataPath(all);
  return endpoint(Fetch, {
    // There are no byte fields that could be a view of the buffer.
    readsInPlace: true,
    isOfFollower: (request, version) => replicaOf(request, version) >= 0,
    handle: (request, context) => handleFetch(incomingFetch(services, request, context)),
    refuse: (request, refusal) => refuseFetch(request, refusal),
  });
}

/** A fetch with the session that it names or wants, if any. */
interface SessionFetch {
  readonly fetch: IncomingFetch;
  readonly request: SessionRequest | undefined;
}

function handleFetch(fetch: IncomingFetch): Eventual<FetchResponse> {
  const { sessionId, sessionEpoch } = fetch.request;
  if (sessionId === NO_SESSION && sessionEpoch === NO_SESSION_EPOCH) {
    return read(undefined, { fetch, request: undefined });
  }
  const request = sessionRequestOf(fetch);
  return andThen(fetch.services.sessions.open(request), read, { fetch, request });
}

/** An incremental fetch reads only the partitions of its session that have changed. */
function read(
  session: Session | Refused | undefined,
  state: SessionFetch,
): Eventual<FetchResponse> {
  const { fetch } = state;
  if (session === undefined) return andThen(new FetchReading(fetch).read(), fullResponse, state);
  if (isRefused(session)) {
    return { errorCode: codeOf(session), sessionId: NO_SESSION, responses: [] };
  }
  // The session has ended, because the request has removed its last partition.
  if (session.size === 0) return fetchAnswer(fetch, [], NO_SESSION);
  const reading = new FetchReading(fetch, session);
  return andThen(reading.read(), incrementalResponse, { fetch, session, reading });
}

/** Responds for all partitions of the request, and creates a session of them if it wants one. */
function fullResponse(
  parts: readonly FetchPart[],
  { fetch, request }: SessionFetch,
): Eventual<FetchResponse> {
  const { services, context, limits } = fetch;
  const wantsSession = request?.sessionEpoch === NEW_SESSION_EPOCH;
  if (wantsSession) movesFor(services, context, parts);
  else countFetch(services, context, parts);
  const throttled = withheld(fetch, parts, NO_SESSION);
  if (throttled !== undefined) return throttled;
  // A follower's session evicts those of consumers, so claiming a replica id is not enough.
  const isImpostor = limits.replicaId >= 0 && parts.some(isDenied);
  if (!wantsSession || isImpostor || hasManyUnresolved(parts)) {
    return fetchAnswer(fetch, parts, NO_SESSION);
  }
  const outcomes = parts.map(({ outcome }) => outcome);
  const respond = (sessionId: number): FetchResponse => {
    // A log may have been truncated while a full cache waited for another reactor's slot.
    for (const part of parts) part.outcome = unlessRevoked(part.outcome);
    return fetchAnswer(fetch, parts, sessionId);
  };
  return andThen(services.sessions.create(request, outcomes), respond, undefined);
}

interface IncrementalFetch {
  readonly fetch: IncomingFetch;
  readonly session: Session;
  readonly reading: FetchReading;
}

/** Responds for the partitions that have news. */
function incrementalResponse(parts: readonly FetchPart[], state: IncrementalFetch): FetchResponse {
  const { fetch, session } = state;
  const { services, context } = fetch;
  if (session.isFollower) countSessionFetch(services, context, { parts, size: session.size });
  else countOwner(services, context, parts);
  const throttled = withheld(fetch, parts, session.id);
  const response = throttled ?? fetchAnswer(fetch, newsOf(parts, state), session.id);
  // The client's next fetch gets FETCH_SESSION_ID_NOT_FOUND, and it continues with full fetches.
  if (hasManyUnresolved(parts)) services.sessions.evict(session);
  return response;
}

function newsOf(parts: readonly FetchPart[], { session, reading }: IncrementalFetch): FetchPart[] {
  const news: FetchPart[] = [];
  for (const part of parts) {
    if (session.report(part.entry as SessionEntry, part.outcome)) news.push(part);
    reading.rest(part);
  }
  return news;
}

function hasManyUnresolved(parts: readonly FetchPart[]): boolean {
  if (parts.length <= UNRESOLVED_MAX) return false;
  return parts.filter(({ call }) => call === undefined).length > UNRESOLVED_MAX;
}

function isDenied({ outcome }: FetchPart): boolean {
  return isRefused(outcome) && outcome.refused === "TOPIC_AUTHORIZATION_FAILED";
}

/** Versions before 7 have no top-level error code, so each partition gets it too. */
function refuseFetch({ topics }: FetchRequest, { code }: Refusal): FetchResponse {
  return {
    errorCode: code,
    sessionId: 0,
    responses: topics.map(({ topic, topicId, partitions }) => ({
      topic,
      topicId,
      partitions: partitions.map(({ partition }) => ({
        partitionIndex: partition,
        errorCode: code === errors.NONE.code ? errors.UNKNOWN_SERVER_ERROR.code : code,
        highWatermark: -1n,
        abortedTransactions: null,
        records: [],
      })),
    })),
  };
}
