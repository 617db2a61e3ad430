// Applies the size limit of a Fetch request to results that were read independently.

import { type CallOutcome, isRefused } from "../../calls/refused.ts";
import type { FetchAnswer, FetchCall, FetchLimits, Outcomes } from "../service.ts";

/**
 * Applies the limit of a fetch to the answers of several reactors, in the order of the request.
 * Each reactor has used the whole limit, and has returned its first batch whatever its size. Only
 * the first batch of all may exceed the limit. What does not fit is released.
 */
export function trimmed(
  answers: Outcomes<FetchAnswer>,
  [calls, { bytesMax }]: readonly [readonly FetchCall[], FetchLimits],
): CallOutcome<FetchAnswer>[] {
  let left = bytesMax;
  let hasFirst = false;
  return answers.map((answer, i): CallOutcome<FetchAnswer> => {
    if (isRefused(answer) || answer.lease === undefined) return answer;
    if (hasFirst && answer.sizeBytes > Math.min(left, calls[i]?.bytesMax ?? 0)) {
      answer.lease.release();
      return { ...answer, lease: undefined, sizeBytes: 0 };
    }
    hasFirst = true;
    left -= answer.sizeBytes;
    return answer;
  });
}
