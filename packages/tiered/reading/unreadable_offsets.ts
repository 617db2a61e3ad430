// Remembers where reads and verifications of led partitions have failed, for their status. An
// offset is forgotten once a check that bypasses the cache succeeds there.

import { reason } from "@odradek/base";

/** Returns the problem at an offset, if there is one. Rejects if the store is unavailable. */
export type OffsetCheck = (prefix: string, offset: number) => Promise<string | undefined>;

interface Failures {
  /** By offset. */
  readonly problems: Map<number, string>;
  isChecking: boolean;
}

/** Per partition. Retention removes the lowest offsets first, so the highest are kept. */
export const OFFSETS_MAX = 16;

export class UnreadableOffsets {
  readonly #check: OffsetCheck;
  readonly #byPrefix = new Map<string, Failures>();

  constructor(check: OffsetCheck) {
    this.#check = check;
  }

  add(prefix: string, offset: number, problem: string): void {
    const failures = this.#byPrefix.getOrInsert(prefix, { problems: new Map(), isChecking: false });
    const problems = failures.problems.set(offset, problem);
    if (problems.size > OFFSETS_MAX) problems.delete(Math.min(...problems.keys()));
  }

  /** Describes the oldest failure, and checks it again in the background. */
  poll(prefix: string): string | undefined {
    const failures = this.#byPrefix.get(prefix);
    const [first] = failures?.problems ?? [];
    if (failures === undefined || first === undefined) return undefined;
    if (!failures.isChecking) void this.#recheck(prefix, failures);
    return `Offset ${first[0]} is unreadable: ${first[1]}`;
  }

  dropUnder(parent: string): void {
    for (const prefix of this.#byPrefix.keys()) {
      if (prefix.startsWith(parent)) this.#byPrefix.delete(prefix);
    }
  }

  async #recheck(prefix: string, failures: Failures): Promise<void> {
    failures.isChecking = true;
    for (const offset of [...failures.problems.keys()]) {
      const problem = await this.#check(prefix, offset).catch(reason);
      if (problem !== undefined) {
        if (failures.problems.has(offset)) failures.problems.set(offset, problem);
        break;
      }
      failures.problems.delete(offset);
    }
    failures.isChecking = false;
  }
}
