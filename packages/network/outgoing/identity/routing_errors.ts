// Detects a wrong node that does not verify its id: it keeps rejecting requests that the metadata
// routes to it. After a real change of leader, the sender soon stops sending them.

import type { Clock } from "@odradek/base";
import { errorCode, type ErrorName, errorName } from "@odradek/protocol/errors";

const NAMES: readonly ErrorName[] = [
  "NOT_LEADER_OR_FOLLOWER",
  "NOT_COORDINATOR",
  "NOT_CONTROLLER",
  "INVALID_VOTER_KEY",
];
const CODES: ReadonlySet<unknown> = new Set(NAMES.map((name) => errorCode(name)));
/** An error is persistent once it has occurred this often, over at least this time. */
const PERSISTENT = { count: 5, ms: 5000 };
/** Errors that are further apart are unrelated. */
const GAP_MS_MAX = 30_000;
const SUBJECTS_MAX = 1000;

/** The fields by which the parts of a response name their topic, partition or group. */
const KEYS = ["name", "topic", "topicId", "index", "partition", "partitionIndex", "groupId"];

type Struct = Readonly<Record<string, unknown>>;

interface Streak {
  readonly firstMs: number;
  lastMs: number;
  count: number;
}

export class RoutingErrors {
  readonly #clock: Clock;
  /** By API, and by topic and partition if the error has them. */
  readonly #streaks = new Map<string, Streak>();
  #prunedMs = 0;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** Records the routing errors of a response, and returns one that has become persistent. */
  persistentIn(api: string, response: unknown): ErrorName | undefined {
    return this.#search(response as Struct, [{ name: api }]);
  }

  #search(struct: Struct, parents: Struct[]): ErrorName | undefined {
    const code = struct["errorCode"] ?? struct["partitionErrorCode"];
    if (CODES.has(code)) {
      const subject = [...parents, struct].flatMap((one) => KEYS.map((key) => one[key])).join();
      return this.#record(subject) ? errorName(code as number) : undefined;
    }
    let found: ErrorName | undefined;
    parents.push(struct);
    for (const key in struct) {
      const parts = struct[key];
      if (!Array.isArray(parts) || typeof parts[0] !== "object") continue;
      for (const part of parts) found ??= this.#search(part as Struct, parents);
    }
    parents.pop();
    return found;
  }

  /** Returns whether the subject's errors are persistent. */
  #record(subject: string): boolean {
    const nowMs = this.#clock.monotonic();
    if (nowMs - this.#prunedMs > PERSISTENT.ms) this.#prune(nowMs);
    const streak = this.#streaks.get(subject) ?? { firstMs: nowMs, lastMs: nowMs, count: 0 };
    if (this.#streaks.size < SUBJECTS_MAX) this.#streaks.set(subject, streak);
    streak.lastMs = nowMs;
    return ++streak.count >= PERSISTENT.count && nowMs - streak.firstMs >= PERSISTENT.ms;
  }

  #prune(nowMs: number): void {
    this.#prunedMs = nowMs;
    for (const [subject, { lastMs }] of this.#streaks) {
      if (nowMs - lastMs > GAP_MS_MAX) this.#streaks.delete(subject);
    }
  }
}
