// Asks the other reactor for everything that goes over a ring, and looks at what it is answered.

import { Fault, type Random } from "@odradek/base";
import type { RingLink } from "@odradek/broker/reactors/ring/ring_link";
import type { FetchAnswer } from "@odradek/broker/partitions/service";
import { answerTo, type Later } from "./owner.ts";
import { check, filled } from "./promises.ts";

const TOPIC = "AAAAAAAAAAAAAAAAAAAAAg" as never;
const LIMITS = { replicaId: -1, isReadCommitted: false, bytesMax: 1 };
const TERMS = { ...LIMITS, bytesMin: 1, bytesFound: [0], timeoutMs: 1 };
/** At once. */
const ASKED_MAX = 12;

export interface AskerOptions {
  readonly random: Random;
  readonly later: Later;
  readonly link: RingLink;
  /** The size of the ring. */
  readonly bytes: number;
  /** It only sends, and is not answered. */
  readonly isOneWay: boolean;
}

export interface SentValue {
  readonly number: number;
  readonly content: Uint8Array;
}

export class Asker {
  readonly #options: AskerOptions;
  #left = 0;
  /** The last number that it has sent. */
  last = 0;
  /** Calls without an answer. */
  asked = 0;
  answered = 0;
  /** The other reactor has stopped: nothing is answered any more. */
  #isStopped = false;

  constructor(options: AskerOptions) {
    this.#options = options;
  }

  /** Asks for so much more. */
  goOn(calls: number): void {
    this.#left += calls;
  }

  /** Asks for something, or not; false: there is nothing more to ask for. */
  step(): boolean {
    const { random, isOneWay } = this.#options;
    if (this.#left === 0) return false;
    if (this.asked >= ASKED_MAX) return false;
    if (random.below(3) === 0) return true;
    this.#left--;
    // Where nothing is answered, nothing wakes it but room.
    const ways = isOneWay
      ? [this.#send]
      : [this.#append, this.#append, this.#fetch, this.#wait, this.#send];
    const way = ways[random.below(ways.length)] as () => Promise<void>;
    this.asked++;
    void way
      .call(this)
      .catch((error: unknown) => {
        // Otherwise a violation that it detected would go unreported.
        const isStop = error instanceof Fault && error.kind === "process" && this.#isStopped;
        check(isStop, "answers", `A call fails: ${String(error)}`);
      })
      .finally(() => {
        this.asked--;
        this.answered++;
      })
      .catch(() => undefined);
    return true;
  }

  /** "stopped": no call waits for a stopped peer. */
  stopped(): void {
    this.#isStopped = true;
  }

  async #append(): Promise<void> {
    const { random, link, bytes } = this.#options;
    const numbers = Array.from({ length: 1 + random.below(3) }, () => ++this.last);
    const lengthMax = [50, bytes / 8, bytes / 8, bytes / 2, 2 * bytes][random.below(5)] as number;
    const calls = numbers.map((partition) => {
      const batch = filled(partition, random.below(lengthMax));
      return { topicId: TOPIC, partition, acks: 1, batch };
    });
    const answers = await link.partitions.append(calls, { timeoutMs: 1 });
    const expected = numbers.map(answerTo);
    const isRight = JSON.stringify(answers) === JSON.stringify(expected);
    check(isRight, "answers", `Appends ${numbers} get ${JSON.stringify(answers)}`);
  }

  async #fetch(): Promise<void> {
    const { link, later } = this.#options;
    const [answer] = await link.partitions.fetch([this.#nextFetch()], LIMITS);
    const { highWatermark, lease } = answer as FetchAnswer;
    check(lease !== undefined, "answers", "A fetch gets no lease");
    check(highWatermark <= this.last, "answers", `A fetch gets ${highWatermark}`);
    await new Promise<void>((resolve) => later(resolve));
    // A caller that is not sure whether it has been released may do it again.
    lease.release();
    lease.release();
  }

  async #wait(): Promise<void> {
    const { link, later } = this.#options;
    const gone = new AbortController();
    const answered = link.partitions.waitForData([this.#nextFetch()], {
      ...TERMS,
      signal: gone.signal,
    });
    later(() => gone.abort());
    await answered;
  }

  #send(): Promise<void> {
    const { random, link, bytes } = this.#options;
    const number = ++this.last;
    link.send({ number, content: filled(number, random.below(bytes / 3)) } satisfies SentValue);
    return Promise.resolve();
  }

  #nextFetch() {
    const wish = { fetchOffset: 0, leaderEpoch: 0, lastFetchedEpoch: 0, bytesMax: 1 };
    return { topicId: TOPIC, partition: ++this.last, ...wish };
  }
}
