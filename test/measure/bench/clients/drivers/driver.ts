// A client library as the bench uses it: the shortest program that its users would write.

import { createRequire } from "node:module";

/** What a producer is given: made before the clock runs, and the same for all. */
export interface WrittenRecord {
  readonly topic: string;
  readonly key: Buffer;
  readonly value: Buffer;
}

export interface SendingProducer {
  /** Resolves when all in-sync replicas have all records. */
  send(records: readonly WrittenRecord[]): Promise<void>;
  close(): Promise<void>;
}

export interface Terms {
  readonly address: string;
  /** With settings that the library's documentation has for speed; else with its defaults. */
  readonly isTuned: boolean;
}

export interface ReadJob extends Terms {
  readonly topic: string;
  /** One that has never committed: it begins with the first record. */
  readonly group: string;
  /** What the handler does with each record. Its last header, each record having one. */
  readonly take: (key: Uint8Array | null, value: Uint8Array | null, header: Uint8Array) => void;
  /** Resolves when there are enough: time to leave the group. */
  readonly enough: Promise<void>;
}

/** How a program gets its records: each by a handler, by a loop, or many at a time. */
export const STYLES = ["handler", "loop", "batches"] as const;
export type Style = (typeof STYLES)[number];

export interface Driver {
  /** With acks of all replicas. */
  producer(terms: Terms): Promise<SendingProducer>;
  /** Those that the library has. Each resolves when it has left the group. */
  readonly readers: Readonly<Partial<Record<Style, (job: ReadJob) => Promise<void>>>>;
}

/** Where a driver comes from. Can be passed to another process. */
export interface DriverSource {
  /** Address of its module, which exports `driver`. */
  readonly module: string;
  /** Folder of a library that is not installed with the bench: `driver` makes a Driver of it. */
  readonly library?: string | undefined;
}

/** Throws what the library throws if it does not run here. */
export async function loadDriver({ module, library }: DriverSource): Promise<Driver> {
  const { driver } = (await import(module)) as { readonly driver: unknown };
  if (library === undefined) return driver as Driver;
  const loaded: unknown = createRequire(import.meta.url)(library);
  return (driver as (library: unknown) => Driver)(loaded);
}
