// Continuous balancing on the active controller: fills new brokers, relieves nearly full ones, and
// replaces the replicas of dead ones. It starts moves only after the cluster has been healthy for a
// while. All of its timers begin again when another controller becomes active.

import { type Clock, type NodeId, reason, safeInteger, type Timer } from "@odradek/base";
import type { Steps } from "@odradek/base/steps";
import type { ClusterImage } from "@odradek/metadata";
import {
  type BalancingSettings,
  balancingSettings,
  reportedDirectories,
} from "@odradek/metadata/balancing/continuous";
import type { BalanceDirectory } from "@odradek/metadata/balancing/types";
import type { ResolvedConfig } from "@odradek/metadata/configs/mod";
import type { Logger } from "@odradek/network";
import type { BrokerLoadRequest } from "@odradek/protocol/messages/odradek/broker_load";
import { Refusal } from "@odradek/protocol/refusal";
import type { Controller } from "../controller.ts";
import type { Circumstances, SlicedDecision } from "../decide/decision.ts";
import { checkBrokerEpoch } from "../decide/register_broker.ts";
import { activeBrokers, type BalancingHealth, healthOf } from "./health.ts";
import { Ledger } from "./ledger.ts";
import { type ContinuousPlan, planMoves } from "./planning.ts";
import { type QueuedMove, Round } from "./round.ts";
import { StalledMoves } from "./stalls.ts";

export interface ClusterBalancerOptions {
  readonly controller: Pick<Controller, "decide" | "image" | "isActive">;
  /** The node's configuration, with the committed dynamic values. */
  readonly config: () => ResolvedConfig;
  readonly clock: Clock;
  readonly logger: Pick<Logger, "info" | "warn" | "debug">;
}

interface LoadReport {
  readonly brokerEpoch: number;
  readonly receivedMs: number;
  readonly directories: readonly BalanceDirectory[];
}

const ROUND_MS = 5000;
/** Sizes rise and fall with retention. A partition that has moved ignores that for this long. */
const PINNED_MS = 6 * 3_600_000;
/** A report is too old when this many later ones are missing. */
const REPORTS_MISSED_MAX = 3;
/** A move that makes no progress for so many stable periods is cancelled. */
const STALLED_PERIODS = 3;

/** All times are monotonic milliseconds. */
class Term {
  readonly reports = new Map<NodeId, LoadReport>();
  readonly downSinceMs = new Map<NodeId, number>();
  /** When each partition last moved for the sake of balance, by name. */
  readonly movedMs = new Map<string, number>();
  readonly stalls = new StalledMoves();
  queue: QueuedMove[] = [];
  /** The plan that is being computed. Clearing this abandons it. */
  planning: Steps<ContinuousPlan> | undefined;
  /** The dead brokers that the queue was planned for. */
  dead: readonly NodeId[] = [];
  /** Undefined while the cluster is unhealthy. */
  healthySinceMs: number | undefined;
  /** When a reassignment of the balancer was last seen in progress. */
  busyMs = -Infinity;
  nextPlanMs = -Infinity;
  /** Whether the cluster is healthy and has been so for the stable period. */
  isStable = false;
  obstacle: string | undefined;
}

export class ClusterBalancer {
  readonly #options: ClusterBalancerOptions;
  #term = new Term();
  #timer: Timer | undefined;

  constructor(options: ClusterBalancerOptions) {
    this.#options = options;
  }

  /** Called when this node becomes the active controller, and when it no longer is. */
  activity(isActive: boolean): void {
    this.#timer?.cancel();
    this.#term = new Term();
    if (isActive) this.#schedule();
  }

  stop(): void {
    this.activity(false);
  }

  /** Returns whether the broker may move replicas between its disks. Throws Refusal. */
  reported({ brokerId, brokerEpoch, directories }: BrokerLoadRequest): boolean {
    const { controller, config, clock } = this.#options;
    if (!controller.isActive) throw new Refusal("NOT_CONTROLLER");
    checkBrokerEpoch(controller.image, brokerId, brokerEpoch);
    if (!balancingSettings(config()).isEnabled) return false;
    this.#term.reports.set(brokerId as NodeId, {
      brokerEpoch: safeInteger(brokerEpoch),
      receivedMs: clock.monotonic(),
      directories: reportedDirectories(directories),
    });
    return this.#term.isStable;
  }

  #schedule(): void {
    this.#timer = this.#options.clock.schedule(ROUND_MS, () => {
      this.#schedule();
      void this.#attempt();
    });
  }

  async #attempt(): Promise<void> {
    const { controller, config, logger } = this.#options;
    const settings = balancingSettings(config());
    if (!settings.isEnabled) this.#term = new Term();
    if (!settings.isEnabled && new Ledger(controller.image).isEmpty) return;
    try {
      await controller.decide((next, given) => this.#decide(next, given, settings));
    } catch (error) {
      if (!(error instanceof Refusal)) throw error;
      // The next active controller continues from the ledger.
      logger.debug(`Cannot continue balancing: ${reason(error)}`);
    }
  }

  *#decide(
    image: ClusterImage,
    given: Circumstances,
    settings: BalancingSettings,
  ): SlicedDecision<undefined> {
    const round = new Round(image, given);
    const own = round.finish();
    const health = settings.isEnabled ? yield* healthOf(image, own) : undefined;
    const term = this.#term;
    const nowMs = this.#options.clock.monotonic();
    if (round.inFlight.length > 0) term.busyMs = nowMs;
    if (settings.isEnabled) this.#cancelStalled(round, settings);
    if (health !== undefined && this.#mayStart(health, settings)) {
      if (round.inFlight.length + term.queue.length === 0) this.#plan(image, settings);
      term.queue = round.start(term.queue);
      if (round.copied.length > 0) term.busyMs = nowMs + ROUND_MS;
      for (const { topic, partition } of term.dead.length === 0 ? round.copied : []) {
        term.movedMs.set(`${topic}-${partition}`, nowMs);
      }
    }
    return { records: round.records(settings.bytesPerSecond), reply: undefined };
  }

  #cancelStalled(round: Round, { stableMs }: BalancingSettings): void {
    const { clock, logger } = this.#options;
    const term = this.#term;
    const [nowMs, timeoutMs] = [clock.monotonic(), STALLED_PERIODS * stableMs];
    const loadOf = (id: NodeId) => term.reports.get(id)?.directories;
    for (const move of term.stalls.stalled(round.inFlight, { loadOf, nowMs, timeoutMs })) {
      if (!round.cancel(move)) continue;
      const name = `${move.topic}-${move.partition}`;
      term.movedMs.set(name, nowMs);
      logger.warn(
        `Continuous balancing cancels the move of ${name} to broker ${move.adding.join(", ")}, ` +
          "which does not catch up: check its disk, or raise odradek.balancing.bytes.per.second",
      );
    }
  }

  #mayStart({ down, obstacle: other }: BalancingHealth, settings: BalancingSettings): boolean {
    const term = this.#term;
    const nowMs = this.#options.clock.monotonic();
    for (const id of term.downSinceMs.keys()) if (!down.has(id)) term.downSinceMs.delete(id);
    for (const id of down) term.downSinceMs.set(id, term.downSinceMs.get(id) ?? nowMs);
    const recent = [...term.downSinceMs].find(([, ms]) => nowMs - ms < settings.deadBrokerMs);
    const obstacle = recent === undefined ? other : `broker ${recent[0]} is down`;
    if (obstacle !== undefined && term.obstacle === undefined) {
      this.#options.logger.info(`Continuous balancing pauses: ${obstacle}`);
    }
    term.obstacle = obstacle;
    const dead = [...down].sort((a, b) => a - b);
    if (obstacle !== undefined || dead.join() !== term.dead.join()) {
      term.queue = [];
      term.planning = undefined;
      term.dead = dead;
      term.nextPlanMs = -Infinity;
      term.healthySinceMs = undefined;
    }
    if (obstacle === undefined) term.healthySinceMs ??= nowMs;
    const isRepair = obstacle === undefined && dead.length > 0;
    term.isStable = !isRepair && nowMs - (term.healthySinceMs ?? nowMs) >= settings.stableMs;
    return isRepair || term.isStable;
  }

  /** Starts to compute a plan, if one is due. A later round starts its moves. */
  #plan(image: ClusterImage, settings: BalancingSettings): void {
    const { clock } = this.#options;
    const { reportMs, maxDiskUsage } = settings;
    const term = this.#term;
    const nowMs = clock.monotonic();
    if (nowMs < term.nextPlanMs || term.planning !== undefined) return;
    // The free space in an older report would not reflect the last moves.
    const loads = this.#loadsSince(
      image,
      Math.max(term.busyMs, nowMs - REPORTS_MISSED_MAX * reportMs),
    );
    if (loads === undefined) return;
    for (const [name, ms] of term.movedMs) if (nowMs - ms >= PINNED_MS) term.movedMs.delete(name);
    const { dead, movedMs: pinned } = term;
    const planning = planMoves(image, { loads, dead, pinned, maxDiskUsage });
    term.planning = planning;
    // Heartbeats and fetches are served between two steps.
    const advance = (): void => {
      if (this.#term !== term || term.planning !== planning) return;
      const step = planning.next();
      if (step.done === true) this.#adopt(step.value, settings);
      else clock.soon(advance);
    };
    clock.soon(advance);
  }

  #adopt(plan: ContinuousPlan, { stableMs, reportMs }: BalancingSettings): void {
    const { clock, logger } = this.#options;
    const { moves, unplaceable, isPartial, safeMoves: safe } = plan;
    const term = this.#term;
    const { dead } = term;
    term.planning = undefined;
    term.nextPlanMs = clock.monotonic() + (isPartial ? reportMs : stableMs);
    term.queue = moves.map(({ topic, partition, from: expected, to: target }) => {
      return { topic, partition, expected, target };
    });
    const purpose =
      dead.length > 0 ? `to replace broker ${dead.join(", ")}` : "to even out the load";
    if (safe > 0) logger.info(`Continuous balancing reassigns ${safe} partitions ${purpose}`);
    const stuck = unplaceable.length + moves.length - safe;
    if (stuck === 0 || dead.length === 0) return;
    logger.warn(
      `Continuous balancing cannot reassign ${stuck} partitions ${purpose}: they have no leader, ` +
        "or no other broker has the space and a suitable rack; see odradek decommission",
    );
  }

  /** Undefined unless every active broker has reported since that time. */
  #loadsSince(image: ClusterImage, sinceMs: number) {
    const { reports } = this.#term;
    const active = activeBrokers(image);
    for (const id of reports.keys()) if (!active.has(id)) reports.delete(id);
    const loads = new Map<NodeId, readonly BalanceDirectory[]>();
    for (const id of active) {
      const report = reports.get(id);
      if (report === undefined || report.brokerEpoch !== image.brokers.get(id)?.epoch) return;
      if (report.receivedMs <= sinceMs) return;
      loads.set(id, report.directories);
    }
    return loads;
  }
}
