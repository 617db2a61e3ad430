// The signals that interrupt a workload run, which then deletes its topics and groups.

import { isUnderNohup } from "../../signals.ts";
import type { Terminal } from "../../terminal.ts";

/** npm forwards a signal that the terminal has already delivered, within this time. */
const SIGNAL_ECHO_MS = 1000;

export interface Interruption extends Disposable {
  readonly signal: AbortSignal;
}

/** Keeps the echo of a signal from killing the cleanup. A later Ctrl-C still does. */
export function listenForInterruption(terminal: Terminal): Interruption {
  const hangup = new AbortController();
  const signal = AbortSignal.any([terminal.interruption(), hangup.signal]);
  const ignore = (): void => undefined;
  const onHangup = isUnderNohup() ? ignore : (): void => hangup.abort();
  const stopIgnoring = (): void => void process.off("SIGINT", ignore).off("SIGTERM", ignore);
  process.on("SIGINT", ignore).on("SIGTERM", ignore).on("SIGHUP", onHangup);
  signal.addEventListener("abort", () => {
    terminal.remark(
      "Deleting the odradek-perf-* topics and groups. Press Ctrl-C again to skip that.",
    );
    setTimeout(stopIgnoring, SIGNAL_ECHO_MS).unref();
  });
  return {
    signal,
    [Symbol.dispose]() {
      stopIgnoring();
      process.off("SIGHUP", onHangup);
    },
  };
}
