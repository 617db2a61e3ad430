// Removes records from the page cache. Each step is background work of the log, so it overlaps
// neither a truncation nor a handover, and a lost write becomes the log's failure.

import { type ByteRange, Fault } from "@odradek/base";
import type { LogCore } from "./core.ts";
import { ColdBytes, withoutBlocking } from "./reading/cold.ts";
import { takeScanned } from "./reading/scans.ts";
import type { Segment } from "./segments/segment.ts";

/** The most that one step writes back. Other work on the log's files waits for it. */
const STEP_BYTES = 16 * 1024 * 1024;
/** Only the newest bytes of a larger range are evicted. The kernel is left to evict the rest. */
const RANGE_BYTES_MAX = 16 * STEP_BYTES;
const RANGE_SEGMENTS_MAX = 16;

export interface EvictionRequest {
  readonly from: number;
  /** Exclusive. */
  readonly to: number;
  /** Checked before each step. */
  readonly isCancelled: () => boolean;
}

interface Step extends ByteRange {
  readonly segment: Segment;
}

/** Implements `PartitionLog.evict`. */
export async function evictOffsets(core: LogCore, request: EvictionRequest): Promise<void> {
  for (const step of stepsOf(core, request)) {
    if (request.isCancelled() || core.durability.failure !== undefined) return;
    core.durability.later(async () => {
      if (!request.isCancelled()) await evictStep(core, step);
    });
    await core.durability.settled();
  }
}

/** Called for a fetch at `position`. Evicts what was loaded from disk for the previous ones. */
export function evictScanned(core: LogCore, segment: Segment, position: number): void {
  if (core.config.evictsScans !== true || !core.durability.isIdle) return;
  const range = takeScanned(segment.file, position);
  if (range !== undefined) core.durability.later(() => evictStep(core, { ...range, segment }));
}

/** Oldest first. */
function stepsOf(core: LogCore, request: EvictionRequest): Step[] {
  const last = core.list.indexOf(request.to);
  const first = Math.max(0, core.list.indexOf(request.from), last + 1 - RANGE_SEGMENTS_MAX);
  const steps: Step[] = [];
  let bytesLeft = RANGE_BYTES_MAX;
  for (const segment of core.segments.slice(first, last + 1).reverse()) {
    const [start = 0, end = 0] = positionsOf(core, segment, [request.from, request.to]);
    for (let at = end; at > start && bytesLeft > 0;) {
      const length = Math.min(STEP_BYTES, at - start, bytesLeft);
      at -= length;
      bytesLeft -= length;
      steps.push({ segment, position: at, length });
    }
  }
  return steps.reverse();
}

/** Empty if the index is not in memory or fails. The next fetch that needs it reports a fault. */
function positionsOf(core: LogCore, segment: Segment, offsets: readonly number[]): number[] {
  const positionOf = (offset: number): number => {
    if (offset <= segment.baseOffset) return 0;
    return offset >= core.endOf(segment) ? segment.sizeBytes : segment.positionBefore(offset);
  };
  try {
    const positions = segment.isGone ? [] : withoutBlocking(() => offsets.map(positionOf));
    return positions instanceof ColdBytes ? [] : positions;
  } catch (error) {
    if (error instanceof Fault) return [];
    throw error;
  }
}

async function evictStep(core: LogCore, { segment, position, length }: Step): Promise<void> {
  if (segment.isGone || core.durability.failure !== undefined) return;
  try {
    await segment.file.evict?.(position, length);
  } catch (error) {
    // Retention may have renamed the file. A shortage of descriptors only leaves the bytes cached.
    // A segment that is only closed will be reopened, so its lost write still matters.
    const isRemoved = !core.segments.includes(segment);
    const isHarmless = error instanceof Fault && (isRemoved || error.kind === "process");
    if (!isHarmless) throw error;
  }
}
