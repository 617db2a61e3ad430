// Takes periodic decisions, which no request triggers, while this node is the active controller:
// elections, and the removal of delegation tokens that have ended.

import { type Clock, reason, type Timer } from "@odradek/base";
import type { ResolvedConfig } from "@odradek/metadata/configs/mod";
import type { Logger } from "@odradek/network";
import { Refusal } from "@odradek/protocol/refusal";
import type { Controller } from "./controller.ts";
import { BATCH_RECORDS_MAX, type Decide } from "./decide/decision.ts";
import { decideRemoveExpiredTokens } from "./decide/delegation_tokens.ts";
import {
  decidePreferredElections,
  decideUncleanElections,
  ELECTIONS_MAX,
} from "./decide/periodic_elections.ts";

export interface PeriodicDecisionsOptions {
  readonly controller: Pick<Controller, "decide">;
  readonly config: ResolvedConfig;
  readonly clock: Clock;
  readonly logger: Pick<Logger, "info" | "warn">;
}

interface Task {
  readonly everyMs: number;
  /** The reply: how much was changed. */
  readonly decision: Decide<number>;
  /** The most that one decision changes. After so much the next one follows at once. */
  readonly countMax: number;
  /** The line to log after a change. */
  readonly done: (count: number) => string;
  /** Begins the line to log after a failure. */
  readonly failed: string;
}

const S = 1000;
const ELECTION = { countMax: ELECTIONS_MAX, failed: "Periodic leader election failed" };

export class PeriodicDecisions {
  readonly #options: PeriodicDecisionsOptions;
  readonly #tasks: readonly Task[];
  readonly #timers = new Map<Task, Timer>();
  #isActive = false;

  constructor(options: PeriodicDecisionsOptions) {
    const { config } = options;
    this.#options = options;
    const preferred: Task = {
      everyMs: config.value("leader.imbalance.check.interval.seconds") * S,
      decision: decidePreferredElections,
      ...ELECTION,
      done: (count) => `Elected the preferred leader for ${count} partitions`,
    };
    const unclean: Task = {
      everyMs: config.value("unclean.leader.election.interval.ms"),
      decision: decideUncleanElections,
      ...ELECTION,
      done: (count) =>
        `Elected an unclean leader for ${count} partitions, which may have lost records`,
    };
    const tokens: Task = {
      everyMs: config.value("delegation.token.expiry.check.interval.ms"),
      decision: decideRemoveExpiredTokens,
      countMax: BATCH_RECORDS_MAX,
      done: (count) => `Removed ${count} expired delegation tokens`,
      failed: "Cannot remove expired delegation tokens",
    };
    const all = [preferred, unclean, tokens];
    const isWanted = config.value("auto.leader.rebalance.enable");
    this.#tasks = isWanted ? all : all.filter((task) => task !== preferred);
  }

  /** This node has become the active controller, or is it no more. */
  activity(isActive: boolean): void {
    this.#isActive = isActive;
    for (const timer of this.#timers.values()) timer.cancel();
    this.#timers.clear();
    if (isActive) for (const task of this.#tasks) this.#plan(task, task.everyMs);
  }

  stop(): void {
    this.activity(false);
  }

  #plan(task: Task, inMs: number): void {
    this.#timers.set(
      task,
      this.#options.clock.schedule(inMs, () => void this.#carryOut(task)),
    );
  }

  async #carryOut(task: Task): Promise<void> {
    const { controller, logger } = this.#options;
    let count = 0;
    try {
      count = await controller.decide((next, given) => task.decision(next, given));
      if (count > 0) logger.info(task.done(count));
    } catch (error) {
      if (!(error instanceof Refusal)) throw error;
      // The new active controller takes the decision.
      logger.warn({ err: error }, `${task.failed}: ${reason(error)}`);
    }
    if (this.#isActive) this.#plan(task, count >= task.countMax ? 0 : task.everyMs);
  }
}
