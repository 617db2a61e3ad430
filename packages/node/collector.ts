// Tunes V8's garbage collection while a node serves. The flags are not given to the process: cached
// code is valid only under the flags with which it was compiled, and Node's own modules are cached
// without any. Compiling them again would add 80 ms to each start.

import { getHeapStatistics, setFlagsFromString } from "node:v8";
import type { Clock } from "@odradek/base";
import { trimMemory } from "@odradek/native/process/trim";
import type { Logger } from "@odradek/network";
import { SMALL_NODE_BYTES } from "./memory/limit.ts";
import type { MemoryPlan } from "./memory/plan.ts";
import { type Pressure, watchPressure } from "./memory/pressure.ts";

/** Only the metadata of a large cluster fills the main thread's heap beyond this. */
const LARGE_METADATA_BYTES = 48 * 2 ** 20;
const CHECK_MS = 10_000;
const DEFAULT_STATE: CollectorState = { isSmall: false, hasLargeMetadata: false, pressure: "none" };
/** The values with which a process starts, where they differ from those of `DEFAULT_STATE`. */
const V8_DEFAULTS =
  "--heap-growing-percent=0 --page-promotion-threshold=70 --maglev --maglev-inlining " +
  "--invocation-count-for-turbofan=3000 --minimum-invocations-after-ic-update=500";
/** Without Maglev, V8's defaults leave the path of a moderate load unoptimized for minutes. */
const EARLY_TURBOFAN =
  "--invocation-count-for-turbofan=600 --minimum-invocations-after-ic-update=200";

export interface CollectorOptions {
  readonly memory: MemoryPlan;
  readonly clock: Clock;
  readonly logger: Pick<Logger, "info">;
}

export interface CollectorState {
  readonly isSmall: boolean;
  readonly hasLargeMetadata: boolean;
  readonly pressure: Pressure;
}

/** Lists every flag that any state changes, so that it also undoes those of the previous state. */
export function collectorFlags(state: CollectorState): string {
  // V8's own choice ranges from 300, at which each busy thread accumulates 90 MB of garbage, to 10.
  // Buffers count as growth, so that a few copied responses would then cause a full collection.
  // A small node cannot wait for pressure, since a heap keeps its limit until its next collection.
  let growingPercent = state.isSmall ? 25 : 100;
  // Each thread has a copy of the metadata, and would keep as much garbage beside it.
  if (state.hasLargeMetadata || state.pressure !== "none") growingPercent = 25;
  if (state.pressure === "critical") growingPercent = 10;
  // Maglev can lose an assignment when it inlines: see docs/internals/design_notes.md. It only
  // stands in for TurboFan, which needs up to 20 MB for one function.
  const compiler =
    state.pressure === "none"
      ? "--turbofan --no-maglev --no-maglev-inlining"
      : "--no-turbofan --maglev --no-maglev-inlining";
  // These also lower the limits that heaps have now, and compact them, with longer pauses.
  const rest =
    state.pressure === "critical"
      ? "--incremental-marking-hard-trigger=50 --optimize-for-size"
      : "--incremental-marking-hard-trigger=0 --no-optimize-for-size";
  return `--heap-growing-percent=${growingPercent} ${compiler} ${rest}`;
}

/**
 * Sets the flags for all threads, once they have loaded their modules. Dispose of the result before
 * the threads end, since they then store their compiled code for the next start.
 */
export function tuneCollector(options: CollectorOptions): Disposable {
  const { memory: plan, clock, logger } = options;
  // A full collection keeps young pages in place if this percentage of them is alive. Copying live
  // objects is most of its pause.
  setFlagsFromString("--page-promotion-threshold=30");
  let state = DEFAULT_STATE;
  const update = (change: Partial<CollectorState>): void => {
    state = { ...state, ...change };
    setFlagsFromString(collectorFlags(state));
  };
  update({ isSmall: plan.totalBytes < SMALL_NODE_BYTES });
  // A small node has no memory for many compilations at once.
  if (!state.isSmall) setFlagsFromString(EARLY_TURBOFAN);
  const check = (): void => {
    const hasLargeMetadata = getHeapStatistics().used_heap_size > LARGE_METADATA_BYTES;
    if (hasLargeMetadata) update({ hasLargeMetadata });
    else timer = clock.schedule(CHECK_MS, check);
  };
  let timer = clock.schedule(0, check);
  const changed = (pressure: Pressure, usedBytes: number): void => {
    const wasShort = state.pressure !== "none";
    update({ pressure });
    const usage = `The node uses ${mib(usedBytes)} of its ${mib(plan.totalBytes)} MiB of memory`;
    if (pressure === "none") {
      trimMemory();
      logger.info(`${usage}, which is no longer short`);
    } else if (!wasShort) {
      const remedy = "If this lasts, give it more memory";
      logger.info(`${usage}, so it frees memory sooner, which costs CPU time. ${remedy}`);
    }
  };
  const watch = watchPressure({ clock, plan, changed, relieve: () => trimMemory("eager") });
  return {
    [Symbol.dispose]: () => {
      timer.cancel();
      watch[Symbol.dispose]();
      update(DEFAULT_STATE);
      setFlagsFromString(V8_DEFAULTS);
    },
  };
}

function mib(bytes: number): number {
  return Math.round(bytes / 2 ** 20);
}
