// The sizes and delays of the storage service. Simulations shrink them. None is part of the format.

export interface Tuning {
  /** The memory for records, indexes and manifests together. */
  readonly cacheBytes: number;
  /** The most that is downloaded ahead of one reader. */
  readonly readAheadBytes: number;
  /** The time for which readers can still use an object that has left the manifest. */
  readonly deleteDelayMs: number;
  /** Segments per manifest page; at least 2. */
  readonly pageEntries: number;
  /** The target size of a block, the unit of indexing and of checksums. */
  readonly blockBytes: number;
  /** The target size of a download. */
  readonly chunkBytes: number;
  /** The size of all parts of a multipart upload but the last. S3 requires at least 5 MiB. */
  readonly partBytes: number;
  /** Each upload buffers two parts. */
  readonly concurrentUploads: number;
}

const MIB = 2 ** 20;

export const DEFAULT_TUNING: Tuning = {
  cacheBytes: 128 * MIB,
  readAheadBytes: 64 * MIB,
  deleteDelayMs: 60_000,
  pageEntries: 32,
  blockBytes: MIB / 4,
  chunkBytes: 4 * MIB,
  partBytes: 8 * MIB,
  concurrentUploads: 4,
};
