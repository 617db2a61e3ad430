// A thread that has come to rest collects its garbage once. V8 does so when memory is wanted; but a
// start, or topics that were made, leave several times what stays, and an idle node would keep it.

import { getHeapStatistics, setFlagsFromString } from "node:v8";
import { runInNewContext } from "node:vm";
import { type Clock, systemClock, type Timer } from "@odradek/base";
import { SlowGarbage } from "./slow_garbage.ts";

/** V8 heap sizes, in bytes. */
export interface Heap {
  /** Bytes of live objects and uncollected garbage. */
  readonly used: number;
  /** Bytes allocated from the OS. */
  readonly total: number;
}

export interface AtRestOptions {
  readonly clock: Clock;
  readonly heap?: () => Heap;
  /** The fraction of time, 0 to 1, that the thread was busy since the last call. */
  readonly busy?: () => number;
  /**
   * Runs a full collection and releases free memory, or collects only the young generation, which
   * takes a fraction of a ms. Returns false if it could not run this time.
   */
  readonly collect?: (what: "all" | "young") => boolean;
  /** Starts a full collection that V8 runs in short steps. */
  readonly beginCollection?: () => void;
  /** Returns the C library's free memory to the OS. */
  readonly trim?: () => void;
  /**
   * Whether this thread has helper threads that exit by themselves. V8 keeps their heaps, some MB
   * each, for future threads until the next full collection.
   */
  readonly hasHelpers?: () => boolean;
  /** Requests that the thread has completed since it started. */
  readonly answered?: () => number;
}

/** What a start has left is gone before its fifth second. */
const LOOK_MS = 2000;
/**
 * After its start a thread has to be quiet for so long: with clients that come and go every few
 * seconds, collections took almost as much processor time as all that they had asked for.
 */
const REST_LOOKS = 5;
/** Who makes more than this between two looks is not at rest; or than a part of what is there. */
const QUIET_BYTES = 256 * 1024;
const QUIET_PART = 1 / 16;
/** Who works for longer only looks quiet: what was made was collected between two looks. */
const BUSY_MAX = 0.02;
/** The share of a core above which the process is busy. Collections of a few threads stay below. */
const PROCESS_BUSY_MAX = 0.1;
/** What may come of it is worth the time: of what gathers by itself while a thread rests. */
const GAIN_BYTES_MIN = 2 * 1024 * 1024;
/** Of what work has left, once after it. */
const WORK_GAIN_BYTES_MIN = 512 * 1024;
/**
 * Who has answered so many has compiled code for them, which V8 discards with the last object of a
 * shape (`--trace-deopt`: "embedded weak objects cleared"), and no request is there at rest: the
 * next thousands cost a third more.
 */
const PRACTICE_REQUESTS = 10_000;
/** What makes up for that. */
const PRACTISED_GAIN_BYTES_MIN = 64 * 1024 * 1024;
/**
 * Of what was made since: V8 would let it grow to eight times as much, and keep the room for it.
 */
const YOUNG_BYTES = 256 * 1024;
/**
 * So many looks after a collection what is free is given back: not at once, for some of it V8 frees
 * later, on threads of its own; and once more, for other threads collect after us.
 */
const TRIM_AFTER_LOOKS: readonly number[] = [1, 5];
/** While the node is busy, threads that serve no clients return free memory at this interval. */
const BUSY_TRIM_LOOKS = 30;
/** A larger heap is collected incrementally, because the pause would be too long. */
const USED_BYTES_MAX = 48 * 1024 * 1024;
/** The first collection frees the garbage, and the second the pages that it has left sparse. */
const INCREMENTAL_ROUNDS = 2;
/** A large heap is collected again when it has grown by this part. */
const LARGE_GAIN_PART = 1 / 8;
const PRESSURE_BYTES_MIN = 256 * 1024 * 1024;

/**
 * Collects garbage whenever the thread is idle, and every few minutes while it is busy. Cancel it,
 * or its timer keeps the thread alive.
 */
export function collectAtRest(options: AtRestOptions): Timer {
  const { clock, heap = ownHeap, busy = busyShare(), collect = ownCollect(), trim } = options;
  const { hasHelpers = () => false, answered = () => 0 } = options;
  /** After the last collection. */
  let kept: Heap = { used: 0, total: 0 };
  /** In use after the last one of any kind. */
  let left = 0;
  let before = heap();
  let hasWorked = true;
  /** Quiet ones since all was collected. */
  let looksSince = Number.POSITIVE_INFINITY;
  /** At which it was quiet, in a row. */
  let quietLooks = 0;
  /** Looks without helpers since there were some. */
  let looksAlone = Number.POSITIVE_INFINITY;
  /** They have ended since the last collection. */
  let areHelpersGone = false;
  let busyLooks = 0;
  const begin = options.beginCollection ?? beginCollection;
  const [large, slow] = [largeHeapCollector(begin), new SlowGarbage(begin)];
  const look = (): void => {
    const now = heap();
    slow.sample(now.used);
    const grown = now.used - before.used;
    // Less is there where V8 has collected some: a start's garbage, or what light work makes.
    const made = kept.total === 0 ? grown : Math.abs(grown);
    const gain = Math.max(now.used - kept.used, now.total - kept.total);
    before = now;
    const isIdle = busy() <= BUSY_MAX;
    if (!isIdle && answered() === 0 && ++busyLooks % BUSY_TRIM_LOOKS === 0) trim?.();
    const isQuiet = isIdle && made < Math.max(QUIET_BYTES, now.used * QUIET_PART);
    hasWorked ||= !isQuiet;
    quietLooks = isQuiet ? quietLooks + 1 : 0;
    looksAlone = hasHelpers() ? 0 : looksAlone + 1;
    // Not at the first: on a busy machine their heaps are there for longer than they are.
    areHelpersGone ||= looksAlone === 2;
    const hasRested = kept.total === 0 || areHelpersGone || quietLooks >= REST_LOOKS;
    const isWorthIt = gain >= minimumGain(answered(), hasWorked, areHelpersGone);
    if (isQuiet && hasRested && isWorthIt && now.used <= USED_BYTES_MAX && collect("all")) {
      [hasWorked, areHelpersGone] = [false, false];
      looksSince = 0;
      // What it took was no work: else a thread with little to do would collect again and again.
      busy();
      kept = heap();
      before = kept;
      left = kept.used;
    } else if (isQuiet) {
      looksSince = hasRested && now.used > USED_BYTES_MAX && large(now) ? 0 : looksSince + 1;
      if (TRIM_AFTER_LOOKS.includes(looksSince)) trim?.();
      if (isYoungCollectionDue(now, left) && collect("young")) {
        before = heap();
        left = before.used;
      }
    }
    timer = clock.schedule(LOOK_MS, look);
  };
  let timer = clock.schedule(LOOK_MS, look);
  return { cancel: () => timer.cancel() };
}

/** The bytes that a full collection of an idle thread must be expected to free. */
function minimumGain(requests: number, hasWorked: boolean, areHelpersGone: boolean): number {
  if (requests >= PRACTICE_REQUESTS) return PRACTISED_GAIN_BYTES_MIN;
  if (areHelpersGone) return Number.NEGATIVE_INFINITY;
  return hasWorked ? WORK_GAIN_BYTES_MIN : GAIN_BYTES_MIN;
}

/**
 * A requested young collection first completes an incremental one that is in progress, in a single
 * pause. On a large heap that takes up to seconds.
 */
function isYoungCollectionDue({ used }: Heap, leftBytes: number): boolean {
  return used <= USED_BYTES_MAX && used - leftBytes >= YOUNG_BYTES;
}

/** Returns a function that a quiet thread calls at each look. That returns whether it collects. */
function largeHeapCollector(begin: () => void): (now: Heap) => boolean {
  let leastUsed = 0;
  let rounds = 0;
  return ({ used }) => {
    // A slow collection may end after the last round.
    leastUsed = rounds > 0 ? used : Math.min(leastUsed, used);
    if (rounds === 0 && used > leastUsed * (1 + LARGE_GAIN_PART)) rounds = INCREMENTAL_ROUNDS + 1;
    if (rounds === 0 || --rounds === 0) return false;
    begin();
    return true;
  };
}

/**
 * V8 has no call for this, but reacts so to a large allocation outside its heap. The buffer is
 * never touched, so it takes no memory.
 */
export function beginCollection(): void {
  try {
    new ArrayBuffer(Math.max(PRESSURE_BYTES_MIN, 2 * ownHeap().used)).transfer(0);
  } catch (error) {
    // The kernel has refused the address space. V8 still collects when the heap grows.
    if (!(error instanceof RangeError)) throw error;
  }
}

/** The lowest readings of this thread's heap usage in the current and the previous period. */
const floors = { current: 0, previous: 0, sinceMs: 0 };
const FLOOR_PERIOD_MS = 10_000;

export function ownHeap(): Heap {
  const { used_heap_size: used, total_heap_size: total } = getHeapStatistics();
  const nowMs = systemClock.monotonic();
  if (nowMs - floors.sinceMs < FLOOR_PERIOD_MS) floors.current = Math.min(floors.current, used);
  else Object.assign(floors, { current: used, previous: floors.current, sinceMs: nowMs });
  return { used, total };
}

/** The lowest heap usage that `ownHeap` has returned lately. `collectAtRest` keeps calling it. */
export function recentHeapFloor(): number {
  return Math.min(floors.current, floors.previous);
}

/**
 * Uses CPU time, because on a busy machine even little work takes long. A thread is also busy while
 * its process is: its collections would take CPU time from the clients' requests.
 */
export function busyShare(
  usage: Pick<typeof process, "threadCpuUsage" | "cpuUsage"> = process,
): () => number {
  const ofThread = shareSinceLastCall(() => usage.threadCpuUsage());
  const ofProcess = shareSinceLastCall(() => usage.cpuUsage());
  return () => {
    const [thread, all] = [ofThread(), ofProcess()];
    return all > PROCESS_BUSY_MAX ? all : thread;
  };
}

function shareSinceLastCall(usage: () => NodeJS.CpuUsage): () => number {
  const usedMs = (): number => {
    const { user, system } = usage();
    return (user + system) / 1000;
  };
  let lastMs = usedMs();
  return () => {
    const beforeMs = lastMs;
    lastMs = usedMs();
    return (lastMs - beforeMs) / LOOK_MS;
  };
}

/** All threads come to rest at the same time, and may end each other's moment. */
const TRIES = 5;

/**
 * V8 hands it only to contexts that are made under a flag, and code that was compiled without the
 * flag does not hold under it: so it is set for a moment, at the first collection. The context
 * stays, 130 kB. False: other threads have ended that moment each time.
 */
export function ownCollect(): (what: "all" | "young") => boolean {
  let gc: typeof globalThis.gc;
  return (what) => {
    for (let tries = 0; gc === undefined && tries < TRIES; tries++) {
      setFlagsFromString("--expose-gc");
      gc = runInNewContext("globalThis.gc") as typeof globalThis.gc;
      setFlagsFromString("--no-expose-gc");
    }
    if (what === "young") void gc?.({ type: "minor", execution: "sync" });
    else void gc?.({ type: "major", execution: "sync", flavor: "last-resort" });
    return gc !== undefined;
  };
}
