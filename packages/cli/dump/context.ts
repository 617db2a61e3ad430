// What a dump of files works with.

import type { TerminalOutput } from "../terminal.ts";
import type { Findings } from "./findings.ts";
import type { DumpOutput, OutputOptions } from "./output.ts";

export interface DumpOptions extends OutputOptions {
  /** The major version of Kafka whose texts are printed. */
  readonly format: "3" | "4";
  /** Records, too, not just batches. */
  readonly isDeep: boolean;
  /** The maximum number of bytes to read from a log file. */
  readonly maxBytes: number;
  /** Indexes are checked against the log, and not shown. */
  readonly verifyOnly: boolean;
  /** Indexes are checked for themselves, as brokers do at start. */
  readonly sanityOnly: boolean;
}

export interface DumpContext {
  readonly options: DumpOptions;
  /** For what is said beside the content. */
  readonly terminal: TerminalOutput;
  readonly output: DumpOutput;
  readonly findings: Findings;
}
