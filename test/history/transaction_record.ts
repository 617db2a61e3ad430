// Records what a client knows of one of its transactions.

import { TransactionError } from "@odradek/client";
import type { EndEvent } from "./events.ts";

export type TransactionFate = "committed" | "aborted" | "unknown";

/** Whatever takes events: a file, or the check itself. */
export interface EndEvents {
  add(event: EndEvent): void;
}

/** What the function of a transaction throws to abort it. */
export class Abort extends Error {}

export class TransactionRecord {
  readonly #history: EndEvents;
  readonly #process: string;
  readonly #transaction: string;
  #wanted: EndEvent["result"] = "abort";

  constructor(
    history: EndEvents,
    { process, transaction }: Pick<EndEvent, "process" | "transaction">,
  ) {
    this.#history = history;
    this.#process = process;
    this.#transaction = transaction;
  }

  /** Call it last in the function of the transaction: readers may see a commit soon after. */
  ends(wanted: EndEvent["result"]): void {
    this.#wanted = wanted;
    this.#tell("invoke", wanted);
  }

  /** `error`: what `Producer.transaction` rejected with; undefined if it resolved. */
  ended(error?: unknown): TransactionFate {
    const fate = this.#fateOf(error);
    if (fate === "committed") this.#tell("ok", "commit");
    else if (fate === "aborted") this.#tell("ok", "abort");
    else this.#tell("info", "commit");
    return fate;
  }

  #fateOf(error: unknown): TransactionFate {
    if (error === undefined) return "committed";
    // No commit was requested before the function was over.
    if (this.#wanted === "abort" || error instanceof Abort) return "aborted";
    return error instanceof TransactionError && error.kind === "aborted" ? "aborted" : "unknown";
  }

  #tell(type: EndEvent["type"], result: EndEvent["result"]): void {
    const event = { process: this.#process, op: "end", transaction: this.#transaction } as const;
    this.#history.add({ ...event, type, result });
  }
}
