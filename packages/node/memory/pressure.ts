// Watches the memory that the process really uses. V8 and the C library keep garbage and free
// memory in proportion to their own sizes, and do not know the node's limit.

import { readFileSync } from "node:fs";
import type { Clock } from "@odradek/base";
import type { MemoryPlan } from "./plan.ts";

export type Pressure = "none" | "short" | "critical";

export interface PressureOptions {
  readonly clock: Clock;
  readonly plan: MemoryPlan;
  /** Undefined if the OS does not report it. Default: the anonymous memory of this process. */
  readonly usedBytes?: () => number | undefined;
  readonly changed: (pressure: Pressure, usedBytes: number) => void;
  /** Called at every check while there is pressure. */
  readonly relieve: () => void;
}

/** The shares of the memory without the kernel's part at which each level begins. */
const SHORT_SHARE = 0.75;
const CRITICAL_SHARE = 0.8;
/** A shortage ends well below its beginning, so that it does not come and go. */
const END_SHARE = 0.6;
const CHECK_MS = { near: 250, far: 2000 } as const;

export function watchPressure(options: PressureOptions): Disposable {
  const { clock, plan, usedBytes = anonymousBytes, changed, relieve } = options;
  let pressure: Pressure = "none";
  const check = (): void => {
    const bytes = usedBytes() ?? 0;
    const share = bytes / (plan.totalBytes - plan.parts.kernel);
    const isShort = share > (pressure === "none" ? SHORT_SHARE : END_SHARE);
    const next = share > CRITICAL_SHARE ? "critical" : isShort ? "short" : "none";
    if (next !== pressure) changed((pressure = next), bytes);
    if (isShort) relieve();
    timer = clock.schedule(share > END_SHARE ? CHECK_MS.near : CHECK_MS.far, check);
  };
  let timer = clock.schedule(0, check);
  return { [Symbol.dispose]: () => timer.cancel() };
}

/** Without mapped files, which the kernel can reclaim. */
export function anonymousBytes(): number | undefined {
  try {
    const kib = /^RssAnon:\s+(\d+)/m.exec(readFileSync("/proc/self/status", "latin1"))?.[1];
    return kib === undefined ? undefined : 1024 * Number(kib);
  } catch {
    // The OS has no /proc, or the process has no free descriptor.
    return undefined;
  }
}
