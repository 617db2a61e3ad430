// Decides whether an unsupported parameter or body field fails its request, or is ignored.

import type { Logger } from "@odradek/network";

const OVERRIDE = "odradek.schema.registry.ignore.unsupported=true";
/** Further distinct problems are only counted. */
const WARNINGS_MAX = 100;

/** Throws `toError(message)`, or returns if the caller must ignore the input. */
export type InputReporter = (problem: string, toError: (message: string) => Error) => void;

export class InputPolicy {
  ignoredCount = 0;
  readonly #ignores: boolean;
  readonly #logger: Pick<Logger, "warn">;
  readonly #warnings = new Set<string>();

  constructor(ignores: boolean, logger: Pick<Logger, "warn">) {
    this.#ignores = ignores;
    this.#logger = logger;
  }

  reporterFor(route: string): InputReporter {
    return (problem, toError) => {
      if (!this.#ignores) throw toError(`${problem} (the broker config ${OVERRIDE} ignores it)`);
      this.ignoredCount++;
      const warning = `${route}: ${problem} (ignored because of ${OVERRIDE})`;
      if (this.#warnings.has(warning) || this.#warnings.size >= WARNINGS_MAX) return;
      this.#warnings.add(warning);
      this.#logger.warn(warning);
    };
  }
}
