// Decides when each segment is verified. A segment has a fixed phase within the interval, derived
// from its name and the node id, and is due whenever the wall clock passes that phase. So the load
// is even, replicas are checked at different times, and a restart needs no stored position. Pure.

export interface ScrubWindow {
  /** Wall clock ms; the window is (fromMs, toMs]. */
  readonly fromMs: number;
  readonly toMs: number;
  readonly intervalMs: number;
}

/** The share of an interval that a start looks back, which covers the downtime of a restart. */
const LOOK_BACK = 0.01;

/** Returns the window that follows one that ended at `lastMs`; undefined: this is the first. */
export function nextWindow(
  lastMs: number | undefined,
  { nowMs, intervalMs }: { readonly nowMs: number; readonly intervalMs: number },
): ScrubWindow {
  const fromMs = Math.min(nowMs, lastMs ?? nowMs - intervalMs * LOOK_BACK);
  return { fromMs, toMs: nowMs, intervalMs };
}

export function isDue(segmentName: string, { fromMs, toMs, intervalMs }: ScrubWindow): boolean {
  const phaseMs = Math.floor((hashOf(segmentName) / 2 ** 32) * intervalMs);
  const passes = (atMs: number): number => Math.floor((atMs - phaseMs) / intervalMs);
  return passes(toMs) > passes(fromMs);
}

/** FNV-1a, followed by a multiplication that spreads names which differ only at their end. */
function hashOf(name: string): number {
  let hash = 0x811c_9dc5;
  for (let i = 0; i < name.length; i++) hash = Math.imul(hash ^ name.charCodeAt(i), 0x0100_0193);
  return Math.imul(hash ^ (hash >>> 15), 0x9e37_79b1) >>> 0;
}
