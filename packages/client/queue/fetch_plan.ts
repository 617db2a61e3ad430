// Divides a worker's free handlers among the brokers that lead its partitions. Pure.
//
// A fetch reserves a handler for each record that it may acquire, so a fetch that waits at an idle
// broker withholds handlers from a busy one. Idle brokers therefore get one handler each, and are
// only probed while another broker has records.

/** The longest wait of a fetch. */
export const MAX_WAIT_MS = 500;
/** How often an idle broker is probed, and the wait if brokers have to share a handler. */
export const PROBE_MS = 100;
/** The default of the Java client's `max.poll.records`. */
const RECORDS_MAX = 500;

export interface FetchSource {
  /** Whether a fetch can be sent now. */
  readonly isReady: boolean;
  /** Whether the last fetch has acquired records. */
  readonly isBusy: boolean;
  /** Whether PROBE_MS have passed since the last fetch. */
  readonly isProbeDue: boolean;
  /** Monotonic ms of the last fetch. */
  readonly fetchedMs: number;
  /** The handlers that a fetch in flight has reserved. */
  readonly reserved: number;
}

export interface PlannedFetch {
  readonly maxRecords: number;
  readonly maxWaitMs: number;
}

/** The fetches to send now. With those in flight, they acquire at most `capacity` records. */
export function planFetches<Source extends FetchSource>(
  sources: readonly Source[],
  capacity: number,
): Map<Source, PlannedFetch> {
  const isAnyBusy = sources.some(({ isBusy }) => isBusy);
  const due = sources
    .filter(({ isReady, isBusy, isProbeDue }) => isReady && (isBusy || isProbeDue || !isAnyBusy))
    .sort((a, b) => a.fetchedMs - b.fetchedMs);
  const isAlone = sources.length === 1;
  const idleWaitMs = capacity < sources.length ? PROBE_MS : MAX_WAIT_MS;
  const maxWaitMs = isAnyBusy && !isAlone ? 0 : idleWaitMs;
  let free = sources.reduce((left, { reserved }) => left - reserved, capacity);
  const plan = new Map<Source, PlannedFetch>();
  for (const [index, source] of due.entries()) {
    if (free < 1) break;
    const share = source.isBusy || isAlone ? Math.ceil(free / (due.length - index)) : 1;
    const maxRecords = Math.min(share, RECORDS_MAX);
    plan.set(source, { maxRecords, maxWaitMs });
    free -= maxRecords;
  }
  return plan;
}
