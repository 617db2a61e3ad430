// A share consumer that follows the protocol gets only errors that a fault explains, a result for
// each acknowledgement, and no more records than it has asked for.

import type { Uuid } from "@odradek/base";
import { type ErrorName, errors } from "@odradek/protocol/errors";
import { offsetsOf } from "../../queues/records.ts";
import type { ShareRequest, ShareResponse } from "../../queues/messages.ts";

const RECORD_LIMIT_MODE = 1;

function codesOf(...names: readonly ErrorName[]): ReadonlySet<number> {
  return new Set(names.map((name) => errors[name].code));
}

const SESSION_CODES = codesOf("NONE", "SHARE_SESSION_NOT_FOUND", "INVALID_SHARE_SESSION_EPOCH");
const FETCH_CODES = codesOf(
  "NONE",
  "NOT_LEADER_OR_FOLLOWER",
  "FENCED_LEADER_EPOCH",
  "UNKNOWN_TOPIC_OR_PARTITION",
  "UNKNOWN_TOPIC_ID",
  "COORDINATOR_NOT_AVAILABLE",
);
/** After a reload, an offset may be beyond those that the leader has delivered. */
const ACKNOWLEDGE_CODES = FETCH_CODES.union(codesOf("INVALID_RECORD_STATE", "INVALID_REQUEST"));

export interface ResponseContext {
  /** Errors of other topics are not checked. */
  readonly topicId: Uuid | undefined;
  /** Whether the broker is shutting down. */
  readonly isStopping: boolean;
  /** Whether the broker still calls a former share coordinator. */
  readonly hasDeposedCoordinator: boolean;
  /** The partitions that had been assigned to any member of the group before the request. */
  readonly everAssigned: ReadonlySet<number>;
}

/** Describes the first problem of a response, if any. */
export function checkResponse(
  request: ShareRequest,
  response: ShareResponse,
  { topicId, isStopping, hasDeposedCoordinator, everAssigned }: ResponseContext,
): string | undefined {
  const { errorCode, errorMessage, responses } = response;
  // A call to a reactor that has already stopped fails the request with this retriable error.
  if (isStopping && errorCode === errors.KAFKA_STORAGE_ERROR.code) return undefined;
  if (!SESSION_CODES.has(errorCode)) return `error ${errorCode} (${errorMessage})`;
  if (errorCode !== 0) return undefined;
  const results = responses.flatMap((one) => (one.topicId === topicId ? [...one.partitions] : []));
  let acquired = 0;
  for (const result of results) {
    const isFetched = "acquiredRecords" in result;
    // `kafka.queue()` also fetches unassigned partitions, and a new one may have no state yet.
    const isEarly = isFetched && !everAssigned.has(result.partitionIndex);
    // As in Kafka, a former coordinator does not know what its successor has initialized.
    const mayLackState = isEarly || hasDeposedCoordinator;
    const isExcused = mayLackState && result.errorMessage?.includes("is not initialized");
    if (!isExcused && !(isFetched ? FETCH_CODES : ACKNOWLEDGE_CODES).has(result.errorCode)) {
      return `partition error ${result.errorCode} (${result.errorMessage})`;
    }
    if (!isFetched) continue;
    if (!ACKNOWLEDGE_CODES.has(result.acknowledgeErrorCode)) {
      return `acknowledge error ${result.acknowledgeErrorCode} (${result.acknowledgeErrorMessage})`;
    }
    const offsets = result.acquiredRecords.flatMap(offsetsOf);
    if (offsets.some((offset, i) => offset <= (offsets[i - 1] ?? -1))) return `offsets ${offsets}`;
    acquired += offsets.length;
  }
  const isLimited = "maxRecords" in request && request.shareAcquireMode === RECORD_LIMIT_MODE;
  if (isLimited && acquired > request.maxRecords) {
    return `${acquired} records for a limit of ${request.maxRecords}`;
  }
  const listed = request.topics.flatMap((one) => (one.topicId === topicId ? one.partitions : []));
  const unanswered = listed.find(
    ({ partitionIndex, acknowledgementBatches }) =>
      acknowledgementBatches.length > 0 &&
      !results.some((result) => result.partitionIndex === partitionIndex),
  );
  return unanswered && `no result for the acknowledgements of ${unanswered.partitionIndex}`;
}
