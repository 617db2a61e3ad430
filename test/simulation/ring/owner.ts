// Partitions that exist for the other reactor alone: they look whether what comes is in order and
// whole, answer at once or later, and lend what must come back once.

import type { Lease, Random } from "@odradek/base";
import type { HotService } from "@odradek/broker/reactors/ring/served_calls";
import type { AppendAnswer, FetchAnswer } from "@odradek/broker/partitions/service";
import { check, checkFilled } from "./promises.ts";

/** Later, in no order. */
export type Later = (task: () => void) => void;

/** What an append of a number is answered with. */
export function answerTo(number: number): AppendAnswer {
  return { baseOffset: number * 3, logAppendTimeMs: -1, logStartOffset: number };
}

export class Owner implements HotService {
  readonly metadata = { endOffset: 0, until: () => undefined };
  readonly #random: Random;
  readonly #later: Later;
  readonly #batches: { readonly bytes: Uint8Array; readonly number: number }[] = [];
  /** The last number that has come. */
  last = 0;
  /** Leases that are with the other reactor. */
  readonly lent = new Set<number>();
  #lastLent = 0;

  constructor(random: Random, later: Later) {
    this.#random = random;
    this.#later = later;
  }

  /** "order": each once, as they were sent. */
  cameIn(number: number): void {
    check(number === this.last + 1, "order", `${number} comes after ${this.last}`);
    this.last = number;
  }

  readonly partitions: HotService["partitions"] = {
    written: () => this.#written(),
    append: (calls) => {
      const answers = calls.map(({ partition: number, batch }) => {
        this.cameIn(number);
        checkFilled(batch, number, "when it comes");
        this.#batches.push({ bytes: batch, number });
        return answerTo(number);
      });
      return this.#random.below(2) === 0 ? answers : this.#soon(answers);
    },
    fetch: (calls) => {
      const answers = calls.map(({ partition: number }): FetchAnswer => {
        this.cameIn(number);
        return { ...NOTHING, highWatermark: number, lease: this.#lend() };
      });
      return this.#random.below(2) === 0 ? answers : this.#soon(answers);
    },
    waitForData: async ([call], { signal }) => {
      this.cameIn(call?.partition ?? 0);
      // Half of them wait for the client to go.
      if (this.#random.below(2) === 0) return await this.#soon(undefined);
      if (signal.aborted) return;
      await new Promise((resolve) => signal.addEventListener("abort", resolve, { once: true }));
    },
  };

  /** Sometimes they are written later: until then they must not change. */
  #written(): Promise<void> | undefined {
    const batches = this.#batches.splice(0);
    if (this.#random.below(2) === 0) return undefined;
    return this.#soon(undefined).then(() => {
      for (const { bytes, number } of batches) checkFilled(bytes, number, "when it is written");
    });
  }

  #soon<T>(value: T): Promise<T> {
    return new Promise((resolve) => this.#later(() => resolve(value)));
  }

  #lend(): Lease {
    const lent = ++this.#lastLent;
    this.lent.add(lent);
    return {
      bytes: new Uint8Array(),
      place: { window: 4096, windowLength: 4096, start: lent, length: 1 },
      release: () => check(this.lent.delete(lent), "leases", `Lease ${lent} comes back twice`),
    };
  }
}

const NOTHING = {
  lastStableOffset: 0,
  logStartOffset: 0,
  sizeBytes: 1,
  aborted: undefined,
  diverging: undefined,
};
