// Liveness during faults. If two of the three nodes are healthy and both are in the ISR of a
// partition, that partition accepts a write with acks=all within `AVAILABLE_WITHIN_MS`, whatever is
// wrong with the third node. Two healthy nodes are also a working quorum.

import type { World } from "../world/world.ts";

const NAME = "liveness";

/**
 * The slowest legitimate recovery is the removal of a silent follower from the ISR: 1.5 times the
 * largest simulated `replica.lag.time.max.ms` of 15 s, plus an election and the client's retry.
 */
export const AVAILABLE_WITHIN_MS = 30_000;

/** A partition that must accept a write, for as long as both nodes stay healthy. */
export interface Obligation {
  /** `topic-partition` */
  readonly name: string;
  readonly nodes: readonly string[];
  /** Monotonic. */
  readonly sinceMs: number;
}

/** Called after each failed write. `failure` describes it. */
export function checkAvailable(world: World, obligation: Obligation, failure: string): void {
  const { name, nodes, sinceMs } = obligation;
  const waitedMs = Math.round(world.clock.monotonic() - sinceMs);
  world.expect(
    waitedMs <= AVAILABLE_WITHIN_MS,
    NAME,
    () =>
      `Unavailable: ${name} has accepted no write for ${waitedMs} ms, although ` +
      `${nodes.join(" and ")} were in its ISR and have been healthy since: ${failure}`,
  );
}
