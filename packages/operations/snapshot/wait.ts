// Waits for a state of the cluster.

import { NO_ACTIVE_CONTROLLER } from "../health/can_stop.ts";
import { type OperationContext, type PollOptions, waitUntil } from "../operation.ts";
import { readSnapshot } from "./read.ts";
import type { ClusterSnapshot } from "./snapshot.ts";

/** Long enough for an election, and for a change to reach all brokers. */
export const SETTLE_TIMEOUT_MS = 60_000;

export interface SnapshotWaitOptions extends Omit<PollOptions, "timeoutMessage"> {
  /** Default: false. */
  readonly withSizes?: boolean;
}

/**
 * Returns the first snapshot that has an active controller and for which `pending` returns
 * undefined. A string from `pending` states what is missing, and becomes the error of a timeout.
 */
export function waitForSnapshot(
  context: OperationContext,
  pending: (snapshot: ClusterSnapshot) => Promise<string | undefined> | string | undefined,
  { withSizes = false, timeoutMs = SETTLE_TIMEOUT_MS, ...options }: SnapshotWaitOptions = {},
): Promise<ClusterSnapshot> {
  let missing: string | undefined = "The cluster does not respond";
  const check = async (): Promise<ClusterSnapshot | undefined> => {
    const snapshot = await readSnapshot(context.cluster, { withSizes });
    missing = snapshot.quorum === null ? NO_ACTIVE_CONTROLLER : await pending(snapshot);
    return missing === undefined ? snapshot : undefined;
  };
  const timeoutMessage = (): string => `Timed out after ${timeoutMs / 1000} s. ${missing}`;
  return waitUntil(context, check, { ...options, timeoutMs, timeoutMessage });
}
