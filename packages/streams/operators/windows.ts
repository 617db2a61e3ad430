// The four kinds of windows: which ones a record changes, and when they close. The results are
// those of Kafka Streams, which test/streams/oracle checks.

import { wrongArgument } from "@odradek/client/internal";
import { NEVER, type RowEntry } from "../storage/row.ts";
import { checkFields, integerFrom } from "./arguments.ts";

export interface WindowBounds {
  readonly start: number;
  /** Exclusive for tumbling and hopping windows, inclusive for sliding windows and sessions. */
  readonly end: number;
}

export interface StoredWindow extends WindowBounds {
  readonly entry: RowEntry;
}

/** The stored windows of one key. */
export interface KeyWindows {
  readonly streamTime: number;
  get(start: number, end: number): RowEntry | undefined;
  /** In the order of their ends. Both times are inclusive. */
  endingBetween(from: number, to: number, limit?: number): StoredWindow[];
}

/** How a record changes one window. */
export interface WindowChange extends WindowBounds {
  /** The aggregate to continue. Default: the initial value. */
  readonly base?: RowEntry | undefined;
  /** The sessions that this one replaces. */
  readonly merged?: readonly StoredWindow[];
  /** The record creates the window, but is not in it. */
  readonly excludesRecord?: boolean;
}

/** The result of `tumbling`, `hopping`, `sliding` or `session`. Its methods are internal. */
export interface Windowing<Kind extends string = "fixed" | "sliding" | "session"> {
  readonly kind: Kind;
  /** The options that stored windows depend on. */
  readonly shape: string;
  /** A window is closed once stream time is this far past its end. */
  readonly closesAfterMs: number;
  /** How far the highest timestamp of a window can be before its end. */
  readonly spanMs: number;
  /** May include closed windows, for which the record is late. */
  changes(timestamp: number, stored: KeyWindows): WindowChange[];
  /** The stream time until which `changes` needs a closed window. */
  retainedUntil?(window: WindowBounds, stored: KeyWindows): number;
}

export interface GraceOption {
  /** How long a window accepts out-of-order records after its end, in stream time. */
  readonly graceMs: number;
}

const SIZE_RULES = { sizeMs: integerFrom(1), graceMs: integerFrom(0) };
const WINDOWS_PER_RECORD_MAX = 10_000;

/** Adjacent windows `[start, start + sizeMs)`, aligned to the Unix epoch. */
export function tumbling(options: GraceOption & { readonly sizeMs: number }): Windowing<"fixed"> {
  checkFields("tumbling()", options, SIZE_RULES);
  return hopping({ ...options, advanceMs: options.sizeMs });
}

/** Overlapping windows `[start, start + sizeMs)` that start at the multiples of `advanceMs`. */
export function hopping(
  options: GraceOption & { readonly sizeMs: number; readonly advanceMs: number },
): Windowing<"fixed"> {
  checkFields("hopping()", options, { ...SIZE_RULES, advanceMs: integerFrom(1) });
  const { sizeMs, advanceMs, graceMs } = options;
  const minMs = Math.ceil(sizeMs / WINDOWS_PER_RECORD_MAX);
  if (advanceMs > sizeMs || advanceMs < minMs) {
    throw wrongArgument("advanceMs", advanceMs, `${minMs} to sizeMs (${sizeMs})`);
  }
  return {
    kind: "fixed",
    shape: `window of ${sizeMs} ms every ${advanceMs} ms`,
    closesAfterMs: graceMs,
    spanMs: sizeMs,
    changes(timestamp, stored) {
      const changes: WindowChange[] = [];
      const first = Math.max(0, Math.floor((timestamp - sizeMs) / advanceMs) + 1) * advanceMs;
      for (let start = first; start <= timestamp; start += advanceMs) {
        changes.push({ start, end: start + sizeMs, base: stored.get(start, start + sizeMs) });
      }
      return changes;
    },
  };
}

/** A window `[start, start + sizeMs]` for each distinct set of records in that time (KIP-450). */
export function sliding(options: GraceOption & { readonly sizeMs: number }): Windowing<"sliding"> {
  checkFields("sliding()", options, SIZE_RULES);
  const { sizeMs, graceMs } = options;
  return {
    kind: "sliding",
    shape: `sliding window of ${sizeMs} ms`,
    closesAfterMs: graceMs + 1,
    spanMs: sizeMs,
    changes(timestamp, stored) {
      const end = timestamp + sizeMs;
      if (stored.streamTime > end + graceMs) return [{ start: timestamp, end }];
      return slide(timestamp, sizeMs, stored.endingBetween(timestamp - sizeMs, end + 1));
    },
    retainedUntil: ({ end }) => end + 2 * sizeMs + graceMs + 1,
  };
}

/**
 * One window ends at each record, and one starts just after it. Records are not stored: a new
 * window continues the aggregate of the neighbour that has the same records.
 */
function slide(timestamp: number, sizeMs: number, near: readonly StoredWindow[]): WindowChange[] {
  const containing = near.filter(({ start, end }) => start <= timestamp && timestamp <= end);
  const changes: WindowChange[] = containing.map(({ start, end, entry }) => ({
    start,
    end,
    base: entry,
  }));
  const create = (start: number, content?: Partial<WindowChange>): void => {
    if (near.some((window) => window.start === start)) return;
    changes.push({ start, end: start + sizeMs, ...content });
  };
  const ownStart = Math.max(0, timestamp - sizeMs);
  const own = containing.find(({ start }) => start === ownStart);
  if (own?.end === timestamp && own.entry.timestamp === timestamp) return changes;
  const earlier = near.findLast(({ end }) => end < timestamp) ?? own;
  const previous = earlier?.entry.timestamp ?? NEVER;
  if (previous < timestamp && previous + 1 > ownStart) create(previous + 1);
  create(ownStart, { base: previous >= ownStart ? earlier?.entry : undefined });
  const later = containing.at(-1)?.entry;
  if (later !== undefined && later.timestamp > timestamp) {
    create(timestamp + 1, { base: later, excludesRecord: true });
  }
  return changes;
}

/** Windows `[first, last]` of records that are at most `gapMs` apart. */
export function session(options: GraceOption & { readonly gapMs: number }): Windowing<"session"> {
  checkFields("session()", options, { gapMs: integerFrom(1), graceMs: integerFrom(0) });
  const { gapMs, graceMs } = options;
  return {
    kind: "session",
    shape: `session with gaps of ${gapMs} ms`,
    closesAfterMs: gapMs + graceMs + 1,
    spanMs: 0,
    changes(timestamp, stored) {
      // Sessions are more than a gap apart, so a record connects at most two.
      const merged = stored
        .endingBetween(timestamp - gapMs, NEVER, 2)
        .filter(({ start }) => start <= timestamp + gapMs);
      const start = Math.min(timestamp, merged[0]?.start ?? timestamp);
      return [{ start, end: Math.max(timestamp, merged.at(-1)?.end ?? timestamp), merged }];
    },
    // One record that is not late can still extend a closed session, or connect it to the next.
    retainedUntil({ end }, stored) {
      const [next] = stored.endingBetween(end + 1, NEVER, 1);
      const last = next !== undefined && next.start <= end + 2 * gapMs ? next.end : end;
      return last + 2 * gapMs + graceMs + 1;
    },
  };
}
