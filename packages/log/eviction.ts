// Removes records from the page cache. That is background work of the log, so it never overlaps a
// truncation or the closing of a file, and a lost write becomes the log's failure.

import { type ByteRange, Fault } from "@odradek/base";
import type { LogCore } from "./core.ts";
import { ColdBytes, withoutBlocking } from "./reading/cold.ts";
import { takeScanned } from "./reading/scans.ts";
import type { Segment } from "./segments/segment.ts";

/** The most that one call writes back, so that it cannot be mistaken for a hung disk. */
const STEP_BYTES = 32 * 1024 * 1024;

/** Implements `PartitionLog.evict`. */
export async function evictOffsets(core: LogCore, from: number, to: number): Promise<void> {
  core.durability.later(async () => {
    const { segments, list } = core;
    for (const segment of segments.slice(Math.max(0, list.indexOf(from)), list.indexOf(to) + 1)) {
      if (segment.isGone) continue;
      const range = withoutBlocking(() => {
        const position = positionOf(core, segment, from);
        return { position, length: positionOf(core, segment, to) - position };
      });
      // An index is only cold if nothing has used the segment lately.
      if (!(range instanceof ColdBytes)) await evictRange(core, segment, range);
    }
  });
  await core.durability.settled();
}

/** Called for a fetch at `position`. Evicts what was loaded from disk for the previous ones. */
export function evictScanned(core: LogCore, segment: Segment, position: number): void {
  if (core.config.evictsScans !== true || !core.durability.isIdle) return;
  const range = takeScanned(segment.file, position);
  if (range !== undefined) core.durability.later(() => evictRange(core, segment, range));
}

function positionOf(core: LogCore, segment: Segment, offset: number): number {
  return offset >= core.endOf(segment) ? segment.sizeBytes : segment.positionBefore(offset);
}

async function evictRange(core: LogCore, segment: Segment, range: ByteRange): Promise<void> {
  const end = range.position + range.length;
  try {
    for (let at = range.position; at < end; at += STEP_BYTES) {
      if (segment.isGone || core.durability.failure !== undefined) return;
      await segment.file.evict?.(at, Math.min(STEP_BYTES, end - at));
    }
  } catch (error) {
    // A shortage of descriptors leaves the bytes in the cache, which does the log no harm.
    if (!(error instanceof Fault && error.kind === "process")) throw error;
  }
}
