// What the clients work on, and what each of them is given.

import type { HistoryRecorder } from "../../history/recorder.ts";

/** The steady producer writes it, and all groups read it. */
export const LETTERS = { name: "letters", partitions: 6 } as const;
/** Has each letter once, written in transactions. */
export const COPIES = { name: "copies", partitions: 3 } as const;

export const GROUPS = { run: "handlers", batches: "readers", transactions: "copiers" } as const;

export interface ClientOptions {
  readonly name: string;
  /** Addresses of proxies. */
  readonly addresses: string;
  readonly history: HistoryRecorder;
  /** Told of what must not happen. */
  readonly failed: (what: string, error: unknown) => void;
}

/** A client that works until it is stopped. */
export interface Client {
  /** Resolves when nothing is in flight any more. */
  stop(): Promise<void>;
}
