// The writers of a node's log on its main thread: one for the server log on disk, one for the
// output if that is a file or a terminal, and one for the audit file.

import { exitImmediately } from "@odradek/native/process/exit";
import type { KeptLog, QueueWriter } from "@odradek/network";

export class LogWriters {
  /** Set once the node writes an audit file. */
  audit: QueueWriter | undefined;
  readonly #kept: KeptLog;
  readonly #output: QueueWriter | undefined;

  /** Flushes the writers when the process exits. */
  constructor(kept: KeptLog, output: QueueWriter | undefined) {
    this.#kept = kept;
    this.#output = output;
    process.once("exit", (status) => {
      this.flushSync();
      // Node's own exit would wait for the blocked write.
      if (this.#all.some(({ isStalled }) => isStalled)) exitImmediately(status);
    });
  }

  /** Resolves when all lines are written, apart from those of a writer that fails or stalls. */
  async drained(): Promise<void> {
    await Promise.all(this.#all.map((writer) => writer.drained()));
  }

  /** For an exit, and before a message that bypasses the log, so that it comes last. */
  flushSync(): void {
    for (const writer of this.#all) writer.flushSync();
  }

  get #all(): QueueWriter[] {
    return [this.#kept.writer, this.#output, this.audit].filter((writer) => writer !== undefined);
  }
}
