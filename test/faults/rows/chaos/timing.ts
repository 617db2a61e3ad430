// Measures how long producers waited around a fault, and judges that against the fault's limits.

import { quantile } from "../../../harness/statistics.ts";
import type { Timeline } from "../../timeline.ts";

/** Wall times in ms. */
export interface Moments {
  readonly began: number;
  readonly steady: number;
  readonly fault: number;
  readonly heal: number;
  readonly healed: number;
  readonly inSync: number;
  readonly end: number;
}

export interface Timing {
  /** The longest time in which a partition acknowledged nothing. */
  readonly unavailableMs: number;
  /** The longest wait of one record. It reveals a stuck producer beside one that works. */
  readonly longestWaitMs: number;
  /** A record belongs to the stage in which it was sent. */
  readonly p99Ms: { readonly before: number; readonly during: number; readonly after: number };
  readonly missedTargets: readonly string[];
}

export interface Limits {
  /** The longest time for which a partition may acknowledge nothing. */
  readonly unavailableMsMax: number;
  /** "heal": no node can serve during the fault. Default: from the fault's start. */
  readonly countedFrom?: "heal";
}

const ACKNOWLEDGED_MIN = 100;
/** How much longer than the first producer the last one may need: a retry backoff and a backlog. */
const STRAGGLER_MS_MAX = 2000;
const RECOVERED_P99_MS_MAX = 1000;

export function timingOf(timeline: Timeline, limits: Limits, at: Moments): Timing {
  const sent = (from: number, until: number) => timeline.sentIn({ from, until });
  const p99 = (from: number, until: number): number => {
    const waits = sent(from, until).map(({ waitMs }) => waitMs);
    return quantile(waits, 0.99);
  };
  const servedFrom = limits.countedFrom === "heal" ? at.heal : at.fault;
  const unavailableMs = timeline.unavailableMs({ from: servedFrom, until: at.end }, at.fault);
  const longestWaitMs = sent(at.began, at.end).reduce(
    (longest, one) => Math.max(longest, Math.min(one.waitMs, one.at - servedFrom)),
    0,
  );
  // Records queue behind those of the fault, so the recovery ends with the last of those.
  const recovered = Math.max(at.inSync, sent(at.began, at.healed).at(-1)?.at ?? 0);
  const p99Ms = {
    before: p99(at.steady, at.fault),
    during: p99(at.fault, recovered),
    after: p99(recovered, at.end),
  };
  const acknowledged = timeline.countIn({ from: at.fault, until: at.healed });
  const missedTargets = [
    exceeds("a partition acknowledged nothing for", unavailableMs, limits.unavailableMsMax),
    exceeds("a record waited for", longestWaitMs, limits.unavailableMsMax + STRAGGLER_MS_MAX),
    exceeds("p99 after the recovery is", p99Ms.after, RECOVERED_P99_MS_MAX),
    sent(recovered, at.end).length === 0 && "the producers had not recovered when the run ended",
    limits.countedFrom === undefined &&
      acknowledged < ACKNOWLEDGED_MIN &&
      `${acknowledged} records were acknowledged during the fault; expected ${ACKNOWLEDGED_MIN}`,
  ].filter((missed) => missed !== false);
  return { unavailableMs, longestWaitMs, p99Ms, missedTargets };
}

function exceeds(what: string, ms: number, msMax: number): string | false {
  return ms > msMax && `${what} ${ms} ms; the limit is ${msMax} ms`;
}
