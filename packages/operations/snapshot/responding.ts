// Treats a node that is slow or unavailable as absent.

import { withTimeout } from "@odradek/base/async/deadline";
import type { Cluster } from "@odradek/client";
import { mayRetry } from "@odradek/client/refused";
import { RESPONSE_TIMEOUT_MS } from "./reachability.ts";

/** Resolves with undefined if the call is slow or fails with a retriable error. */
export async function ifResponding<T>(
  { clock }: Cluster,
  call: Promise<T>,
  timeoutMs = RESPONSE_TIMEOUT_MS,
): Promise<T | undefined> {
  return await withTimeout(call, { clock, timeoutMs }).catch(unlessRetriable);
}

function unlessRetriable(error: unknown): undefined {
  if (!mayRetry(error)) throw error;
  return undefined;
}
