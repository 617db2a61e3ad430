// fsync and fdatasync by way of the C library: Node's own are switched off for a process that runs
// under its permission model. They run on the process's thread pool, as Node's do.

import { koffi } from "../ffi.ts";
import { callAsideWithErrno, errnoName } from "../calls.ts";
import { requirePosix } from "../posix.ts";
import { rejectsBadDescriptor } from "../probes/probe.ts";
import { type System, system } from "../systems.ts";
import { SyncFailure } from "./failures.ts";

const libc = koffi.load(null);

/** Takes a descriptor; 0: it is done. */
type Sync = (fd: number) => number;

/** What makes a file durable, the best first: some file systems know only the last one. */
export interface Syncs {
  /** Content and size. */
  readonly content: readonly Sync[];
  /** Everything about it; of a directory, the names in it. */
  readonly whole: readonly Sync[];
}

export function hasFdatasync(): boolean {
  // macOS uses F_FULLFSYNC instead of fdatasync.
  if (system.fullSync !== undefined) return true;
  return rejectsBadDescriptor(() => libc.func("int fdatasync(int fd)")(-1));
}

/** Where `fsync` leaves what it writes in the drive's cache, another call goes before it. */
export function syncsOf({ fullSync }: Pick<System, "fullSync">): Syncs {
  const fsync: Sync = libc.func("int fsync(int fd)");
  if (fullSync === undefined) {
    // The choice is made once: a second call after a failed sync would hide the I/O error.
    const content: Sync = hasFdatasync() ? libc.func("int fdatasync(int fd)") : fsync;
    return { content: [content], whole: [fsync] };
  }
  const fcntl = libc.func("int fcntl(int fd, int command)");
  const async = (fd: number, done: unknown): void => fcntl.async(fd, fullSync, done);
  const full: Sync = Object.assign((fd: number): number => fcntl(fd, fullSync), { async });
  return { content: [full, fsync], whole: [full, fsync] };
}

// On Windows, commands load this module to read a backup in a folder.
const { content, whole }: Syncs =
  process.platform === "win32" ? { content: [], whole: [] } : syncsOf(system);

/** Content and size are on disk. Fault "disk" if they could not be written. */
export function syncContent(fd: number): Promise<void> {
  return syncBy(content, fd);
}

/** Everything about the file is on disk; of a directory, the names in it. */
export function syncWhole(fd: number): Promise<void> {
  return syncBy(whole, fd);
}

/** As `syncContent`, while this thread waits. */
export function syncContentNow(fd: number): void {
  if (!content.some((sync) => sync(fd) === 0)) throw new SyncFailure(errnoName());
}

/** As `syncWhole`, while this thread waits. */
export function syncWholeNow(fd: number): void {
  if (!whole.some((sync) => sync(fd) === 0)) throw new SyncFailure(errnoName());
}

export async function syncBy(syncs: readonly Sync[], fd: number): Promise<void> {
  requirePosix("Writing to a data directory");
  let lastErrno = 0;
  for (const sync of syncs) {
    const { result, errno } = await callAsideWithErrno(sync, [fd]);
    if (result === 0) return;
    lastErrno = errno;
  }
  throw new SyncFailure(errnoName(lastErrno));
}
