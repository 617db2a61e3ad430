// The Linux calls that remove a range of a file from the page cache. All run on the thread pool.

import type { ByteRange } from "@odradek/base";
import { koffi } from "../ffi.ts";
import { callAside } from "../calls.ts";
import { rejectsBadDescriptor } from "../probes/probe.ts";

const SYNC_FILE_RANGE_WRITE_AND_WAIT = 7;
const POSIX_FADV_DONTNEED = 4;
const MADV_DONTNEED = 4;

export interface EvictionCalls {
  /**
   * Writes the dirty pages to the device, without making them durable. False: writing this or
   * another range of the file has failed, which the next fsync of `fd` no longer reports.
   */
  writeBack(fd: number, range: ByteRange): Promise<boolean>;
  /** Empties the page tables of a file mapping, which stays valid. Other memory would be zeroed. */
  unmapPages(address: number, length: number): Promise<unknown>;
  /** Frees the pages that are clean, and neither mapped nor in a socket's buffer. */
  dropPages(fd: number, range: ByteRange): Promise<unknown>;
}

/** Returns undefined on other operating systems, or if a seccomp filter blocks a call. */
export function loadEvictionCalls(): EvictionCalls | undefined {
  if (process.platform !== "linux" || koffi.sizeof("long") !== 8) return undefined;
  const libc = koffi.load(null);
  const sync = libc.func("int sync_file_range(int fd, long position, long length, int flags)");
  const fadvise = libc.func("int posix_fadvise(int fd, long position, long length, int advice)");
  const madvise = libc.func("int madvise(size_t address, size_t length, int advice)");
  if (!rejectsBadDescriptor(() => sync(-1, 0, 0, SYNC_FILE_RANGE_WRITE_AND_WAIT))) return undefined;
  // posix_fadvise returns its error number.
  if (fadvise(-1, 0, 0, POSIX_FADV_DONTNEED) !== koffi.os.errno["EBADF"]) return undefined;
  return {
    writeBack: async (fd, { position, length }) =>
      (await callAside(sync, [fd, position, length, SYNC_FILE_RANGE_WRITE_AND_WAIT])) === 0,
    unmapPages: (address, length) => callAside(madvise, [address, length, MADV_DONTNEED]),
    dropPages: (fd, { position, length }) =>
      callAside(fadvise, [fd, position, length, POSIX_FADV_DONTNEED]),
  };
}
