// Executes moves between the log directories of brokers (KIP-113), a few per broker at a time.

import { type Cluster, type ReplicaMove, unwrap } from "@odradek/client";
import type { DirectoryMove } from "@odradek/metadata/balancing/types";
import { undoIfCancelled } from "../intent.ts";
import { type OperationContext, OperationFailed, waitUntil } from "../operation.ts";
import { partitionName } from "../snapshot/snapshot.ts";
import { counted } from "../texts.ts";
import { DEFAULT_CONCURRENCY, DEFAULT_THROTTLE, DOWN_TIMEOUT_MS } from "./execute.ts";
import type { ExecuteMovesOptions } from "./execute.ts";
import { readAssignments, readLiveBrokers, readLogDirs } from "./requests.ts";
import { DIRECTORY_THROTTLE_RATE } from "./throttles.ts";

/** A broker abandons a move if a disk fails or is full. It may also forget one in a crash. */
const ATTEMPTS_MAX = 3;

interface Task extends DirectoryMove {
  attempts: number;
  copiedBytes: number;
}

/** Names the directories for replicas that are yet to come. The brokers reject, but remember it. */
export async function preferDirectories(
  { admin }: Cluster,
  moves: readonly DirectoryMove[],
): Promise<void> {
  const incoming = moves.filter(({ from }) => from === null);
  if (incoming.length === 0) return;
  await admin.alterReplicaLogDirs(incoming.map((move) => requestOf(move, move.to)));
}

/** Returns the number of replicas that it has moved. Moves in flight survive an interruption. */
export async function executeDirectoryMoves(
  context: OperationContext,
  moves: readonly DirectoryMove[],
  options: ExecuteMovesOptions,
): Promise<number> {
  if (moves.length === 0) return 0;
  const { throttleBytesPerSecond: rate = DEFAULT_THROTTLE } = options;
  context.report({ type: "step", message: "Moving replicas between log directories" });
  const brokers = moves.map(({ broker }) => broker);
  const execution = new DirectoryExecution(context, moves, options);
  await waitUntil(context, () => setDirectoryThrottle(context.cluster, brokers, rate));
  const running = waitUntil(context, async () => (await execution.advance()) || undefined);
  await undoIfCancelled(running, async () => {
    await cancelDirectoryMoves(context.cluster, execution.lastRound);
    await setDirectoryThrottle(context.cluster, brokers, 0);
  });
  await waitUntil(context, () => setDirectoryThrottle(context.cluster, brokers, 0));
  if (execution.failures.size === 0) return execution.moved;
  const lines = [...execution.failures].map(
    ([why, names]) => `${counted("replica", names)}: ${why}`,
  );
  throw new OperationFailed(`Did not move ${lines.join("; ")}`);
}

export async function cancelDirectoryMoves(
  cluster: Cluster,
  moves: readonly DirectoryMove[],
): Promise<void> {
  const requests = moves.flatMap((move) => (move.from === null ? [] : requestOf(move, move.from)));
  for (const outcome of (await cluster.admin.alterReplicaLogDirs(requests)).values()) {
    unwrap(outcome);
  }
}

/** Throttles those of the brokers that are live. A rate of 0 removes the throttle. */
export async function setDirectoryThrottle(
  cluster: Cluster,
  ids: readonly number[],
  rate: number,
): Promise<true> {
  const live = await readLiveBrokers(cluster);
  const brokers = live.intersection(new Set(ids));
  const key = DIRECTORY_THROTTLE_RATE;
  const change = rate === 0 ? { unset: [key] } : { set: { [key]: `${rate}` } };
  const changes = [...brokers].map((id) => ({ type: "broker" as const, name: `${id}`, ...change }));
  for (const outcome of (await cluster.admin.alterConfigs(changes)).values()) unwrap(outcome);
  return true;
}

function requestOf({ topic, partition, broker }: DirectoryMove, path: string): ReplicaMove {
  return { topic, partition, node: broker, path };
}

class DirectoryExecution {
  moved = 0;
  /** The moves that the last call of `advance` has started. */
  lastRound: DirectoryMove[] = [];
  /** The names of the replicas that were not moved, by reason. */
  readonly failures = new Map<string, string[]>();
  readonly #context: OperationContext;
  readonly #concurrency: number;
  readonly #totalBytes: number;
  readonly #tasks: Map<number, Set<Task>>;
  readonly #seenMs = new Map<number, number>();

  constructor(
    context: OperationContext,
    moves: readonly DirectoryMove[],
    options: ExecuteMovesOptions,
  ) {
    this.#context = context;
    this.#concurrency = options.concurrency ?? DEFAULT_CONCURRENCY;
    this.#totalBytes = moves.reduce((sum, { bytes }) => sum + bytes, 0);
    const tasks = moves.map((move): Task => ({ ...move, attempts: 0, copiedBytes: 0 }));
    const byBroker = [...Map.groupBy(tasks, ({ broker }) => broker)];
    this.#tasks = new Map(byBroker.map(([broker, some]) => [broker, new Set(some)]));
  }

  /** Returns true when no move is left. */
  async advance(): Promise<boolean> {
    const { cluster, report } = this.#context;
    this.lastRound = [];
    const live = await readLiveBrokers(cluster);
    const nowMs = cluster.clock.monotonic();
    for (const [broker, tasks] of this.#tasks) {
      if (live.has(broker) || !this.#seenMs.has(broker)) this.#seenMs.set(broker, nowMs);
      if (live.has(broker)) await this.#advanceOn(broker, tasks);
      else if (nowMs - (this.#seenMs.get(broker) as number) >= DOWN_TIMEOUT_MS) {
        for (const task of tasks) this.#fail(task, "the broker is down");
      }
      if (tasks.size === 0) this.#tasks.delete(broker);
    }
    const left = [...this.#tasks.values()].flatMap((tasks) => [...tasks]);
    const missing = left.reduce((sum, one) => sum + Math.max(0, one.bytes - one.copiedBytes), 0);
    const total = this.#totalBytes;
    if (total > 0) report({ type: "progress", unit: "bytes", done: total - missing, total });
    return left.length === 0;
  }

  async #advanceOn(broker: number, tasks: Set<Task>): Promise<void> {
    const { cluster, signal } = this.#context;
    const copies = new Map<string, { path: string; sizeBytes: number }>();
    for (const { path, replicas } of await readLogDirs(cluster, broker, [...tasks])) {
      for (const one of replicas) {
        copies.set(`${partitionName(one)} ${one.isFuture}`, { path, sizeBytes: one.sizeBytes });
      }
    }
    const idle: Task[] = [];
    for (const task of tasks) {
      const current = copies.get(`${partitionName(task)} false`);
      const future = copies.get(`${partitionName(task)} true`);
      task.copiedBytes = future?.sizeBytes ?? 0;
      if (future?.path === task.to) continue;
      if (future !== undefined || current?.path !== task.to) idle.push(task);
      else if (tasks.delete(task) && (task.from !== null || task.attempts > 0)) this.moved++;
    }
    const free = this.#concurrency - (tasks.size - idle.length);
    signal.throwIfAborted();
    await this.#start(idle.slice(0, Math.max(0, free)), tasks);
  }

  async #start(batch: readonly Task[], tasks: Set<Task>): Promise<void> {
    const { cluster } = this.#context;
    const assignments = await readAssignments(cluster, batch);
    for (const task of batch) {
      // The topic has been deleted, or the partition has left the broker.
      if (!assignments.get(partitionName(task))?.includes(task.broker)) tasks.delete(task);
      else if (task.attempts === ATTEMPTS_MAX) this.#fail(task, "see the log of the broker");
    }
    const requests = batch
      .filter((task) => tasks.has(task))
      .map((task) => ({ ...requestOf(task, task.to), task }));
    this.lastRound.push(...requests.map(({ task }) => task));
    for (const [{ task }, outcome] of await cluster.admin.alterReplicaLogDirs(requests)) {
      task.attempts++;
      if (outcome !== true && task.attempts === ATTEMPTS_MAX) this.#fail(task, outcome.message);
    }
  }

  #fail(task: Task, reason: string): void {
    this.#tasks.get(task.broker)?.delete(task);
    this.failures.getOrInsert(reason, []).push(`${partitionName(task)} on ${task.broker}`);
  }
}
