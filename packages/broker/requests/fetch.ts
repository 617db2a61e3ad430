// Fetch: what the request, or its session, names is read (`fetch_reading.ts`), and answered with
// views of the logs. Rules: protocol §7.

import { idKeyOf, keyOf, safeInteger } from "@odradek/base";
import { type Endpoint, endpoint, type RequestContext } from "@odradek/network";
import { errors } from "@odradek/protocol/errors";
import { Fetch, type FetchRequest, type FetchResponse } from "@odradek/protocol/messages/fetch";
import type { Refusal } from "@odradek/protocol/refusal";
import { codeOf, isRefused } from "../partitions/refused.ts";
import type { MaybePromise } from "../partitions/service.ts";
import { NO_SESSION, type SessionPartition } from "../sessions/fetch_sessions.ts";
import { countFetch, movesFor } from "./belonging.ts";
import { fetchAnswer, toldOf } from "./fetch_answer.ts";
import { withheld } from "./fetch_quota.ts";
import {
  FETCH_BY_ID_SINCE,
  type FetchPart,
  type FetchQuestion,
  FetchReading,
  type FetchServices,
  READ_COMMITTED,
  replicaOf,
} from "./fetch_reading.ts";

export function fetchEndpoint(services: FetchServices): Endpoint {
  return endpoint(Fetch, {
    // There are no byte fields that could be a view of the buffer.
    readsInPlace: true,
    isOfFollower: (request, version) => replicaOf(request, { version }) >= 0,
    handle: (request, context) => handleFetch({ services, request, context }),
    refuse: (request, refusal) => refuseFetch(request, refusal),
  });
}

/** What was asked for without a session, and is there, is answered without a promise. */
function handleFetch(question: FetchQuestion): MaybePromise<FetchResponse> {
  const { request } = question;
  const asked = partitionsOf(question);
  const { sessionId, sessionEpoch } = request;
  const asksForNone = sessionId === NO_SESSION.sessionId &&
    sessionEpoch === NO_SESSION.sessionEpoch;
  if (!asksForNone) return fetchInSession(question, asked);
  const done = (parts: readonly FetchPart[]): FetchResponse => {
    countFetch(question.services, question.context, parts);
    const nothing = withheld(question, parts, 0);
    if (nothing !== undefined) return nothing;
    return answerOf(question, { sessionId: 0, parts });
  };
  const parts = new FetchReading(question).read(asked);
  return parts instanceof Promise ? parts.then(done) : done(parts);
}

/** A session that the client ends may be another reactor's: it is told even where none is asked. */
async function fetchInSession(
  question: FetchQuestion,
  partitions: readonly SessionPartition[],
): Promise<FetchResponse> {
  const { services: { sessions }, request, context } = question;
  const { sessionId, sessionEpoch } = request;
  const usesIds = context.version >= FETCH_BY_ID_SINCE;
  const forgotten = request.forgottenTopicsData.flatMap(({ topic, topicId, partitions: indexes }) =>
    indexes.map((partition) => ({ topic, topicId, partition }))
  );
  const reading = new FetchReading(question);
  const { reader } = reading;
  const names = { partitions, forgotten, reader, owner: sessionOwner(context) };
  const opened = await sessions.open({ sessionId, sessionEpoch, usesIds, ...names });
  if (isRefused(opened)) return { errorCode: codeOf(opened), sessionId: 0, responses: [] };
  const session = reader === undefined ? undefined : sessions.find?.(opened.sessionId);
  const parts = await reading.read(opened.partitions, session);
  const nothing = withheld(question, parts, opened.sessionId);
  if (nothing !== undefined) return nothing;
  const hasNone = opened.session === "none" ||
    (opened.session === "new" && !deservesSession(question, parts));
  if (hasNone) return answerOf(question, { sessionId: 0, parts });
  const read = { ...opened, partitions: parts.map(({ asked }) => asked) };
  const told = await sessions.answer(read, parts.map(toldOf), usesIds);
  if (session !== undefined) reading.rest(parts, session);
  return answerOf(question, { ...told, parts });
}

/** Everything about a client that ACLs depend on. It may use its session on any connection. */
function sessionOwner({ connection: { clientAddress, principal } }: RequestContext): string {
  return `${clientAddress} ${principal.type}:${principal.name}`;
}

function deservesSession(
  { services, request, context }: FetchQuestion,
  parts: readonly FetchPart[],
): boolean {
  // A follower's session evicts those of consumers, so claiming a replica id is not enough.
  if (replicaOf(request, context) >= 0 && parts.some(isDenied)) return false;
  // A session stays with the reactor that created it, so the connection has to stay too.
  return !movesFor(services, context, parts);
}

function isDenied({ outcome }: FetchPart): boolean {
  return isRefused(outcome) && outcome.refused === "TOPIC_AUTHORIZATION_FAILED";
}

/** `included`: which parts the client hears of; all if it says nothing. */
function answerOf(
  { services, request, context }: FetchQuestion,
  { sessionId, included, parts }: {
    readonly sessionId: number;
    readonly included?: readonly boolean[];
    readonly parts: readonly FetchPart[];
  },
): FetchResponse {
  for (const { outcome } of parts) {
    if (!isRefused(outcome) && outcome.lease !== undefined) context.hold(outcome.lease);
  }
  const told = included === undefined ? parts : parts.filter((_, i) => included[i] ?? true);
  return fetchAnswer(told, {
    sessionId,
    isReadCommitted: request.isolationLevel === READ_COMMITTED,
    isFollower: replicaOf(request, context) >= 0,
    image: services.image(),
    context,
  });
}

/** Each once, where it stood first, as it was asked for last. */
function partitionsOf({ services, request, context }: FetchQuestion): SessionPartition[] {
  const usesIds = context.version >= FETCH_BY_ID_SINCE;
  const isFollower = replicaOf(request, context) >= 0;
  const all: SessionPartition[] = [];
  for (const { topic: name, topicId, partitions } of request.topics) {
    const topic = usesIds ? services.image().topics.get(topicId)?.name ?? "" : name;
    for (const one of partitions) {
      const asked = {
        topic,
        topicId,
        partition: one.partition,
        leaderEpoch: one.currentLeaderEpoch,
        fetchOffset: safeInteger(one.fetchOffset),
        lastFetchedEpoch: one.lastFetchedEpoch,
        bytesMax: one.partitionMaxBytes,
      };
      all.push(isFollower ? { ...asked, ...ofFollower(one) } : asked);
    }
  }
  if (all.length === 1) return all;
  const partitions = new Map<string, SessionPartition>();
  for (const one of all) {
    partitions.set(usesIds ? idKeyOf(one) : keyOf(one), one);
  }
  return [...partitions.values()];
}

type AskedPartition = FetchRequest["topics"][number]["partitions"][number];

function ofFollower({ highWatermark, logStartOffset }: AskedPartition) {
  return {
    highWatermark: watermarkOf(highWatermark),
    logStartOffset: safeInteger(logStartOffset),
  };
}

/** A follower that knows none has none; the largest number: it does not take part (KIP-1166). */
function watermarkOf(told: bigint): number | undefined {
  return told > Number.MAX_SAFE_INTEGER ? undefined : Math.max(Number(told), 0);
}

/** Before version 7 there is no place for it but at each partition. */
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
