// Tests whether a file system maps files. FUSE with direct I/O and 9p without a cache do not.

import { koffi } from "../ffi.ts";
import { callAside, callAsideWithErrno, errnoName } from "../calls.ts";

const libc = koffi.load(null);
const mmap = libc.func("intptr_t mmap(size_t, size_t, int, int, int, long)");
const munmap = libc.func("int munmap(intptr_t address, size_t length)");

const PROT_READ = 1;
const MAP_SHARED = 1;

/** The error code, or undefined if the file can be mapped. It never blocks this thread. */
export async function mappingError(fd: number): Promise<string | undefined> {
  const { result, errno } = await callAsideWithErrno(mmap, [0, 1, PROT_READ, MAP_SHARED, fd, 0]);
  if (result === -1) return errnoName(errno);
  await callAside(munmap, [result, 1]);
  return undefined;
}
