// The attempts and backoff of a queue: its options, else its group's configs, else the defaults.
// Workers in other languages follow only the group's configs, so these apply to all alike.

import { DELAY_MS_MAX } from "@odradek/protocol/queues/names";
import type { GroupConfigs, GroupKey } from "../jobs/group_configs.ts";

const DEFAULT_ATTEMPTS = 10;
const DEFAULT_INITIAL_MS = 1000;
/** Larger powers of two exceed every delay, and 0 times Infinity would be NaN. */
const DOUBLINGS_MAX = 64;

export type RetryLimits = Readonly<
  Record<"maxAttempts" | "initialMs" | "maxMs", number | undefined>
>;

export class RetrySchedule {
  readonly #given: RetryLimits;
  readonly #configs: Pick<GroupConfigs, "own">;

  constructor(given: RetryLimits, configs: Pick<GroupConfigs, "own">) {
    this.#given = given;
    this.#configs = configs;
  }

  get maxAttempts(): number {
    return this.#given.maxAttempts ?? this.#config("deliveryLimit") ?? DEFAULT_ATTEMPTS;
  }

  /** The wait after this many failures. It has no jitter, so a retry is never early. */
  backoffMs(failures: number): number {
    const { initialMs, maxMs } = this.#given;
    const firstMs = initialMs ?? this.#config("backoff") ?? DEFAULT_INITIAL_MS;
    const groupMaxMs = initialMs === undefined ? this.#config("backoffMax") : undefined;
    const doubledMs = firstMs * 2 ** Math.min(failures - 1, DOUBLINGS_MAX);
    return Math.min(doubledMs, maxMs ?? groupMaxMs ?? DELAY_MS_MAX, DELAY_MS_MAX);
  }

  #config(key: GroupKey): number | undefined {
    const text = this.#configs.own(key);
    return text === undefined ? undefined : Number(text);
  }
}
