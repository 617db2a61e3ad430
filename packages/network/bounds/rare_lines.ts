// Log lines that a client can cause at will: of each kind one every ten seconds at most, which says
// how many were left out before it. So a flood of bad clients is no flood of lines.

import type { Clock } from "@odradek/base";
import { QUIET_MS } from "./repeats.ts";

type Level = "debug" | "info" | "warn";

/** Loggers are such. */
export type LineWriter = Readonly<Record<Level, (fields: object, text: string) => void>>;

interface Line {
  readonly level: Level;
  readonly fields: object;
  readonly text: string;
}

interface Kind {
  writtenMs: number;
  leftOut: number;
}

/** Clients choose a part of a text, and may have sent half a megabyte. */
const LENGTH_MAX = 1000;

export class RareLines {
  readonly #clock: Clock;
  readonly #logger: LineWriter;
  readonly #kinds = new Map<string, Kind>();

  constructor(clock: Clock, logger: LineWriter) {
    this.#clock = clock;
    this.#logger = logger;
  }

  /** `kind` must come from a small fixed set, and must not contain client input. */
  write(kind: string, { level, fields, text }: Line): void {
    const nowMs = this.#clock.monotonic();
    const known = this.#kinds.get(kind);
    if (known !== undefined && nowMs - known.writtenMs < QUIET_MS) {
      known.leftOut++;
      return;
    }
    const leftOut = known?.leftOut ?? 0;
    const more = leftOut === 0 ? "" : ` (and ${leftOut} more since the last such line)`;
    this.#kinds.set(kind, { writtenMs: nowMs, leftOut: 0 });
    this.#logger[level](fields, `${text.slice(0, LENGTH_MAX)}${more}`);
  }
}
