// A node whose quorum has no leader can only wait. Its log says for whom it waits, and why they do
// not answer. An election takes less than a second: it is no wait.

import { type Clock, NO_NODE, type NodeId, sleep } from "@odradek/base";
import type { Logger } from "@odradek/network";

export interface LeaderWaitOptions {
  /** `NO_NODE` while there is no leader. */
  readonly leaderId: () => NodeId;
  /** The voters except this node, as far as it knows them. */
  readonly others: () => readonly NodeId[];
  /** Why a node did not answer the last request; undefined if it did. */
  readonly failureOf: (id: NodeId) => string | undefined;
  readonly clock: Clock;
  readonly logger: Pick<Logger, "info" | "warn">;
  readonly signal: AbortSignal;
}

const LOOK_MS = 2000;
/** Between two lines of one wait. */
const AGAIN_MS = 30_000;

/** Resolves when the signal aborts. */
export async function tellLeaderWaits(options: LeaderWaitOptions): Promise<void> {
  const { leaderId, clock, logger, signal } = options;
  let sinceMs: number | undefined;
  let toldMs: number | undefined;
  while (!signal.aborted) {
    const nowMs = clock.monotonic();
    if (leaderId() !== NO_NODE) {
      if (sinceMs !== undefined && toldMs !== undefined) {
        const seconds = Math.round((nowMs - sinceMs) / 1000);
        logger.info(`Controller ${leaderId()} is the quorum leader; this node waited ${seconds} s`);
      }
      sinceMs = toldMs = undefined;
    } else if (sinceMs === undefined) sinceMs = nowMs;
    else if (toldMs === undefined || nowMs - toldMs >= AGAIN_MS) {
      toldMs = nowMs;
      logger.warn(`Waiting for the controller quorum to elect a leader. ${whyNot(options)}`);
    }
    // Rejects only when it is to stop.
    await sleep(clock, LOOK_MS, signal).catch(() => undefined);
  }
}

function whyNot({ others, failureOf }: LeaderWaitOptions): string {
  const voters = others();
  if (voters.length === 0) {
    const failure = failureOf(NO_NODE);
    return failure === undefined
      ? "The voters are not known yet"
      : `Cannot get the voters from any of controller.quorum.bootstrap.servers: ${failure}`;
  }
  const silent = voters.flatMap((id) => {
    const failure = failureOf(id);
    return failure === undefined ? [] : [`${id} (${failure})`];
  });
  return silent.length === 0
    ? "All voters respond: an election is in progress"
    : `Voters that do not respond: ${silent.join(", ")}`;
}
