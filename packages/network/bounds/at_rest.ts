// A thread that has come to rest collects its garbage once. V8 does so when memory is wanted; but a
// start, or topics that were made, leave several times what stays, and an idle node would keep it.

import { getHeapStatistics, setFlagsFromString } from "node:v8";
import { runInNewContext } from "node:vm";
import type { Clock, Timer } from "@odradek/base";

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
/** Of more, the pause would be long: V8 does it in steps. */
const USED_BYTES_MAX = 96 * 1024 * 1024;

/** Collects garbage whenever the thread is idle. Cancel it, or its timer keeps the thread alive. */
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
  const look = (): void => {
    const now = heap();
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
    const gainMin = hasWorked ? WORK_GAIN_BYTES_MIN : GAIN_BYTES_MIN;
    const isWorthIt = answered() >= PRACTICE_REQUESTS
      ? gain >= PRACTISED_GAIN_BYTES_MIN
      : gain >= gainMin || areHelpersGone;
    if (isQuiet && hasRested && isWorthIt && now.used <= USED_BYTES_MAX && collect("all")) {
      hasWorked = false;
      looksSince = 0;
      areHelpersGone = false;
      // What it took was no work: else a thread with little to do would collect again and again.
      busy();
      kept = heap();
      before = kept;
      left = kept.used;
    } else if (isQuiet) {
      looksSince++;
      if (TRIM_AFTER_LOOKS.includes(looksSince)) trim?.();
      if (now.used - left >= YOUNG_BYTES && collect("young")) {
        before = heap();
        left = before.used;
      }
    }
    timer = clock.schedule(LOOK_MS, look);
  };
  let timer = clock.schedule(LOOK_MS, look);
  return { cancel: () => timer.cancel() };
}

export function ownHeap(): Heap {
  const { used_heap_size: used, total_heap_size: total } = getHeapStatistics();
  return { used, total };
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
