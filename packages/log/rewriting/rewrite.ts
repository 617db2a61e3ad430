// The log's side of a rewrite, for compaction and reindexing: runs the job, swaps in each segment
// that it finishes, and removes whatever it leaves. The caller must be a rewriting task of the log.

import type { Jobs } from "@odradek/base";
import type { LogCore } from "../core.ts";
import { type RewriteRequest, removeCleaned } from "./cleaned_files.ts";
import { releaseScratch, type ScratchVolume, scratchAccount } from "./scratch_space.ts";
import { swapIn } from "./swap.ts";
import { type CleanedSegment, SwapChannel } from "./swap_channel.ts";

export interface RewriteContext {
  readonly jobs: Jobs;
  readonly signal: AbortSignal;
  /** Absent: the volume has no reserve, and no other rewrites. */
  readonly volume?: ScratchVolume;
}

const BUFFER_BYTES = 256 * 1024;

/** Segments that were swapped in before a failure or a cancellation stay in the log. */
export async function rewrite<T>(
  core: LogCore,
  { signal, volume }: RewriteContext,
  runJob: (request: RewriteRequest) => Promise<T>,
): Promise<T> {
  const { directory, config, durability, clock } = core;
  const channel = new SwapChannel();
  const request: RewriteRequest = {
    directory,
    indexIntervalBytes: config.indexIntervalBytes,
    bufferBytes: config.compaction?.bufferBytes ?? BUFFER_BYTES,
    scratch: scratchAccount(volume),
    channel: channel.memory,
  };
  const swap = async (segment: CleanedSegment): Promise<void> => {
    await core.endGeneration();
    await durability.exclusively(async () => {
      if (!signal.aborted) await swapIn(core, segment);
    });
    signal.throwIfAborted();
    releaseScratch(request.scratch);
  };
  await cleanUp(core, request);
  core.hasCleaned = true;
  const jobEnded = new AbortController();
  const running = runJob(request).finally(() => jobEnded.abort());
  const swapping = channel.serve(swap, clock, jobEnded.signal);
  await Promise.allSettled([running, swapping]);
  await cleanUp(core, request).finally(() => releaseScratch(request.scratch));
  signal.throwIfAborted();
  await swapping;
  return await running;
}

async function cleanUp(core: LogCore, request: RewriteRequest): Promise<void> {
  // After a failed swap, the `.cleaned` files show recovery that the `.swap` files are incomplete.
  core.durability.check();
  await removeCleaned(core.files, request);
  core.hasCleaned = false;
}
