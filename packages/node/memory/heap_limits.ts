// The sizes at which V8 stops a thread. It cannot limit several heaps together, so these are no
// parts of the memory plan: they make a runaway thread fail with a message before the kernel kills
// the process. They depend on no setting, because threads start before the configuration is read.

const MIB = 2 ** 20;

/** In bytes, each a whole number of MiB. */
export interface HeapLimits {
  /** A reactor or the quorum thread. One reactor may hold the state of all. */
  readonly thread: number;
  /** The console, the schema registry, or a thread of the job pool. */
  readonly helper: number;
  readonly schemaParser: number;
  readonly tieredStorage: number;
}

export function heapLimits(memoryBytes: number): HeapLimits {
  const share = (fraction: number): number => Math.floor((memoryBytes * fraction) / MIB) * MIB;
  return {
    thread: share(3 / 4),
    helper: share(1 / 3),
    schemaParser: Math.min(512 * MIB, share(1 / 6)),
    tieredStorage: Math.min(2048 * MIB, share(1 / 2)),
  };
}
