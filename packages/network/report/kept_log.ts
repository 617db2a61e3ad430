// Keeps the last lines of a node's log beside its data, those of all threads in one order. Threads
// add lines to a queue in shared memory, so a hung disk never blocks them; the thread that calls
// `begin` writes them at once, so that all but the very last survive a kill.

import { readdirSync, rmSync, statSync } from "node:fs";
import { LineQueue, lineQueueMemory } from "../output/line_queue.ts";
import { QueueWriter } from "../output/queue_writer.ts";
import { keptLogsToRemove, runsOf } from "./kept_log_files.ts";
import { KeptLogSink } from "./kept_log_sink.ts";

/** The state to pass to another thread. */
export interface KeptLogState {
  /** Absolute path of the directory. */
  readonly directory: string;
  /** The memory of the `LineQueue`. */
  readonly memory: SharedArrayBuffer;
}

const RETRY_MS = 10_000;

const opened = new WeakMap<SharedArrayBuffer, KeptLog>();

/** One thread's access to the log. It throws no errors: the same lines also go to the output. */
export class KeptLog {
  readonly #directory: string;
  readonly #queue: LineQueue;
  #writer: QueueWriter | undefined;

  private constructor({ directory, memory }: KeptLogState) {
    this.#directory = directory;
    this.#queue = new LineQueue(memory);
  }

  static stateIn(directory: string): KeptLogState {
    return { directory, memory: lineQueueMemory() };
  }

  /** The instance of this thread. */
  static of(state: KeptLogState): KeptLog {
    return opened.getOrInsertComputed(state.memory, () => new KeptLog(state));
  }

  /** Undefined before `begin`, and on other threads. */
  get writer(): QueueWriter | undefined {
    return this.#writer;
  }

  /**
   * Starts to write the lines of all threads. Call it on the main thread, when the directory is
   * locked and formatted. Calling it again does nothing.
   */
  begin(): void {
    if (this.#writer !== undefined) return;
    const sink = new KeptLogSink(this.#directory, this.#nextRun());
    this.#writer = new QueueWriter({ queue: this.#queue, sink, lostLine, retryMs: RETRY_MS });
  }

  /** `line`: JSON with its line break. `isLast`: the process may exit as soon as this returns. */
  write(line: string, { isLast = false }: { readonly isLast?: boolean } = {}): void {
    // The first flush makes space in a full queue.
    if (isLast) this.#writer?.flushSync();
    this.#queue.write(line);
    if (isLast) this.#writer?.flushSync();
    else this.#writer?.wake();
  }

  /** Also removes the files of old runs. */
  #nextRun(): number {
    const directory = this.#directory;
    let run = 1;
    try {
      const names = readdirSync(directory);
      run = (runsOf(names).at(-1) ?? 0) + 1;
      const size = (name: string): number => statSync(`${directory}/${name}`).size;
      const old = keptLogsToRemove(names.map((name) => ({ name, size: () => size(name) })));
      for (const name of old) rmSync(`${directory}/${name}`, { force: true });
    } catch {
      // The first write fails as well, and is retried.
    }
    return run;
  }
}

function lostLine(lost: number): string {
  const msg = `${lost} lines before this one could not be written to the log file`;
  const time = new Date().toISOString();
  return `${JSON.stringify({ level: "warn", time, logger: "root", lost, msg })}\n`;
}
