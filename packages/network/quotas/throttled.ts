// Carries out a request of a client that may have a quota. The answer says how long the client has
// to wait, and leaves at once; then the connection is not read for that time (KIP-219).

import { type Eventual, isLater } from "@odradek/base/async/pending";
import { AddPartitionsToTxn } from "@odradek/protocol/messages/add_partitions_to_txn";
import { Produce } from "@odradek/protocol/messages/produce";
import { WriteTxnMarkers } from "@odradek/protocol/messages/write_txn_markers";
import { FETCH_OF_FOLLOWER } from "../counters/request_counters.ts";
import type { ClientQuotas, QuotaContext } from "./client_quotas.ts";

/** What dispatch knows of a request. */
interface Request {
  readonly opened: {
    readonly endpoint: { readonly api: object };
    readonly version: number;
    readonly body: { readonly bytes: Uint8Array };
    /** Set when the request has been decoded. */
    readonly row: number;
  };
  readonly context: QuotaContext & { readonly slicedMs?: number };
}

interface Outcome {
  readonly answer: unknown;
  readonly throttleMs?: number;
}

/** From here on only brokers send AddPartitionsToTxn (KIP-890). */
const OF_BROKERS_SINCE = 4;

/** Calls `carryOut`, and throttles the client if it has used more than a quota allows. */
export function throttled<Done extends Outcome>(
  quotas: ClientQuotas,
  request: Request,
  carryOut: () => Eventual<Done>,
): Eventual<Done> {
  // Whose quota it is shows when the client has logged in.
  if (request.context.connection.login?.isOver === false) return carryOut();
  const { endpoint, body } = request.opened;
  // The buffer may be freed before the response, and its views then have the length 0.
  const producedBytes = endpoint.api === Produce ? body.bytes.length : undefined;
  const beganMs = quotas.timeMs;
  const outcome = carryOut();
  const workedMs = quotas.timeMs - beganMs;
  if (!isLater(outcome)) {
    return withThrottle(quotas, request, { outcome, workedMs, producedBytes });
  }
  return outcome.then((settled) => {
    const totalMs = workedMs + (request.context.slicedMs ?? 0);
    return withThrottle(quotas, request, { outcome: settled, workedMs: totalMs, producedBytes });
  });
}

interface Usage<Done extends Outcome> {
  readonly outcome: Done;
  readonly workedMs: number;
  /** Undefined for other APIs than Produce. */
  readonly producedBytes: number | undefined;
}

function withThrottle<Done extends Outcome>(
  quotas: ClientQuotas,
  { opened, context }: Request,
  { outcome, workedMs, producedBytes }: Usage<Done>,
): Done {
  if (isOfNode(opened)) {
    quotas.workedExempt(workedMs);
    return outcome;
  }
  const answer = outcome.answer as { readonly throttleTimeMs?: number } | undefined;
  const producedMs = producedBytes === undefined ? 0 : quotas.produced(context, producedBytes);
  // A request without an answer cannot tell its client about time.
  if (answer === undefined) quotas.workedExempt(workedMs);
  const workMs = answer === undefined ? 0 : quotas.worked(context, workedMs);
  // The answer has a time of its own if the controller throttles, or a fetch was over its quota.
  const throttleMs = Math.max(producedMs, workMs, answer?.throttleTimeMs ?? 0);
  if (throttleMs === 0) return outcome;
  if (answer === undefined) return { ...outcome, throttleMs };
  return { ...outcome, answer: { ...answer, throttleTimeMs: throttleMs }, throttleMs };
}

/** Whether only other nodes send such a request: they must never wait. */
function isOfNode({ row, endpoint: { api }, version }: Request["opened"]): boolean {
  return (
    row === FETCH_OF_FOLLOWER ||
    api === WriteTxnMarkers ||
    (api === AddPartitionsToTxn && version >= OF_BROKERS_SINCE)
  );
}
