// The stalls of a node that are in progress: logs when each begins and ends, and counts them.

import type { Logger } from "@odradek/network";

export const STALL_KINDS = ["thread", "ring", "metadata", "disk"] as const;
export type StallKind = (typeof STALL_KINDS)[number];

export interface NodeStall {
  readonly kind: StallKind;
  /** What has stalled; unique within the kind. */
  readonly subject: string;
  readonly description: string;
  /** Time without progress. */
  readonly ms: number;
  /** Whether the broker should give up its partitions. */
  readonly stopsHeartbeats: boolean;
  /** Whether the liveness check fails. */
  readonly isFatal: boolean;
}

export class Stalls {
  readonly #logger: Logger;
  readonly #counts = { thread: 0, ring: 0, metadata: 0, disk: 0 };
  #current: readonly NodeStall[] = [];

  constructor(logger: Logger) {
    this.#logger = logger;
  }

  get current(): readonly NodeStall[] {
    return this.#current;
  }

  /** Stalls that have begun since the start. */
  count(kind: StallKind): number {
    return this.#counts[kind];
  }

  update(stalls: readonly NodeStall[]): void {
    for (const stall of stalls) {
      const { kind, description, isFatal } = stall;
      const before = findSame(this.#current, stall);
      if (before === undefined) {
        this.#counts[kind]++;
        this.#logger.warn({ stall: kind }, `Stall detected: ${description}`);
      }
      if (isFatal && before?.isFatal !== true) {
        const remedy = "check the disks, and restart the node unless it recovers";
        this.#logger.error({ stall: kind }, `The liveness check fails: ${description}; ${remedy}`);
      }
    }
    for (const ended of this.#current.filter((stall) => findSame(stalls, stall) === undefined)) {
      const { kind, subject, ms } = ended;
      this.#logger.warn({ stall: kind }, `The stall of ${subject} is over after ${seconds(ms)}`);
    }
    this.#current = stalls;
  }
}

export function seconds(ms: number): string {
  return `${Math.round(ms / 1000)} s`;
}

function findSame(
  stalls: readonly NodeStall[],
  { kind, subject }: NodeStall,
): NodeStall | undefined {
  return stalls.find((one) => one.kind === kind && one.subject === subject);
}
