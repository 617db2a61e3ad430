// The optional native calls, and what a node does without each. The node logs the missing ones at
// startup. The others are basic POSIX calls, such as fsync, or socket tuning that may fail.

import { canCopyDirectly } from "../files/copy.ts";
import { canDuplicate } from "../sockets/duplicate.ts";
import { kernel } from "../files/kernel.ts";
import { hasOpenFileLocks } from "../files/lock.ts";
import { canMapAgain, canMapFiles } from "../files/mapping.ts";
import { hasStatx } from "../files/statx.ts";
import { HAS_SENDFILE } from "../files/page_cache.ts";
import { hasPriorities, hasSchedSetattr } from "../process/background.ts";
import { HAS_LSEEK } from "../files/size.ts";
import { hasFdatasync } from "../files/sync.ts";
import { CAN_TRIM } from "../process/trim.ts";
import { canLimitUnsent } from "../sockets/unsent.ts";

type OptionalCall = readonly [name: string, isAvailable: () => boolean, fallback: string];

const OPTIONAL_CALLS: readonly OptionalCall[] = [
  ["mmap", canMapFiles, "records are read into buffers"],
  ["mremap", canMapAgain, "reactors share one mapping of a segment"],
  ["sendfile", () => HAS_SENDFILE, "records are copied to sockets"],
  ["process_vm_readv", canCopyDirectly, "records for TLS are copied through a pipe"],
  ["MADV_POPULATE_READ", () => kernel.populate !== undefined, "cold records are loaded by reads"],
  ["cachestat", () => kernel.isFileInMemory !== undefined, "mincore is used if available"],
  ["mincore", () => kernel.isMappingInMemory !== undefined, "more reads may use the thread pool"],
  ["fdatasync", hasFdatasync, "fsync is used"],
  ["lseek", () => HAS_LSEEK, "fstat is used"],
  ["F_OFD_SETLK", hasOpenFileLocks, "directories are locked with F_SETLK"],
  ["F_DUPFD_CLOEXEC", canDuplicate, "connections are not moved, nor closed by the watchdog"],
  ["statx", hasStatx, "device numbers and birth times of directories are unknown"],
  ["TCP_NOTSENT_LOWAT", canLimitUnsent, "slow clients use more kernel memory"],
  ["sched_setattr", hasSchedSetattr, "the console's thread is scheduled like the others"],
  ["setpriority", hasPriorities, "background threads keep the normal priority"],
  ["malloc_trim", () => CAN_TRIM, "the C library decides when to release memory"],
];

/** One line that names the missing calls and their fallbacks; undefined if all are available. */
export function describeFallbacks(): string | undefined {
  const missing = OPTIONAL_CALLS.filter(([, isAvailable]) => !isAvailable());
  if (missing.length === 0) return undefined;
  const list = missing.map(([name, , fallback]) => `${name} (${fallback})`).join("; ");
  return `Using fallbacks for unavailable system calls: ${list}`;
}
