// Rate-limits log lines that clients or retries can cause at will: one line of each kind per
// interval, which reports how many were suppressed before it.

import type { Clock } from "@odradek/base";
import { QUIET_MS } from "./repeats.ts";

type Level = "debug" | "info" | "warn";

/** The methods of a logger that write lines. */
export type LineWriter = Readonly<Record<Level, (fields: object, text: string) => void>>;

interface Line {
  readonly level: Level;
  readonly fields: object;
  readonly text: string;
}

interface Kind {
  readonly writtenMs: number;
  suppressed: number;
}

interface RateLimits {
  readonly intervalMs: number;
  /** Kinds that are logged per interval. Lines of further kinds are only counted. */
  readonly kindsMax: number;
}

/** For kinds from a small fixed set, without client input. */
const FIXED_KINDS: RateLimits = { intervalMs: QUIET_MS, kindsMax: Infinity };
/** For kinds that contain the name of a group or topic. */
export const PER_RESOURCE: RateLimits = { intervalMs: 60_000, kindsMax: 100 };

/** Clients choose a part of a line, and may have sent half a megabyte. */
const LENGTH_MAX = 1000;

export class RareLines {
  readonly #clock: Clock;
  readonly #logger: LineWriter;
  readonly #limits: RateLimits;
  /** Ordered by `writtenMs`. */
  readonly #kinds = new Map<string, Kind>();
  /** Suppressed lines whose kind is not in the map. The next line reports them. */
  #others = 0;

  constructor(clock: Clock, logger: LineWriter, limits: RateLimits = FIXED_KINDS) {
    this.#clock = clock;
    this.#logger = logger;
    this.#limits = limits;
  }

  write(kind: string, { level, fields, text }: Line): void {
    const nowMs = this.#clock.monotonic();
    const known = this.#kinds.get(kind);
    if (known !== undefined && nowMs - known.writtenMs < this.#limits.intervalMs) {
      known.suppressed++;
      return;
    }
    this.#kinds.delete(kind);
    if (this.#kinds.size >= this.#limits.kindsMax && !this.#evictExpired(nowMs)) {
      this.#others++;
      return;
    }
    this.#kinds.set(kind, { writtenMs: nowMs, suppressed: 0 });
    const same = known?.suppressed
      ? ` (and ${known.suppressed} more since the last such line)`
      : "";
    const others = this.#others > 0 ? ` (other suppressed lines: ${this.#others})` : "";
    this.#others = 0;
    this.#logger[level](fields, `${text.slice(0, LENGTH_MAX)}${same}${others}`);
  }

  warn(kind: string, text: string): void {
    this.write(kind, { level: "warn", fields: {}, text });
  }

  /** Removes the oldest kind if its interval has passed, and returns whether it has. */
  #evictExpired(nowMs: number): boolean {
    const [oldest] = this.#kinds;
    if (oldest === undefined) return false;
    const [kind, { writtenMs, suppressed }] = oldest;
    if (nowMs - writtenMs < this.#limits.intervalMs) return false;
    this.#others += suppressed;
    return this.#kinds.delete(kind);
  }
}
