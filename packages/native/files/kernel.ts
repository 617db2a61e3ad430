// What the kernel of this machine can do. Whatever is not there is found out once, and whoever
// needs it has another way; a process whose kernel knows more than it lets it use is the same.
//
// | what native/ calls on Linux | since |
// |---|---|
// | `mmap` (all flags), `mremap` of length 0, `mincore`, `lseek`, `fsync`, `fdatasync` | always |
// | `TCP_NOTSENT_LOWAT` of `setsockopt` | 3.12 |
// | `F_OFD_SETLK` of `fcntl` | 3.15 |
// | what Node 26 itself needs | 4.18 |
// | `MADV_POPULATE_READ` of `madvise` | 5.14 |
// | `cachestat` | 6.5 |
// | `STATX_MNT_ID_UNIQUE` of `statx` | 6.8 |

import { knowsPopulate, populate } from "./mapping.ts";
import { hasMincore, isFileInMemory, isMappingInMemory, knowsCachestat } from "./page_cache.ts";

/** Undefined: the kernel does not know it. */
export interface Kernel {
  /** Else the bytes are read once. */
  readonly populate: typeof populate | undefined;
  /** Else it is asked of the mapping. */
  readonly isFileInMemory: typeof isFileInMemory | undefined;
  /** Else bytes that were not written lately are taken for cold. */
  readonly isMappingInMemory: typeof isMappingInMemory | undefined;
}

export const kernel: Kernel = {
  populate: knowsPopulate() ? populate : undefined,
  isFileInMemory: knowsCachestat() ? isFileInMemory : undefined,
  isMappingInMemory: hasMincore() ? isMappingInMemory : undefined,
};
