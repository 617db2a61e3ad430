// Executes partition moves, a few per broker at a time, under a replication throttle. It adopts the
// reassignments that are in progress, so an interrupted run resumes with a new plan.

import type { TopicPartition } from "@odradek/base";
import { BrokerRefused, type Reassignment, unwrap } from "@odradek/client";
import type { PartitionMove } from "@odradek/metadata/balancing/types";
import { undoIfCancelled } from "../intent.ts";
import { type OperationContext, OperationFailed, waitUntil } from "../operation.ts";
import { partitionName } from "../snapshot/snapshot.ts";
import { counted, nodeNames, sizeText } from "../texts.ts";
import { CopyProgress } from "./copy_progress.ts";
import { electPreferred, readAssignments, readLiveBrokers, readResponding } from "./requests.ts";
import { StartPace } from "./start_pace.ts";
import { type Copying, isDeleted, Throttles } from "./throttles.ts";

export interface ExecuteMovesOptions {
  /** Per broker and direction; 0 means no limit, and no `StartPace`. Default: 50 MiB/s. */
  readonly throttleBytesPerSecond?: number | undefined;
  /** The replicas that one broker receives at a time. Default: 4. */
  readonly concurrency?: number | undefined;
  /** The topics whose reassignments and throttles it adopts. Default: all. */
  readonly topics?: readonly string[] | undefined;
}

export const DEFAULT_THROTTLE = 50 * 1024 * 1024;
export const DEFAULT_CONCURRENCY = 4;
/** A move below this size takes only a part of a broker's slot. */
const SMALL = { bytes: 1024 * 1024, slots: 1 / 8 };
const RENEW_THROTTLE_MS = 5000;
const STARTS_PER_POLL = 200;
/** How long a broker that receives replicas may be down: enough for a restart. */
export const DOWN_TIMEOUT_MS = 120_000;
/** How long the metadata of a broker may lag behind the controller. */
const METADATA_TIMEOUT_MS = 15_000;

/** A move that the controller has accepted. */
interface Started extends Copying {
  readonly target: readonly number[];
  readonly slots: number;
  /** When the controller no longer listed it. */
  endedMs?: number;
}

/**
 * Resolves when no reassignment is left, the preferred leaders are elected and the throttles are
 * removed. After an interruption, the moves in flight continue and remain throttled.
 */
export async function executeMoves(
  context: OperationContext,
  moves: readonly PartitionMove[],
  options: ExecuteMovesOptions = {},
): Promise<{ readonly moved: number }> {
  const { throttleBytesPerSecond: rate = DEFAULT_THROTTLE } = options;
  const throttles = await waitUntil(context, () => Throttles.read(context.cluster, options.topics));
  if (moves.length > 0) {
    const limit = rate === 0 ? "unthrottled" : `throttled to ${sizeText(rate)}/s per broker`;
    const count = `${moves.length} partition${moves.length === 1 ? "" : "s"}`;
    context.report({ type: "step", message: `Reassigning ${count}, ${limit}` });
  }
  const execution = new Execution(context, moves, { ...options, throttles });
  const running = waitUntil(context, async () => (await execution.advance()) || undefined);
  await undoIfCancelled(running, () => execution.undoLastRound());
  if (execution.failures.length === 0) return { moved: execution.moved };
  const lines = [...Map.groupBy(execution.failures, ({ reason }) => reason)].map(
    ([reason, some]) => `${counted("partition", some.map(partitionName))}: ${reason}`,
  );
  throw new OperationFailed(`Did not reassign ${lines.join("; ")}`);
}

/** Cancels reassignments in progress. Removes the throttles if none is left. */
export async function cancelMoves(
  { cluster, report }: OperationContext,
  partitions: readonly TopicPartition[] | "all",
  known?: Throttles,
): Promise<{ readonly cancelled: number }> {
  const { admin } = cluster;
  const moving = await admin.listReassignments(partitions);
  const cancels = moving.map(({ topic, partition }) => ({ topic, partition, replicas: null }));
  let cancelled = 0;
  for (const outcome of (await admin.alterReassignments(cancels)).values()) {
    const isOver = outcome !== true && outcome.error === "NO_REASSIGNMENT_IN_PROGRESS";
    if (!isOver && !isDeleted(outcome) && unwrap(outcome)) cancelled++;
  }
  if ((await admin.listReassignments("all")).length === 0) {
    const throttles = known ?? (await Throttles.read(cluster));
    const live = await readLiveBrokers(cluster);
    await throttles.clear(live, (message) => report({ type: "warning", message }));
  }
  return { cancelled };
}

/** `advance` may fail at any request with a retriable error, and is then called again. */
class Execution {
  moved = 0;
  readonly failures: (TopicPartition & { readonly reason: string })[] = [];
  readonly #context: OperationContext;
  readonly #options: ExecuteMovesOptions;
  readonly #throttles: Throttles;
  readonly #progress: CopyProgress;
  readonly #pace: StartPace;
  readonly #waiting: Map<string, PartitionMove>;
  readonly #started = new Map<string, Started>();
  readonly #downSinceMs = new Map<number, number>();
  #renewedMs = -Infinity;
  #lastRound: readonly TopicPartition[] = [];

  constructor(
    context: OperationContext,
    moves: readonly PartitionMove[],
    options: ExecuteMovesOptions & { readonly throttles: Throttles },
  ) {
    this.#context = context;
    this.#options = options;
    this.#throttles = options.throttles;
    this.#progress = new CopyProgress(context);
    const { throttleBytesPerSecond, concurrency = DEFAULT_CONCURRENCY } = options;
    this.#pace = new StartPace(throttleBytesPerSecond === 0 ? Infinity : concurrency);
    this.#waiting = new Map(moves.map((move) => [partitionName(move), move]));
  }

  /** Returns true when everything is done. */
  async advance(): Promise<boolean> {
    const { cluster, signal, report } = this.#context;
    this.#lastRound = [];
    const isBetweenRounds = this.#started.size === 0 && this.#waiting.size > 0;
    if (isBetweenRounds && !this.#pace.isDue(cluster.clock.monotonic())) return false;
    const live = await readLiveBrokers(cluster);
    const listed = await cluster.admin.listReassignments("all");
    this.#adopt(listed.filter(({ topic }) => this.#throttles.owns(topic)));
    await this.#finish(new Set(listed.map(partitionName)));
    signal.throwIfAborted();
    if (this.#waiting.size + this.#started.size === 0) {
      await this.#throttles.clear(live, (message) => report({ type: "warning", message }));
      return true;
    }
    await this.#start(live);
    this.#watchDestinations(live);
    const waitingBytes = this.#waiting.values().reduce((sum, { bytes }) => sum + bytes, 0);
    await this.#progress.update(this.#copying(), { live, waitingBytes });
    return false;
  }

  /** The client that has cancelled the run may not have seen its last moves and throttles. */
  async undoLastRound(): Promise<void> {
    await cancelMoves(this.#context, this.#lastRound, this.#throttles);
  }

  #adopt(listed: readonly Reassignment[]): void {
    for (const { topic, partition, replicas, adding: destinations, removing } of listed) {
      const name = partitionName({ topic, partition });
      const sources = replicas.filter((id) => !destinations.includes(id));
      const target = replicas.filter((id) => !removing.includes(id));
      const slots = this.#started.get(name)?.slots ?? 1;
      this.#started.set(name, { topic, partition, sources, destinations, target, slots });
    }
  }

  /** Confirms that the reassignments which the controller no longer lists have their target. */
  async #finish(listed: ReadonlySet<string>): Promise<void> {
    const { cluster } = this.#context;
    const ended = [...this.#started.values()].filter((one) => !listed.has(partitionName(one)));
    const nowMs = cluster.clock.monotonic();
    const assignments = await readAssignments(cluster, ended);
    const done = ended.filter((one) => isSame(assignments.get(partitionName(one)), one.target));
    await electPreferred(cluster, done);
    this.moved += done.length;
    for (const one of ended) {
      const name = partitionName(one);
      one.endedMs ??= nowMs;
      if (assignments.has(name) && !done.includes(one)) {
        if (nowMs - one.endedMs < METADATA_TIMEOUT_MS) continue;
        // Another client has cancelled it, and would not want the remaining moves either.
        this.#fail(one, "the reassignment was cancelled");
        for (const move of this.#waiting.values()) this.#fail(move, "another one was cancelled");
      }
      this.#started.delete(name);
    }
  }

  async #start(live: ReadonlySet<number>): Promise<void> {
    const { cluster, signal } = this.#context;
    const batch = await this.#stillSafe(await this.#stillValid(this.#nextBatch(live)), live);
    const names = new Set(batch.map(partitionName));
    const others = this.#copying().filter((one) => !names.has(partitionName(one)));
    const copying = [...others, ...batch].filter((one) => one.destinations.length > 0);
    if (copying.length > 0) {
      await this.#throttles.list(copying);
      await this.#limit(live, batch.length > 0);
    }
    signal.throwIfAborted();
    this.#lastRound = batch;
    const requests = batch.map((started) => ({ ...started, replicas: started.target, started }));
    for (const [{ started }, outcome] of await cluster.admin.alterReassignments(requests)) {
      const name = partitionName(started);
      if (outcome === true) {
        this.#started.set(name, started);
        this.#pace.started(started.slots * started.destinations.length, cluster.clock.monotonic());
      }
      if (outcome === true || isDeleted(outcome)) this.#waiting.delete(name);
      else if (outcome instanceof BrokerRefused && !outcome.isRetriable) {
        this.#fail(started, outcome.message);
      }
    }
  }

  async #limit(live: ReadonlySet<number>, isStarting: boolean): Promise<void> {
    const { cluster, report } = this.#context;
    if (isStarting || cluster.clock.monotonic() - this.#renewedMs >= RENEW_THROTTLE_MS) {
      await this.#throttles.renew(live);
      this.#renewedMs = cluster.clock.monotonic();
    }
    const { throttleBytesPerSecond: rate } = this.#options;
    const isDefault = rate === undefined;
    const kept = await this.#throttles.limit(live, rate ?? DEFAULT_THROTTLE, { isDefault });
    if (kept.length === 0) return;
    const message = `Keeping the existing throttle of ${sizeText(Math.min(...kept))}/s instead`;
    report({ type: "step", message });
  }

  /**
   * Drops the moves that would delete a working replica and keep one that is down. The controller
   * completes a move without a destination at once, from an ISR that may still list a dead broker.
   */
  async #stillSafe(batch: readonly Started[], live: ReadonlySet<number>): Promise<Started[]> {
    const shrinks = ({ sources, destinations, target }: Started): boolean =>
      destinations.length === 0 && target.length < sources.length;
    const brokers = new Set(batch.filter(shrinks).flatMap(({ sources }) => sources));
    const up = await readResponding(this.#context.cluster, brokers.intersection(live));
    return batch.filter((one) => {
      const down = shrinks(one) ? one.target.filter((id) => !up.has(id)) : [];
      const dropsWorking = one.sources.some((id) => up.has(id) && !one.target.includes(id));
      if (down.length === 0 || (!dropsWorking && down.length < one.target.length)) return true;
      this.#fail(
        one,
        `no response from ${nodeNames(down)}, which would keep a replica; plan again`,
      );
      return false;
    });
  }

  #nextBatch(live: ReadonlySet<number>): Started[] {
    const { concurrency = DEFAULT_CONCURRENCY } = this.#options;
    // No move starts while it is unclear whether an earlier one has been cancelled.
    if (this.#started.values().some(({ endedMs }) => endedMs !== undefined)) return [];
    const allowance = this.#pace.allowance(this.#context.cluster.clock.monotonic());
    const free = new Map([...live].map((id) => [id, concurrency]));
    const occupy = ({ destinations, slots }: Started): void => {
      for (const id of destinations) free.set(id, (free.get(id) ?? 0) - slots);
    };
    this.#started.forEach(occupy);
    for (const [id, slots] of free) free.set(id, Math.min(slots, allowance.perBroker));
    let slotsLeft = allowance.total;
    const hasSlot = (id: number): boolean => slotsLeft > 0 && (free.get(id) ?? 0) > 0;
    const batch: Started[] = [];
    for (const [name, { topic, partition, from, to: target, bytes }] of this.#waiting) {
      const replaced = this.#started.get(name);
      const sources = replaced?.sources ?? from;
      const destinations = target.filter((id) => !sources.includes(id));
      if (replaced === undefined && !destinations.every(hasSlot)) continue;
      const slots = bytes < SMALL.bytes ? SMALL.slots : 1;
      const started = { topic, partition, sources, destinations, target, slots };
      occupy(started);
      slotsLeft -= slots * destinations.length;
      if (batch.push(started) === STARTS_PER_POLL) break;
    }
    return batch;
  }

  /** Drops the moves of partitions that have been deleted or reassigned since they were planned. */
  async #stillValid(batch: readonly Started[]): Promise<Started[]> {
    const assignments = await readAssignments(this.#context.cluster, batch);
    return batch.filter((one) => {
      const name = partitionName(one);
      const current = this.#started.get(name)?.target ?? assignments.get(name);
      // It has its target already if the response to an earlier attempt was lost.
      if (isSame(current, this.#waiting.get(name)?.from) || isSame(current, one.target))
        return true;
      if (current === undefined) this.#waiting.delete(name);
      else this.#fail(one, "its replicas have changed since the plan was made; plan again");
      return false;
    });
  }

  /** Throws if a broker that is to receive replicas stays down. */
  #watchDestinations(live: ReadonlySet<number>): void {
    const { cluster, report } = this.#context;
    const nowMs = cluster.clock.monotonic();
    const needed = new Set(this.#copying().flatMap(({ destinations }) => destinations));
    for (const { from, to } of this.#waiting.values()) {
      for (const id of to) if (!from.includes(id)) needed.add(id);
    }
    for (const id of live) this.#downSinceMs.delete(id);
    for (const id of needed.difference(live)) {
      const sinceMs = this.#downSinceMs.get(id) ?? nowMs;
      if (!this.#downSinceMs.has(id)) {
        report({ type: "warning", message: `Waiting for broker ${id}, which is down` });
      }
      this.#downSinceMs.set(id, sinceMs);
      if (nowMs - sinceMs < DOWN_TIMEOUT_MS) continue;
      throw new OperationFailed(
        `Broker ${id} is down, and cannot receive replicas. Start it and run this command ` +
          "again, or cancel the moves in progress with odradek balance --cancel --execute",
      );
    }
  }

  #copying(): Started[] {
    return [...this.#started.values()].filter(({ endedMs }) => endedMs === undefined);
  }

  #fail({ topic, partition }: TopicPartition, reason: string): void {
    this.failures.push({ topic, partition, reason });
    this.#waiting.delete(partitionName({ topic, partition }));
  }
}

function isSame(a: readonly number[] | undefined, b: readonly number[] | undefined): boolean {
  return a !== undefined && a.join() === b?.join();
}
