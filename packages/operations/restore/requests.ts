// Sends the requests of a restore. All are idempotent, so they are retried after any timeout.

import { unlessAborted } from "@odradek/base";
import type { Target } from "@odradek/client/cluster/connections";
import { throwIfRefused } from "@odradek/client/refused";
import type * as copies from "@odradek/protocol/messages/odradek/copies";
import type { RequestDraft, Response } from "@odradek/protocol/schema/mod";
import type { OperationContext } from "../operation.ts";

type CopyApi = (typeof copies)[keyof typeof copies];

/** A restore fails after this time without progress. */
const STALL_MS_MAX = 120_000;

export function persist<T>(
  { cluster, signal }: OperationContext,
  attempt: () => Promise<T>,
): Promise<T> {
  const options = { timeoutMs: STALL_MS_MAX, signal };
  return cluster.persist(() => unlessAborted(attempt(), signal), options);
}

/** Makes one attempt. Throws BrokerRefused, or Fault "network". */
export async function send<A extends CopyApi>(
  { cluster, target = "any" }: OperationContext & { readonly target?: Target },
  api: A,
  request: RequestDraft<A>,
): Promise<Response<A>> {
  const link = await cluster.link(target);
  const response = await link.ask(api, request, { isUnlisted: true });
  const { errorCode, errorMessage } = response as Response<typeof copies.CompleteCopy>;
  throwIfRefused(errorCode, errorMessage);
  return response;
}
