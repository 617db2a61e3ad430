// The words that are counted by the Streams application, and what it tells of them: the counts of
// each word and window, one by one, 1, 2, 3 …

import { createHash } from "node:crypto";
import type { Producer } from "@odradek/client";
import type { RestartedProgram } from "../harness/restarted_program.ts";
import { pause } from "../harness/wait.ts";

const WORDS = "ash birch cedar elm fir hazel holly juniper larch lime maple oak".split(" ");
const WORDS_IN_LINE = 3;
const BURST_LINES = 5;
const LINE_EVERY_MS = 100;
/** As in the program. */
const WINDOW_MS = 10_000;
const PROGRESS_MS_MAX = 300_000;
const LOOK_MS = 100;

export class CountedWords {
  expected = 0;
  told = 0;
  readonly #producer: Producer;
  readonly #beganMs = Math.floor(Date.now() / WINDOW_MS) * WINDOW_MS;
  readonly #expected = new Map<string, number>();
  readonly #reported = new Map<string, number[]>();
  readonly #wrong: string[] = [];
  #lines = 0;

  constructor(producer: Producer) {
    this.#producer = producer;
  }

  /** Writes the kind of each word. By their time they are before all lines. */
  async writeKinds(): Promise<void> {
    const timestamp = this.#beganMs - WINDOW_MS;
    const records = WORDS.map((key) => ({ topic: "kinds", key, value: kindOf(key), timestamp }));
    await Promise.all(records.map((record) => this.#producer.send(record)));
  }

  /** Writes the lines in small bursts, so that the application works for some time. */
  async writeLines(count: number): Promise<void> {
    for (let left = count; left > 0; left -= BURST_LINES) {
      await this.#writeBurst(Math.min(left, BURST_LINES));
      await pause(LOOK_MS);
    }
  }

  /** A hash of all reported counts, by key and in order. It does not depend on the start time. */
  digest(): string {
    const lines = [...this.#reported].map(([key, counts]) => {
      const [word, windowMs] = key.split("@");
      return `${word}@${Number(windowMs) - this.#beganMs} ${counts.join()}`;
    });
    return createHash("sha256").update(lines.sort().join("\n")).digest("hex").slice(0, 16);
  }

  async #writeBurst(count: number): Promise<void> {
    const sent: Promise<unknown>[] = [];
    for (let i = 0; i < count; i++) {
      const timestamp = this.#beganMs + this.#lines * LINE_EVERY_MS;
      const words = wordsOf(this.#lines++);
      for (const word of words) this.#expect(word, timestamp);
      sent.push(this.#producer.send({ topic: "lines", value: words.join(" "), timestamp }));
    }
    await Promise.all(sent);
  }

  take(key: string, count: number): void {
    const next = this.#last(key) + 1;
    if (count !== next) this.#wrong.push(`${key} is ${count} where ${next} should be`);
    this.#reported.set(key, [...(this.#reported.get(key) ?? []), count]);
    this.told++;
  }

  /** Resolves when this many counts are reported. */
  async settle(count: number, programs: readonly RestartedProgram[]): Promise<void> {
    const deadline = Date.now() + PROGRESS_MS_MAX;
    while (this.told < count) {
      if (Date.now() > deadline) {
        const said = programs.map((program) => `${program.name}:\n${program.remarks}`).join("\n");
        throw new Error(`Only ${this.told} of ${this.expected} counts in time\n${said}`);
      }
      await pause(LOOK_MS);
    }
  }

  problems(): string[] {
    const other = [...this.#expected]
      .filter(([key, count]) => this.#last(key) !== count)
      .map(([key, count]) => `${key} ends with ${this.#last(key)}, not ${count}`);
    const unexpected = [...this.#reported.keys()]
      .filter((key) => !this.#expected.has(key))
      .map((key) => `${key} is reported, but was not written`);
    return [this.#wrong, other, unexpected].flatMap((problems) => problems.slice(0, 5));
  }

  #last(key: string): number {
    return this.#reported.get(key)?.at(-1) ?? 0;
  }

  #expect(word: string, timestamp: number): void {
    const key = `${kindOf(word)}-${word}@${Math.floor(timestamp / WINDOW_MS) * WINDOW_MS}`;
    this.#expected.set(key, (this.#expected.get(key) ?? 0) + 1);
    this.expected++;
  }
}

function kindOf(word: string): string {
  return word.length > 4 ? "long" : "short";
}

/** The same in every run, and in another mix in every line. */
function wordsOf(line: number): string[] {
  return Array.from(
    { length: WORDS_IN_LINE },
    (_, i) => WORDS[(line * (i + 1) + i * i) % WORDS.length] as string,
  );
}
