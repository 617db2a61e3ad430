// How a command ends when it does not work: one line, and an exit status.

import type { Lines } from "./printable.ts";

/** Wrong usage, or what did not work out. The message is all that is shown; empty: nothing. */
export class Failure extends Error {
  override readonly name = "Failure";
  readonly lines: Lines;
  readonly exitCode: number;
  /** Where Kafka's tools show it; with --json it is always standard error. */
  readonly to: "stdout" | "stderr";

  constructor(
    lines: Lines,
    { exitCode = 1, to = "stderr", ...options }: {
      readonly exitCode?: number;
      readonly to?: "stdout" | "stderr";
      readonly cause?: unknown;
    } = {},
  ) {
    super([lines].flat().join("\n"), options);
    this.lines = lines;
    this.exitCode = exitCode;
    this.to = to;
  }
}
