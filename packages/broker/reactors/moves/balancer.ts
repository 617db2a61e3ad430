// Runs on reactor 0: samples the load of all reactors, and moves partitions to where `policy.ts`
// wants them. A coordinator reloads its state when its partition moves, as after a leader change.
// Partitions of internal topics therefore move only once: to their homes, if reactor 0 stays
// saturated although it has no user partition left to give away. Transaction coordinators stay.

import { idKeyOf, type NodeId, type PartitionRef, reason, type Timer } from "@odradek/base";
import { exponentialBackoff } from "@odradek/base/async/backoff";
import type { Steps } from "@odradek/base/steps";
import type { ClusterImage } from "@odradek/metadata";
import type { Logger } from "@odradek/network";
import { TurnBudget } from "../../calls/turn_budget.ts";
import { internalTopic, TRANSACTIONS_TOPIC } from "../../cluster/internal_topics/definitions.ts";
import type { BalancerTotals } from "../../metrics/balancer_totals.ts";
import { homeOf, type Ownership } from "../ownership.ts";
import type { ReactorLoad } from "./load_board.ts";
import { type MoveOptions, movePartitions } from "./move.ts";
import { type BalancingOptions, BalancingPolicy, type Split } from "./policy.ts";
import type { Move } from "./service.ts";
import { ReactorStopped } from "../../calls/reactor_stopped.ts";

export interface BalancerOptions extends MoveOptions {
  readonly nodeId: NodeId;
  readonly balancing: BalancingOptions;
  /** As `LoadBoard.read`. */
  readonly loads: () => readonly ReactorLoad[] | undefined;
  /** While it returns false, all partitions return to their homes. */
  readonly isEnabled: () => boolean;
  readonly ownership: Ownership;
  readonly image: () => ClusterImage;
  readonly logger: Pick<Logger, "error" | "info" | "debug">;
  /** As `MainThread.startSpares`. Undefined: all reactors have started with the node. */
  readonly startSpares: (() => Promise<boolean>) | undefined;
}

/** Each failed attempt may hold writes, so the intervals between them double up to this number. */
const RETRY_INTERVALS_MAX = 64;

export class Balancer {
  readonly #options: BalancerOptions;
  #policy: BalancingPolicy;
  /** The partitions that a split has taken from their homes, by `idKeyOf`. */
  readonly #splits = new Map<string, PartitionRef & { readonly owner: number }>();
  /** The topics for which all partitions were in place; undefined after a change of the layout. */
  #placed: ClusterImage["topics"] | undefined;
  /** Why the layout has changed, until that is logged. */
  #cause: string | undefined;
  #retry = { inIntervals: 0, count: 0 };
  /** Whether partitions were gathered since the layout last changed. */
  #hasGathered = false;
  /** Whether the other reactors have yet to start. */
  #isAlone: boolean;
  #failedStarts = 0;
  #emptySplits = 0;
  #areCoordinatorsSpread = false;
  #suspensions = 0;
  #moving: Promise<unknown> = Promise.resolve();
  #timer: Timer | undefined;
  #isStopped = false;
  #partitionMoves = 0;
  #postponedMoves = 0;

  constructor(options: BalancerOptions) {
    this.#options = options;
    this.#isAlone = options.startSpares !== undefined;
    this.#policy = new BalancingPolicy(options.balancing, this.#isAlone);
  }

  /** Whether reactor 0 has, or is about to get, the partitions of all reactors. */
  get isGathered(): boolean {
    return this.#isAlone || this.#hasGathered;
  }

  get totals(): BalancerTotals {
    return {
      partitionMoves: this.#partitionMoves,
      postponedMoves: this.#postponedMoves,
      gatheredLayouts: this.isGathered ? 1 : 0,
      failedReactorStarts: this.#failedStarts,
    };
  }

  start(): void {
    if (this.#isStopped) return;
    const { clock, balancing } = this.#options;
    this.#timer = clock.schedule(balancing.intervalMs, () => {
      this.#balance().then(
        () => this.start(),
        (error: unknown) => {
          // Another reactor has stopped, and with it the node.
          if (!(error instanceof ReactorStopped)) throw error;
        },
      );
    });
  }

  stop(): void {
    this.#isStopped = true;
    this.#timer?.cancel();
  }

  /** Resolves when every partition has exactly one owner. That lasts until `resume`. */
  async suspend(): Promise<void> {
    this.#suspensions++;
    await this.#moving;
  }

  resume(): void {
    this.#suspensions--;
  }

  async #balance(): Promise<void> {
    const loads = this.#options.loads();
    if (loads === undefined) return;
    if (this.#options.isEnabled()) {
      await this.#follow(loads);
      if (!this.#policy.mayMove) return;
    } else if (this.#policy.isGathered || this.#splits.size > 0) {
      this.#policy = new BalancingPolicy(this.#options.balancing);
      this.#splits.clear();
      this.#changed("back to their home reactors: balancing is disabled");
    }
    if (--this.#retry.inIntervals > 0) return;
    if (this.#isAlone && !this.#policy.isGathered) await this.#startSpares();
    if (!this.#isAlone) await this.#place();
  }

  async #startSpares(): Promise<void> {
    const { startSpares, count, logger } = this.#options;
    try {
      if (!(await startSpares?.())) return;
      this.#isAlone = false;
      logger.info(`Started the remaining reactors: ${count} are in use`);
    } catch (error) {
      this.#failedStarts++;
      this.#retry.inIntervals = RETRY_INTERVALS_MAX;
      logger.error(`Cannot start more reactors, so one keeps all partitions: ${reason(error)}`);
    }
  }

  async #follow(loads: readonly ReactorLoad[]): Promise<void> {
    const wasGathered = this.#policy.isGathered;
    const split = this.#policy.observe(loads);
    if (this.#policy.isGathered !== wasGathered) {
      this.#splits.clear();
      const cause = wasGathered
        ? "to their home reactors: a reactor is saturated"
        : "to reactor 0: one reactor can handle the load";
      return this.#changed(cause);
    }
    if (split !== undefined && !this.#isAlone) return await this.#split(split);
    for (const [key, { topicId, partition, owner }] of this.#splits) {
      const home = homeOf(topicId, partition, this.#options.count);
      if (!this.#policy.isQuiet(home) || !this.#policy.isQuiet(owner)) continue;
      this.#splits.delete(key);
      this.#changed("back to their home reactors: the load there has dropped");
    }
  }

  async #split({ from, to, share }: Split): Promise<void> {
    const partitions = await this.#options.moves.busiest({ thread: from }, share);
    if (partitions.length === 0) {
      if (from === 0) this.#spreadCoordinators();
      return;
    }
    for (const one of partitions) this.#splits.set(idKeyOf(one), { ...one, owner: to });
    this.#changed(`from reactor ${from}, which is saturated, to reactor ${to}`);
  }

  #spreadCoordinators(): void {
    if (this.#areCoordinatorsSpread) return;
    if (++this.#emptySplits < this.#options.balancing.emptySplitsMax) return;
    this.#areCoordinatorsSpread = true;
    this.#changed("of coordinators to their home reactors: reactor 0 stays saturated");
  }

  #changed(cause: string): void {
    this.#emptySplits = 0;
    this.#cause = cause;
    this.#placed = undefined;
    this.#hasGathered = false;
    this.#retry = { inIntervals: 0, count: 0 };
  }

  /** Moves the partitions that are not where the layout puts them. */
  async #place(): Promise<void> {
    const image = this.#options.image();
    if (image.topics === this.#placed) return;
    this.#hasGathered = this.#policy.isGathered;
    let [moved, postponed] = [0, 0];
    let isComplete = true;
    const planning = new TurnBudget(this.#options.clock).run(this.#plan(image));
    for (const move of planning instanceof Promise ? await planning : planning) {
      isComplete = this.#suspensions === 0 && !this.#isStopped;
      if (!isComplete) break;
      const moving = movePartitions(move, this.#options);
      this.#moving = moving.catch(() => undefined);
      const count = await moving;
      moved += count;
      postponed += move.partitions.length - count;
    }
    this.#report(moved, postponed);
    if (isComplete && postponed === 0) this.#placed = image.topics;
    const count = moved > 0 ? 0 : this.#retry.count;
    this.#retry =
      postponed === 0
        ? { inIntervals: 0, count: 0 }
        : { inIntervals: exponentialBackoff(count, 1, RETRY_INTERVALS_MAX), count: count + 1 };
  }

  #report(moved: number, postponed: number): void {
    this.#partitionMoves += moved;
    this.#postponedMoves += postponed;
    if (moved === 0) return;
    const { logger } = this.#options;
    const what = `Moved ${moved} ${moved === 1 ? "partition" : "partitions"}`;
    if (this.#cause === undefined) logger.debug(`${what} between reactors`);
    else logger.info(`${what} ${this.#cause}`);
    this.#cause = undefined;
  }

  *#plan({ topics }: ClusterImage): Steps<Move[]> {
    const { nodeId, ownership, count, balancing } = this.#options;
    const moves: Move[] = [];
    /** By pair of reactors: the partitions of its last move. */
    const open = new Map<number, PartitionRef[]>();
    for (const { id: topicId, name, partitions } of topics.values()) {
      yield;
      const isInternal = internalTopic(name) !== undefined;
      if (isInternal && !this.#areCoordinatorsSpread) continue;
      // A move keeps the coordinator epoch. A marker that was sent before it would not be fenced,
      // and could end the producer's next transaction.
      if (name === TRANSACTIONS_TOPIC.name) continue;
      for (const { partition, replicas } of partitions) {
        if (!replicas.includes(nodeId)) continue;
        const from = ownership.ownerOf(topicId, partition);
        const to = isInternal
          ? homeOf(topicId, partition, count)
          : this.#targetOf({ topicId, partition });
        if (from === to) continue;
        let batch = open.get(from * count + to);
        if (batch === undefined || batch.length === balancing.partitionsPerMove) {
          batch = [];
          open.set(from * count + to, batch);
          moves.push({ partitions: batch, from, to });
        }
        batch.push({ topicId, partition });
      }
    }
    return moves;
  }

  #targetOf(ref: PartitionRef): number {
    if (this.#policy.isGathered) return 0;
    const split = this.#splits.size === 0 ? undefined : this.#splits.get(idKeyOf(ref));
    return split?.owner ?? homeOf(ref.topicId, ref.partition, this.#options.count);
  }
}
