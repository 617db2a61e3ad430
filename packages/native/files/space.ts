// The size and free space of a volume, in bytes.

import { statfs } from "node:fs/promises";

export interface VolumeSpace {
  readonly sizeBytes: number;
  readonly usedBytes: number;
  /** Excludes the blocks that are reserved for root. */
  readonly usableBytes: number;
}

export async function volumeSpace(path: string): Promise<VolumeSpace> {
  const { frsize, bsize, blocks, bfree, bavail } = await statfs(path);
  // `bsize` is the preferred I/O size, 256 blocks on virtiofs. Node.js 26.0 has no `frsize`.
  const blockBytes = frsize || bsize;
  return {
    sizeBytes: blocks * blockBytes,
    usedBytes: (blocks - bfree) * blockBytes,
    usableBytes: bavail * blockBytes,
  };
}
