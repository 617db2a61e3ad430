// Runs the effects of one coordinator. Each is repeated until the driver has carried it out and the
// coordinator has decided the resulting command.

import { type Clock, reason, sleep } from "@odradek/base";
import { Refusal } from "@odradek/protocol/refusal";
import type { Replica } from "../../replica/replica.ts";
import type { Driver } from "../driver.ts";
import type { FoldTypes } from "../fold.ts";

export interface EffectsOptions<T extends FoldTypes> {
  readonly driver: Driver<T>;
  readonly partition: Replica;
  readonly leaderEpoch: () => number;
  readonly clock: Clock;
  readonly warn: (message: string, error: unknown) => void;
  /** Aborts when the state that asked for the effects is dropped. */
  readonly signal: AbortSignal;
  /** Decides a command. Throws Refusal while the log cannot take its records. */
  readonly decide: (command: T["command"]) => void;
}

const RETRY_MS = 500;

export class Effects<T extends FoldTypes> {
  readonly #options: EffectsOptions<T>;

  constructor(options: EffectsOptions<T>) {
    this.#options = options;
  }

  begin(effects: readonly T["effect"][]): void {
    for (const effect of effects) void this.#complete(effect);
  }

  async #complete(effect: T["effect"]): Promise<void> {
    const { driver, partition, leaderEpoch, decide, warn, signal } = this.#options;
    const term = { leaderEpoch: leaderEpoch(), signal };
    let isTold = false;
    const command = await this.#untilDone(
      () => driver.carryOut(effect, term, partition),
      (error) => {
        // One warning is enough: a broker may be down for long, with many effects waiting for it.
        if (!isTold) warn(`Retrying a failed coordinator operation: ${reason(error)}`, error);
        isTold = true;
        return true;
      },
    );
    if (command === undefined) return;
    await this.#untilDone(
      () => decide(command),
      (error) => {
        if (error instanceof Refusal) return true;
        warn(`Bug after a coordinator operation: ${reason(error)}`, error);
        return false;
      },
    );
  }

  /** Repeats `attempt` while `mayRepeat` allows it. Undefined: it has given up. */
  async #untilDone<Result>(
    attempt: () => Result | Promise<Result>,
    mayRepeat: (error: unknown) => boolean,
  ): Promise<Result | undefined> {
    const { clock, signal } = this.#options;
    while (!signal.aborted) {
      try {
        return await attempt();
      } catch (error) {
        if (signal.aborted || !mayRepeat(error)) break;
      }
      // Rejects only when the signal aborts.
      await sleep(clock, RETRY_MS, signal).catch(() => undefined);
    }
    return undefined;
  }
}
