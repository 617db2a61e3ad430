// The moves of a reactor's replicas between log directories (AlterReplicaLogDirs). A replica stays
// on its reactor and is not compacted while it moves.

import { Fault, idKeyOf, onAbort, type PartitionRef, sleep, type Uuid } from "@odradek/base";
import { atMost } from "@odradek/base/async/at_most";
import { hasFutureName, partitionDirectoryName } from "@odradek/log";
import { balancingSettings } from "@odradek/metadata/balancing/continuous";
import { UsageAccount } from "@odradek/network";
import { Refusal } from "@odradek/protocol/refusal";
import { isOffline, type LogDirectory } from "../../directories/log_directories.ts";
import type { Replica } from "../../replica/replica.ts";
import type { PartitionsOptions } from "../partitions_options.ts";
import type { FutureReplica } from "../service.ts";
import { isFull } from "../../directories/free_space.ts";
import { ReplicaDirectoryMove, type MoveHost, unlessOffline } from "./directory_move.ts";

export type MoveParts = Pick<MoveHost, "isReady" | "switched" | "sourceFailed">;

const COPIES_MAX = 2;
const THROTTLE_CHECK_MS = 50;

export class DirectoryMoves {
  readonly #options: PartitionsOptions;
  readonly #host: Omit<MoveHost, "throttle">;
  /** The latest move of each replica until it has cleaned up, by `idKeyOf`. */
  readonly #moves = new Map<string, ReplicaDirectoryMove>();
  #account: UsageAccount | undefined;
  #isStopped = false;

  constructor(options: PartitionsOptions, parts: MoveParts) {
    this.#options = options;
    this.#host = {
      ...parts,
      options,
      inTurn: atMost(COPIES_MAX),
    };
  }

  /** Starts a move, and cancels one to any other directory. Throws Refusal. */
  start(partition: Replica, destination: LogDirectory, bytesPerSecond = Infinity): void {
    const key = idKeyOf(partition);
    const previous = this.#moves.get(key);
    if (previous?.isPending === true && previous.destination === destination) return;
    if (partition.directory === destination) return previous?.cancel();
    if (!hasFutureName(partitionDirectoryName(partition))) {
      throw new Refusal("INVALID_TOPIC_EXCEPTION");
    }
    if (this.#isStopped || partition.isGone || isOffline(destination) || isFull(destination)) {
      throw new Refusal("KAFKA_STORAGE_ERROR");
    }
    previous?.cancel();
    const before = previous && this.#untilEnded(previous);
    const throttle: MoveHost["throttle"] = (bytes, signal) =>
      this.#throttle(bytes, bytesPerSecond, signal);
    const move = new ReplicaDirectoryMove(
      { ...this.#host, throttle },
      { partition, destination },
      before,
    );
    this.#moves.set(key, move);
    void this.#runAsTask(move);
  }

  async #runAsTask(move: ReplicaDirectoryMove): Promise<void> {
    const { tasks } = move.partition.log;
    // The segments that compaction replaces would have to be copied again.
    void tasks.cancel("the replica is being moved", "compaction");
    await tasks.run("move", (signal) => {
      onAbort(signal, () => move.cancel());
      return this.#untilEnded(move);
    });
    this.#forget(move);
  }

  /** Starts the moves again that the last shutdown or crash has interrupted. */
  resume(partitions: Iterable<Replica>): void {
    const destinations = this.#options.directories.all.filter(({ incoming }) => incoming?.size);
    for (const partition of destinations.length === 0 ? [] : partitions) {
      const name = partitionDirectoryName(partition);
      const destination = destinations.find(({ incoming }) => incoming?.has(name));
      // Its volume may count as full until the partial copy has been deleted.
      if (destination === undefined || isOffline(destination) || isFull(destination)) continue;
      // The move may be one of continuous balancing, whose throttle is not stored with it.
      const { isEnabled, bytesPerSecond } = balancingSettings(this.#options.config());
      if (!partition.isGone)
        this.start(partition, destination, isEnabled ? bytesPerSecond : Infinity);
    }
  }

  has(replica: PartitionRef): boolean {
    return this.#of(replica) !== undefined;
  }

  /** Whether a replica is about to switch directories; if one is given, to that one. */
  isSwitching(replica: PartitionRef, directoryId?: Uuid): boolean {
    const move = this.#of(replica);
    return (
      move?.isSwitching === true && move.destination.id === (directoryId ?? move.destination.id)
    );
  }

  futureOf(replica: PartitionRef): FutureReplica | undefined {
    const move = this.#of(replica);
    return move?.isPending ? { directoryId: move.destination.id, ...move.progress } : undefined;
  }

  async stop(): Promise<void> {
    this.#isStopped = true;
    const moves = [...this.#moves.values()];
    for (const move of moves) move.suspend();
    await Promise.all(moves.map((move) => this.#untilEnded(move)));
  }

  /** A move on a hung disk never ends, but can no longer touch the replica. */
  async #untilEnded({ ended, destination, partition }: ReplicaDirectoryMove): Promise<void> {
    try {
      await unlessOffline(ended, [partition.directory, destination], this.#options);
    } catch (error) {
      if (!(error instanceof Fault)) throw error;
    }
  }

  #forget(move: ReplicaDirectoryMove): void {
    const key = idKeyOf(move.partition);
    if (this.#moves.get(key) === move) this.#moves.delete(key);
  }

  #of(replica: PartitionRef): ReplicaDirectoryMove | undefined {
    return this.#moves.size === 0 ? undefined : this.#moves.get(idKeyOf(replica));
  }

  async #throttle(bytes: number, ownLimit: number, signal: AbortSignal): Promise<void> {
    const { usage, config, context } = this.#options;
    const { clock } = context;
    if (usage === undefined) return;
    const name = { kind: "AlterLogDirsReplication", user: "", clientId: "" } as const;
    this.#account ??= new UsageAccount(usage, name);
    for (;;) {
      const limit = config().value("replica.alter.log.dirs.io.max.bytes.per.second");
      const nowMs = clock.monotonic();
      const isGranted = this.#account.use(nowMs, ({ rate }) => {
        if (rate.perSecond(nowMs) > Math.min(limit, ownLimit)) return false;
        rate.add(bytes, nowMs);
        return true;
      });
      if (isGranted) return;
      await sleep(clock, THROTTLE_CHECK_MS, signal);
    }
  }
}
