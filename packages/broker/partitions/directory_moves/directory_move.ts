// Moves one replica to another log directory while it stays in service. Only the final switch holds
// its writes, for a few syncs. `log/directories/moves.ts` describes the steps on disk.

import { Fault, reason, sleep, unlessAborted } from "@odradek/base";
import {
  futurePath,
  type LogCopy,
  markPath,
  offsetsKey,
  partitionDirectoryName,
  type ReplicaPath,
  replicaIdentity,
  retireDirectory,
  SourceFault,
  writeTopicId,
} from "@odradek/log";
import type { Replica } from "../../replica/replica.ts";
import { removeReplicaDirectory } from "../closing/leftovers.ts";
import {
  countReplicas,
  isOffline,
  type LogDirectory,
  takeOffline,
} from "../../directories/log_directories.ts";
import { checkpointLowering } from "../opening/replica_log.ts";
import type { PartitionsOptions } from "../partitions_options.ts";
import { claimSpace, fullVolumeFault, hasBudgetFor } from "../../directories/free_space.ts";

export interface MoveHost {
  readonly options: PartitionsOptions;
  /** Limits the number of moves that copy at a time. */
  readonly inTurn: <T>(work: () => Promise<T>) => Promise<T>;
  /** Resolves when the throttle permits so many more bytes. */
  readonly throttle: (bytes: number, signal: AbortSignal) => Promise<void>;
  /** Whether the replica works. */
  readonly isReady: (partition: Replica) => boolean;
  readonly switched: (partition: Replica) => void;
  readonly sourceFailed: (partition: Replica, fault: Fault) => void;
}

/** The switch begins when at most this much is left to copy. */
const CAUGHT_UP_BYTES = 8 * 1024 * 1024;
/** A copy that does not catch up within so many passes lets other moves take their turn. */
const PASSES_PER_TURN = 8;
const RETRY_MS = 100;
/** The free space that a move leaves in its destination, as a fraction of the replica's size. */
const SPACE_MARGIN = 0.05;
/** A destination that holds writes for longer ends the move. */
const SWITCH_TIMEOUT_MS = 10_000;

const CANCELLED = new Fault("in use", "The move was cancelled");
const SUSPENDED = new Fault("in use", "The broker is stopping");

export class ReplicaDirectoryMove {
  readonly partition: Replica;
  readonly destination: LogDirectory;
  /** Resolves when the move has ended and has cleaned up. Rejects only with a bug. */
  readonly ended: Promise<void>;
  /** Whether the switch is near, so that the destination checkpoints the replica. */
  isSwitching = false;
  readonly #host: MoveHost;
  readonly #target: ReplicaPath;
  readonly #copy: LogCopy;
  readonly #ending = new AbortController();
  /** The path of the copy: first the future directory, then its final name. */
  #path: string;
  #isSwitched = false;
  /** Work on the destination that a timeout has left behind. Never rejects. */
  #straggler: Promise<unknown> | undefined;

  /** The move begins when `previous`, an earlier move of the same replica, has ended. */
  constructor(
    host: MoveHost,
    { partition, destination }: Pick<ReplicaDirectoryMove, "partition" | "destination">,
    previous: Promise<void> | undefined,
  ) {
    this.#host = host;
    this.partition = partition;
    this.destination = destination;
    this.#target = { logDirectory: destination.path, name: partitionDirectoryName(partition) };
    this.#path = futurePath(this.#target, host.options.random);
    this.#copy = partition.log.copyTo(this.#path);
    this.ended = this.#run(previous);
  }

  /** Whether the replica is still to end up in the destination. */
  get isPending(): boolean {
    return !this.#isSwitched && !this.#ending.signal.aborted;
  }

  get progress(): { readonly sizeBytes: number; readonly lag: number } {
    return { sizeBytes: this.#copy.sizeBytes, lag: this.#copy.lag };
  }

  /** The replica stays where it is now. */
  cancel(): void {
    this.#ending.abort(CANCELLED);
  }

  /** As `cancel`, but the next start begins the move again. */
  suspend(): void {
    this.#ending.abort(SUSPENDED);
  }

  async #run(previous: Promise<void> | undefined): Promise<void> {
    const { clock } = this.#host.options.context;
    const { signal } = this.#ending;
    await previous;
    if (signal.aborted || this.partition.directory === this.destination) return;
    try {
      await this.#createFuture(this.#path);
      while (!this.#isSwitched) {
        await unlessAborted(this.#turn(), signal).finally(() => this.#straggler);
        if (!this.#isSwitched) await sleep(clock, RETRY_MS, signal);
      }
    } catch (error) {
      this.#ending.abort(error);
      this.#report(error);
    }
    this.isSwitching = false;
    if (this.#isSwitched || isOffline(this.destination)) return;
    await this.#cleanUp().catch((error: unknown) => this.#report(error));
  }

  /** A move that has ended while it waited for its turn does nothing. */
  #turn(): Promise<void> {
    return this.#host.inTurn(async () => {
      if (this.#ending.signal.aborted) return;
      const attempt = this.#attempt();
      this.#straggler = attempt.catch(() => undefined);
      await unlessOffline(
        attempt,
        [this.partition.directory, this.destination],
        this.#host.options,
      );
    });
  }

  async #createFuture(path: string): Promise<void> {
    const { files } = this.#host.options.context;
    await files.makeDirectory(path);
    await writeTopicId(files, path, this.partition.topicId);
    await files.syncDirectory(this.destination.path);
  }

  async #attempt(): Promise<void> {
    const { partition, destination } = this;
    const { forget } = this.#host.options;
    const copy = this.#copy;
    if (!(await this.#catchUp()) || !this.#host.isReady(partition)) return;
    this.isSwitching = true;
    try {
      // Without its checkpoints, a recovery of the copy would not know the log start offset.
      const { truncations } = copy;
      // Recovery accepts gaps only with a cleaner offset, which a first gap stores in the source.
      const mayHaveGaps = (): boolean => partition.log.compactedTo !== undefined;
      const checkpointAllowsGaps = mayHaveGaps();
      const key = offsetsKey(partition.topic, partition.partition);
      const checkpointed = forget({ directory: destination.id, key, isRefresh: true });
      await unlessAborted(checkpointed, this.#ending.signal).catch(notOfDestination);
      await this.#writeMark();
      // This keeps the sync short for which the writes are held.
      await partition.log.flush().catch(ofSource);
      if (!(await this.#catchUp())) return;
      const isReady = (): boolean =>
        this.#host.isReady(partition) &&
        copy.truncations === truncations &&
        mayHaveGaps() === checkpointAllowsGaps &&
        this.#missingBytes <= 2 * CAUGHT_UP_BYTES;
      await partition.log.tasks.interrupt("the replica is being moved", () =>
        partition.holdWrites(async () => {
          if (isReady()) await copy.whileFrozen(() => this.#switch());
        }),
      );
    } finally {
      this.isSwitching = false;
    }
  }

  async #catchUp(): Promise<boolean> {
    const { signal } = this.#ending;
    for (let pass = 0; pass < PASSES_PER_TURN; pass++) {
      this.#check();
      await this.#copy.pass(async (bytes) => {
        await this.#host.throttle(bytes, signal);
        this.#claim(bytes);
      });
      if (this.#missingBytes <= CAUGHT_UP_BYTES) return true;
    }
    return false;
  }

  get #missingBytes(): number {
    return this.partition.log.sizeBytes - this.#copy.sizeBytes;
  }

  #check(): void {
    const { partition, destination } = this;
    this.#ending.signal.throwIfAborted();
    if (isOffline(destination)) throw new Fault("process", "the destination is offline");
    if (partition.isGone || isOffline(partition.directory)) {
      throw new Fault("process", "the replica is offline");
    }
  }

  #claim(bytes: number): undefined {
    this.#check();
    if (!claimSpace(this.destination, bytes)) throw fullVolumeFault(this.destination);
    // Copying until the volume is full would stop the producers of all its partitions.
    const neededBytes = this.#missingBytes - bytes + SPACE_MARGIN * this.partition.log.sizeBytes;
    if (!hasBudgetFor(this.destination, neededBytes)) {
      throw new Fault("process", "the destination has too little free space for it");
    }
  }

  async #writeMark(): Promise<void> {
    const { files } = this.#host.options.context;
    const identity = await replicaIdentity(files, this.partition.log.directory).catch(ofSource);
    await files.writeWhole(markPath(this.#target, "moving"), new TextEncoder().encode(identity));
    await files.syncDirectory(this.destination.path);
  }

  /** Runs while the log is frozen. */
  async #switch(): Promise<void> {
    const { partition, destination } = this;
    const { context, forget, tell } = this.#host.options;
    const { directory: source, log } = partition;
    const sourcePath = log.directory;
    this.#check();
    const timer = context.clock.schedule(SWITCH_TIMEOUT_MS, () =>
      this.#ending.abort(new Fault("process", "the destination is too slow")),
    );
    const renamed = this.#finishAndRename();
    this.#straggler = Promise.allSettled([this.#straggler, renamed]);
    await unlessAborted(renamed, this.#ending.signal).finally(() => timer.cancel());
    this.#check();
    const key = offsetsKey(partition.topic, partition.partition);
    const lowerCheckpoints = checkpointLowering(forget, destination.id, key);
    const closeOld = this.#copy.switchTo({ directory: this.#path, lowerCheckpoints });
    this.#isSwitched = true;
    countReplicas(source, -1);
    countReplicas(destination, 1);
    partition.directory = destination;
    this.#host.switched(partition);
    const retired = closeOld().then(() => this.#retire(sourcePath));
    await this.#commit(source, retired);
    tell?.(`Moved replica ${this.#target.name} to "${destination.path}", out of "${source.path}"`);
  }

  async #finishAndRename(): Promise<void> {
    const { files } = this.#host.options.context;
    const { logDirectory, name } = this.#target;
    await this.#copy.finish((bytes) => this.#claim(bytes));
    this.#check();
    const path = `${logDirectory}/${name}`;
    if ((await files.list(path)) !== undefined) throw new Fault("process", `"${path}" exists`);
    await files.rename(this.#path, path);
    this.#path = path;
    await files.syncDirectory(logDirectory);
  }

  /** No write may reach the copy while its mark says that the source wins. */
  async #commit(source: LogDirectory, retired: Promise<string>): Promise<void> {
    const { context, warn } = this.#host.options;
    const { files } = context;
    const mark = markPath(this.#target, "moving");
    const doomed = await unlessOffline(retired, [source], this.#host.options).catch((error) => {
      this.#takeOffline(source, error);
      return undefined;
    });
    try {
      if (doomed === undefined) await files.rename(mark, markPath(this.#target, "moved"));
      else await files.remove(mark);
      await files.syncDirectory(this.destination.path);
    } catch (error) {
      this.#takeOffline(this.destination, error);
      this.#host.switched(this.partition);
      return;
    }
    if (doomed === undefined) return;
    removeReplicaDirectory(files, doomed).catch((error: unknown) =>
      warn(`Cannot remove "${doomed}": ${reason(error)}`, error),
    );
  }

  async #cleanUp(): Promise<void> {
    const { context, random } = this.#host.options;
    const { files } = context;
    // The copy may be all that is left of the replica. The next start decides.
    if (isOffline(this.partition.directory)) return;
    const exists = (await files.list(this.#path)) !== undefined;
    const doomed = exists ? await this.#retire(this.#path) : undefined;
    // An earlier move that could not clean up may have left a copy that needs the mark.
    const { logDirectory, name } = this.#target;
    const isLeft = (await files.list(`${logDirectory}/${name}`)) !== undefined;
    if (!isLeft) await files.remove(markPath(this.#target, "moving"));
    // Kafka trusts the files of a clean shutdown, so the intent is kept in an empty directory.
    if (this.#ending.signal.reason === SUSPENDED) {
      return await this.#createFuture(futurePath(this.#target, random));
    }
    if (doomed !== undefined) await removeReplicaDirectory(files, doomed);
  }

  #retire(path: string): Promise<string> {
    const { context, random } = this.#host.options;
    return retireDirectory(path, "delete", { files: context.files, random });
  }

  #report(error: unknown): void {
    if (!(error instanceof Fault)) throw error;
    if (error === CANCELLED || error === SUSPENDED || this.#isSwitched) return;
    const { name, logDirectory } = this.#target;
    const message = `Cannot move replica ${name} to "${logDirectory}": ${error.message}`;
    this.#host.options.warn(message, error);
    if (error instanceof SourceFault) this.#host.sourceFailed(this.partition, error);
    else if (error.kind === "disk") this.#takeOffline(this.destination, error);
  }

  #takeOffline(directory: LogDirectory, error: unknown): void {
    if (!(error instanceof Fault)) throw error;
    if (!takeOffline(directory)) return;
    const message = `Log directory "${directory.path}" is offline until the next start`;
    this.#host.options.warn(`${message}: ${error.message}`, error);
  }
}

/** Rejects once a directory is offline, since an operation on a hung disk never ends. */
export async function unlessOffline<T>(
  work: Promise<T>,
  directories: readonly LogDirectory[],
  { context: { clock } }: PartitionsOptions,
): Promise<T> {
  const done = new AbortController();
  const watch = async (): Promise<never> => {
    while (!directories.some(isOffline)) await sleep(clock, RETRY_MS, done.signal);
    throw new Fault("process", `"${directories.find(isOffline)?.path}" is offline`);
  };
  return await Promise.race([work, watch()]).finally(() => done.abort(CANCELLED));
}

function ofSource(error: unknown): never {
  throw error instanceof Fault ? new SourceFault(error) : error;
}

/** A checkpoint can fail in any log directory, and has taken the right one offline already. */
function notOfDestination(error: unknown): never {
  if (error === CANCELLED || error === SUSPENDED) throw error;
  throw new Fault("process", reason(error), { cause: error });
}
