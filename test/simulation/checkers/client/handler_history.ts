// Records every attempt of every handler, and checks the guarantees of at-least-once processing:
// no loss, no repetition without a cause, the order of each key, and one handler per key.

import type { Disturbances } from "../../client/disturbances.ts";
import { isExactlyOnce, type Plan } from "../../client/plan.ts";
import { hasOversizedOutput } from "../../client/topics.ts";
import type { World } from "../../world/world.ts";
import type { Position } from "./member_control.ts";
import { idOf, type InputRecord } from "./write_history.ts";

/** "timed out": the work was completed, but late. "aborted": the handler returned half done. */
export type AttemptResult = "done" | "failed" | "timed out" | "aborted";

interface RecordHistory extends Position {
  /** Steps order the events within one millisecond. */
  readonly firstStep: number;
  /** The step at which it was first completed, or had used all its attempts. */
  finalStep?: number;
  isCompleted: boolean;
  failures: number;
  /** The member that has it as done, and since when. */
  done?: { readonly member: string; readonly atMs: number };
}

/** Offsets of one partition that a seek makes the group process again. */
interface Rewind extends Position {
  readonly end: number;
}

interface RunningAttempt {
  readonly member: string;
  readonly record: InputRecord;
  readonly sinceMs: number;
}

export interface HandlerHistoryOptions {
  readonly plan: Plan;
  readonly disturbances: Disturbances;
}

export class HandlerHistory {
  attempts = 0;
  readonly #world: World;
  readonly #options: HandlerHistoryOptions;
  readonly #records = new Map<number, RecordHistory>();
  readonly #running = new Set<RunningAttempt>();
  readonly #rewinds: Rewind[] = [];
  #step = 0;

  constructor(world: World, options: HandlerHistoryOptions) {
    this.#world = world;
    this.#options = options;
  }

  /** Records the start of an attempt. The returned function records its end. */
  begin(member: string, record: InputRecord): (result: AttemptResult) => void {
    const { clock } = this.#world;
    const attempt = { member, record, sinceMs: clock.monotonic() };
    const history = this.#historyOf(record);
    this.attempts++;
    this.#expectAlone(attempt);
    this.#expectNoRepetition(attempt, history);
    this.#running.add(attempt);
    return (result) => {
      if (!this.#running.delete(attempt) || result === "aborted") return;
      if (result === "done") history.done = { member, atMs: clock.monotonic() };
      else history.failures++;
      if (result !== "failed") history.isCompleted = true;
      const isFinal = history.isCompleted || history.failures >= this.#options.plan.maxAttempts;
      if (isFinal) history.finalStep ??= ++this.#step;
    };
  }

  /** After a seek, the records that were delivered from this offset on may be processed again. */
  rewind({ partition, offset }: Position, position: number): void {
    const started = [...this.#records.values()].filter((one) => one.partition === partition);
    const end = Math.max(position, ...started.map((one) => one.offset + 1));
    this.#rewinds.push({ partition, offset, end });
  }

  /** The handlers of a process end with it. */
  forget(member: string): void {
    for (const attempt of this.#running)
      if (attempt.member === member) this.#running.delete(attempt);
  }

  expectIdle(member: string): void {
    const isIdle = [...this.#running].every((attempt) => attempt.member !== member);
    this.#world.expect(isIdle, "termination", () => `close() of ${member} left a handler running`);
  }

  checkDeadLetters(deadLetters: readonly InputRecord[]): void {
    const { application, maxAttempts } = this.#options.plan;
    const seen = new Set<number>();
    for (const id of deadLetters.map(idOf)) {
      const history = this.#records.get(id);
      const failures = history?.failures ?? 0;
      const isRewound = history !== undefined && this.#isRewound(history);
      const isDue =
        failures >= maxAttempts || (application === "processor" && hasOversizedOutput(id));
      const early = `Record ${id} is a dead letter after ${failures} of ${maxAttempts} attempts`;
      this.#world.expect(isDue, "loss", () => early);
      const twice = `Record ${id} is a dead letter twice`;
      this.#world.expect(isRewound || !seen.has(id), "duplicates", () => twice);
      seen.add(id);
    }
  }

  check(inputs: readonly InputRecord[], deadLetters: readonly InputRecord[]): void {
    const world = this.#world;
    const dead = new Set(deadLetters.map(idOf));
    for (const id of inputs.map(idOf)) {
      const isProcessed = this.#records.get(id)?.isCompleted === true || dead.has(id);
      world.expect(isProcessed, "loss", () => `Record ${id} was committed but not processed`);
    }
    const previous = new Map<unknown, number>();
    for (const record of inputs) {
      const [id, before] = [idOf(record), previous.get(this.#laneOf(record))];
      previous.set(this.#laneOf(record), id);
      if (before === undefined) continue;
      const ended = this.#records.get(before)?.finalStep ?? Number.POSITIVE_INFINITY;
      const started = this.#records.get(id)?.firstStep ?? 0;
      world.expect(ended < started, "order", () => `Record ${id} started before ${before} ended`);
    }
  }

  #historyOf(record: InputRecord): RecordHistory {
    const { partition, offset } = record;
    const history = this.#records.get(idOf(record)) ?? {
      partition,
      offset,
      firstStep: ++this.#step,
      isCompleted: false,
      failures: 0,
    };
    this.#records.set(idOf(record), history);
    return history;
  }

  #isRewound({ partition, offset }: Position): boolean {
    return this.#rewinds.some(
      (one) => one.partition === partition && one.offset <= offset && offset < one.end,
    );
  }

  /** Records of one lane are processed sequentially. */
  #laneOf({ key, partition }: InputRecord): unknown {
    return this.#options.plan.order === "key" ? key : partition;
  }

  /** A member that was cut off cannot stop a running handler before the next owner starts. */
  #expectAlone({ member, record }: RunningAttempt): void {
    const { disturbances } = this.#options;
    for (const other of this.#running) {
      if (this.#laneOf(other.record) !== this.#laneOf(record)) continue;
      const isExcused =
        other.member !== member &&
        (disturbances.affected(other.member, other.sinceMs) || disturbances.affected(member));
      const first = `${other.member} is processing record ${idOf(other.record)}`;
      const message = `${member} starts record ${idOf(record)} while ${first}`;
      this.#world.expect(isExcused, "one_handler", () => message);
    }
  }

  /** Exactly-once applications repeat handlers after an abort; their output is checked instead. */
  #expectNoRepetition({ member, record }: RunningAttempt, history: RecordHistory): void {
    const { plan, disturbances } = this.#options;
    const { done } = history;
    if (done === undefined || this.#isRewound(record) || isExactlyOnce(plan.application)) return;
    const isExcused = [done.member, member].some((one) => disturbances.affected(one, done.atMs));
    const message = `${member} repeats record ${idOf(record)} of ${done.member} without a fault`;
    this.#world.expect(isExcused, "duplicates", () => message);
  }
}
