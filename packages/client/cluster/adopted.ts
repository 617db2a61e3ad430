// The producers and consumers that a cluster has created, and closes before its connections.

import { checkCloseOptions, type OptionNames } from "../options/check_options.ts";
import { withDefaults } from "../settings.ts";

export interface CloseOptions {
  /** The longest wait for unfinished work, which is then abandoned. */
  readonly timeoutMs?: number;
}

const CLOSE_NAMES: OptionNames<CloseOptions> = {
  of: "close()",
  known: { timeoutMs: true },
  foreign: { drainTimeoutMs: "timeoutMs" },
};

/** Throws Fault "configuration" for an invalid timeout. */
export function closeTimeoutMs(given: CloseOptions, defaultMs: number): number {
  const options = checkCloseOptions(given, CLOSE_NAMES);
  return withDefaults({ timeoutMs: defaultMs }, options).timeoutMs;
}

/** `close` must be idempotent, and resolve only when the first call has finished. */
export interface Closable {
  close(): Promise<void>;
}

/** The key of the method with which another package ties a consumer to `Cluster.close`. */
export const ADOPT: unique symbol = Symbol("adopt");

/** Consumers close first, because their handlers may still send records. */
const STAGES = ["consumers", "producers"] as const;
type Stage = (typeof STAGES)[number];

interface Entry {
  readonly resource: WeakRef<Closable>;
  readonly stage: Stage;
}

/**
 * References are weak, so an application that drops idle producers without closing them does not
 * leak. A resource must be reachable from its own unfinished work.
 */
export class Adopted {
  readonly #entries = new Set<Entry>();
  readonly #collected = new FinalizationRegistry<Entry>((entry) => this.#entries.delete(entry));

  get isEmpty(): boolean {
    return this.#entries.size === 0;
  }

  add<Resource extends Closable>(resource: Resource, stage: Stage): Resource {
    const entry = { resource: new WeakRef(resource), stage };
    this.#entries.add(entry);
    this.#collected.register(resource, entry);
    return resource;
  }

  /** Closes all, also those added meanwhile. Never rejects: errors go to the callers of `close`. */
  async close(): Promise<void> {
    while (!this.isEmpty) {
      const all = [...this.#entries];
      const stage = STAGES.find((one) => all.some((entry) => entry.stage === one));
      const due = all.filter((entry) => entry.stage === stage);
      await Promise.allSettled(due.map(async ({ resource }) => await resource.deref()?.close()));
      for (const entry of due) this.#entries.delete(entry);
    }
  }
}
