// Keeps how a node has ended, which is said on standard error or not at all.

import { KeptLog, type LoggingOptions } from "@odradek/network";

type Ending = Pick<LoggingOptions, "node" | "kept">;

/** The last line of a run that has stopped in order. */
export const STOPPED = "The node has stopped";

export function keepStop(ending: Ending): void {
  keep(ending, { level: "info", thread: "main", msg: STOPPED });
}

/** `thread`: the one that has failed. */
export function keepLastWords(
  ending: Ending,
  { thread, cause }: { readonly thread: string; readonly cause: unknown },
): void {
  const { name, message, stack } = cause instanceof Error ? cause : new Error(String(cause));
  const err = { name, message, stack };
  keep(ending, { level: "fatal", thread, err, msg: `The node exits: ${message}` });
}

/** Does so for uncaught errors on the main thread, until it is disposed of. */
export function keepUncaught(ending: Ending): Disposable {
  const keepCause = (cause: unknown): void => keepLastWords(ending, { thread: "main", cause });
  process.on("uncaughtExceptionMonitor", keepCause);
  return { [Symbol.dispose]: () => process.off("uncaughtExceptionMonitor", keepCause) };
}

interface LastLine {
  readonly level: "info" | "fatal";
  readonly thread: string;
  readonly err?: object;
  readonly msg: string;
}

function keep({ node, kept }: Ending, { level, ...rest }: LastLine): void {
  if (kept === undefined) return;
  const line = { level, time: new Date().toISOString(), node, logger: "root", ...rest };
  // After a clean shutdown the caller waits for the writer, without blocking the thread.
  KeptLog.of(kept).write(`${JSON.stringify(line)}\n`, { isLast: level === "fatal" });
}
