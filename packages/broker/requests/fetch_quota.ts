// What `consumer_byte_rate` means for a fetch. A client over its quota gets an empty answer at once
// and waits. What was read for it does not count, and its session stays as it was, so that the next
// fetch reads the same.

import type { FetchResponse } from "@odradek/protocol/messages/fetch";
import { errors } from "@odradek/protocol/errors";
import { isRefused } from "../calls/refused.ts";
import type { FetchPart } from "./fetch_reading.ts";
import type { IncomingFetch } from "./fetch_request.ts";

/** Fields of an answer that come once, and of each partition, without names and records. */
const [ANSWER_BYTES, PARTITION_BYTES] = [20, 50];

/** The answer that a client gets instead of what was read; undefined: it has a right to that. */
export function withheld(
  { services: { quotas }, limits, context }: IncomingFetch,
  parts: readonly FetchPart[],
  sessionId: number,
): FetchResponse | undefined {
  // Followers have no quota: see `replica/throttle.ts`.
  if (quotas?.isOn !== true || limits.replicaId >= 0) return undefined;
  // A read stops at this limit, except for its first batch.
  const bytesMax = quotas.fetchBytesMax(context);
  const isOversized = parts.some(
    ({ outcome }) => !isRefused(outcome) && outcome.sizeBytes > bytesMax,
  );
  const throttleTimeMs = quotas.fetched(context, bytesOf(parts), isOversized);
  if (throttleTimeMs === 0) return undefined;
  for (const { outcome } of parts) if (!isRefused(outcome)) outcome.lease?.release();
  return { throttleTimeMs, errorCode: errors.NONE.code, sessionId, responses: [] };
}

/** About as many as the answer will have. */
function bytesOf(parts: readonly FetchPart[]): number {
  let bytes = ANSWER_BYTES;
  for (const { asked, outcome } of parts) {
    const sizeBytes = isRefused(outcome) ? 0 : outcome.sizeBytes;
    if (sizeBytes > 0) bytes += PARTITION_BYTES + asked.topic.length + sizeBytes;
  }
  return bytes;
}
