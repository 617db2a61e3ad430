// Detects stalled threads, rings, metadata apply and disks, on the main thread. The response grows
// with the duration, and what cannot be undone comes last (docs/recover/disks.md has the table):
//
// 1. The stall is logged, and the broker stops its heartbeats, so that the controller fences it if
//    the stall outlasts its session. Both end by themselves when the stall does.
// 2. After the stall timeout a hung log directory goes offline, if the node can work without it.
// 3. Any other stall of that duration fails the liveness check.
//
// Time is counted in ticks of this thread, so a process that was paused finds nothing overdue.

import { type Clock, Fault, type Timer } from "@odradek/base";
import type { Logger } from "@odradek/network";
import { type DirectoryProgress, OPERATION_MS_MAX } from "./directory_progress.ts";
import { seconds, type NodeStall, Stalls } from "./stalls.ts";

/** Something other than a disk that must keep moving while it has work. */
export interface ProgressSource {
  readonly kind: "ring" | "metadata";
  readonly subject: string;
  /** A number that changes with each step; undefined while there is no work. */
  readonly position: () => number | undefined;
}

interface SourceState {
  readonly position: number;
  /** Time at this position, and the part of it for which no slow disk accounts. */
  waitedMs: number;
  stalledMs: number;
}

export interface WatchdogOptions {
  readonly clock: Clock;
  readonly logger: Logger;
  /** `odradek.stall.timeout.ms`. */
  readonly timeoutMs: number;
  /** Describes a thread whose pulse is missing; undefined if there is none. */
  readonly standstill: () => string | undefined;
  readonly sources: readonly ProgressSource[];
  readonly directories: readonly DirectoryProgress[];
  /** Whether the node can continue without a directory. */
  readonly isDispensable: (path: string) => boolean;
  /** Whether the cluster has other brokers, and all of them are fenced. */
  readonly arePeersFenced: () => boolean;
  readonly takeOffline: (path: string) => void;
  /** Called at each tick with the time for which heartbeats have been stopped, unless that is 0. */
  readonly silent: (ms: number) => void;
  /** Called if a stall blocks the shutdown: the process must exit. */
  readonly halted: (cause: Fault) => void;
}

const TICK_MS = 500;
/** Time without progress after which a disk, a ring or the metadata apply counts as stalled. */
const DISK_STALL_MS = 3000;
const SOURCE_STALL_MS = 5000;
/**
 * Stalled background work stops heartbeats after this time. Clients seldom wait for it, but a
 * segment roll or a truncation can, and then blocks its partition.
 */
const BACKGROUND_STALL_MS = 10_000;
/** `standstill` reports a thread after so long. */
export const THREAD_STALL_MS = 2000;
/** Time without a pulse after which a thread fails the liveness check. */
export const THREAD_TIMEOUT_MS = 10_000;
/** How long a hung directory stays online while all other brokers are fenced. */
const SHARED_STALL_MS_MAX = 300_000;
/** The stall timeout during a shutdown, which supervisors usually give 30 s. */
const SHUTDOWN_TIMEOUT_MS = 10_000;

export class Watchdog {
  readonly stalls: Stalls;
  readonly #options: WatchdogOptions;
  readonly #positions = new Map<ProgressSource, SourceState>();
  #timer: Timer | undefined;
  #standstillMs = 0;
  #silentMs = 0;
  #isShuttingDown = false;

  constructor(options: WatchdogOptions) {
    this.#options = options;
    this.stalls = new Stalls(options.logger);
  }

  /** Watches from now on, until the node has shut down or has failed to start. */
  async watchStart(start: () => Promise<void>): Promise<void> {
    this.#schedule();
    try {
      await start();
    } catch (error) {
      this.#timer?.cancel();
      throw error;
    }
  }

  async watchShutdown(stop: () => Promise<void>): Promise<void> {
    this.#isShuttingDown = true;
    try {
      await stop();
    } finally {
      this.#timer?.cancel();
    }
  }

  #schedule(): void {
    const { clock } = this.#options;
    const scheduledMs = clock.monotonic();
    this.#timer = clock.schedule(TICK_MS, () => {
      this.#schedule();
      this.#tick(Math.min(clock.monotonic() - scheduledMs, 2 * TICK_MS));
    });
  }

  /** Why the broker must not send a heartbeat now; undefined if it may. */
  get heartbeatObstacle(): string | undefined {
    const stall = this.stalls.current.find((one) => one.kind !== "thread" && one.stopsHeartbeats);
    return this.#options.standstill() ?? stall?.description;
  }

  /** Why the node needs a restart. */
  get livenessFailures(): string[] {
    const fatal = this.stalls.current.filter(({ isFatal }) => isFatal);
    // While the disk still hangs, a restart would hang on it too and cost the other directories.
    const returned = this.#options.directories
      .filter(({ operations }) => operations.isHung && operations.isIdle)
      .map(
        ({ operations: { path } }) => `"${path}" responds again, but is offline until a restart`,
      );
    return [...fatal.map(({ description }) => description), ...returned];
  }

  /** Whether a system call may be blocked, so that waiting for all threads could take forever. */
  get mayBeBlocked(): boolean {
    const isBlocked = ({ operations }: DirectoryProgress): boolean => operations.isHung;
    return this.stalls.current.length > 0 || this.#options.directories.some(isBlocked);
  }

  get #timeoutMs(): number {
    const { timeoutMs } = this.#options;
    return this.#isShuttingDown ? Math.min(timeoutMs, SHUTDOWN_TIMEOUT_MS) : timeoutMs;
  }

  #tick(elapsedMs: number): void {
    const { standstill, directories, sources, silent, halted } = this.#options;
    const thread = standstill();
    this.#standstillMs = thread === undefined ? 0 : this.#standstillMs + elapsedMs;
    if (thread === undefined) {
      for (const directory of directories) directory.advance(elapsedMs);
      this.#abandonHungDirectory();
      this.stalls.update([
        ...directories.flatMap((directory) => this.#diskStall(directory)),
        ...sources.flatMap((source) => this.#sourceStall(source, elapsedMs)),
      ]);
    } else this.#threadStalled(thread, elapsedMs);
    this.#silentMs = this.heartbeatObstacle === undefined ? 0 : this.#silentMs + elapsedMs;
    if (this.#silentMs > 0) silent(this.#silentMs);
    const fatal = this.stalls.current.find(({ isFatal }) => isFatal);
    if (!this.#isShuttingDown || fatal === undefined) return;
    this.#timer?.cancel();
    const kind = fatal.kind === "disk" ? "disk" : "process";
    halted(new Fault(kind, `Cannot shut down cleanly: ${fatal.description}`));
  }

  /** Everything else may be waiting for that thread, so it is measured anew afterwards. */
  #threadStalled(thread: string, elapsedMs: number): void {
    const { directories } = this.#options;
    for (const directory of directories) directory.reset();
    this.#positions.clear();
    // After a pause of the whole process this thread may be the first to run again.
    if (this.#standstillMs <= elapsedMs) return;
    const written = directories.find(({ operations }) => operations.isBeingWritten)?.operations;
    const where = written === undefined ? "" : `: a write to "${written.path}" is blocked`;
    const ms = THREAD_STALL_MS + this.#standstillMs;
    const stall = { subject: "a thread", description: thread + where, stopsHeartbeats: true };
    const isFatal = ms >= THREAD_TIMEOUT_MS;
    const others = this.stalls.current.filter(({ kind }) => kind !== "thread");
    this.stalls.update([{ kind: "thread", ...stall, ms, isFatal }, ...others]);
  }

  #diskStall(directory: DirectoryProgress): NodeStall[] {
    const { operations, longestMs: ms } = directory;
    if (operations.isHung || ms < DISK_STALL_MS) return [];
    const subject = `directory "${operations.path}"`;
    const description = `disk operations in ${subject} have made no progress for ${seconds(ms)}`;
    const isFatal = ms >= this.#timeoutMs;
    // Followers wait for reads: a leader that cannot read would shrink its ISR to itself.
    const awaitedMs = Math.max(directory.stalledMs("foreground"), directory.stalledMs("read"));
    const stopsHeartbeats = isFatal || awaitedMs >= DISK_STALL_MS || ms >= BACKGROUND_STALL_MS;
    return [{ kind: "disk", subject, description, ms, stopsHeartbeats, isFatal }];
  }

  #sourceStall(source: ProgressSource, elapsedMs: number): NodeStall[] {
    const { kind, subject } = source;
    // Reactors stop one by one, and leave frames and metadata unread.
    const position = this.#isShuttingDown ? undefined : source.position();
    const before = this.#positions.get(source);
    if (position === undefined) {
      this.#positions.delete(source);
      return [];
    }
    if (before?.position !== position) {
      this.#positions.set(source, { position, waitedMs: 0, stalledMs: 0 });
      return [];
    }
    before.waitedMs += elapsedMs;
    // One step of an apply can wait for a large sync: a deletion waits for the log's flush.
    const isExcused =
      kind === "metadata" &&
      before.waitedMs < OPERATION_MS_MAX &&
      this.#options.directories.some(({ isSlow }) => isSlow);
    if (!isExcused) before.stalledMs += elapsedMs;
    const ms = before.stalledMs;
    if (ms < SOURCE_STALL_MS) return [];
    const description = `${subject} has made no progress for ${seconds(ms)}`;
    // The usual cause is a disk, which must get the chance to go offline first.
    const isFatal = ms >= this.#timeoutMs + SOURCE_STALL_MS;
    return [{ kind, subject, description, ms, stopsHeartbeats: true, isFatal }];
  }

  /**
   * Several stalled directories suggest a common cause, such as one storage network or a thread
   * pool that is used up. A healthy disk could then be blamed, so none is taken offline.
   */
  #abandonHungDirectory(): void {
    const { directories, isDispensable, arePeersFenced, takeOffline, logger } = this.#options;
    const [stalled, ...others] = directories.filter(({ longestMs }) => longestMs >= DISK_STALL_MS);
    if (stalled === undefined || others.length > 0) return;
    const { operations, longestMs } = stalled;
    const { path } = operations;
    if (operations.isHung || longestMs < this.#timeoutMs || !isDispensable(path)) return;
    // If shared storage pauses, all replicas would go offline, and stay so when it resumes.
    if (arePeersFenced() && longestMs < SHARED_STALL_MS_MAX && !this.#isShuttingDown) return;
    const cause = `its disk has made no progress for ${seconds(longestMs)}`;
    const remedy = "repair the disk and restart the node, or raise odradek.stall.timeout.ms";
    logger.error(`Log directory "${path}" is offline until the next start: ${cause}; ${remedy}`);
    operations.markHung();
    takeOffline(path);
  }
}
