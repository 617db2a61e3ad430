// Fetch sessions of one reactor, for tests.

import { seededRandom } from "@odradek/base";
import { SimulatedClock } from "@odradek/base/testing/simulated_clock";
import { NodeBounds } from "@odradek/network";
import type { FetchAnswer } from "../partitions/service.ts";
import { SessionCache, type SessionCacheOptions } from "../sessions/session_cache.ts";

/** A cache with ten slots. Without `others` no other reactor has a session. */
export function sessionCache(options: Partial<SessionCacheOptions> = {}): SessionCache {
  return new SessionCache({
    clock: new SimulatedClock(),
    random: seededRandom(1),
    slots: 10,
    bounds: { met: () => undefined, node: NodeBounds.of() },
    others: { surrender: () => undefined, giveSlot: () => false },
    reactor: 0,
    reactors: 1,
    ...options,
  });
}

/** The result of a read that has found no records. */
export function emptyRead(more: Partial<FetchAnswer> = {}): FetchAnswer {
  const offsets = { highWatermark: 5, lastStableOffset: 5, logStartOffset: 0 };
  const records = { lease: undefined, sizeBytes: 0, aborted: undefined };
  return { ...offsets, ...records, diverging: undefined, ...more };
}
