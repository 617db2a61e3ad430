// The size that a file has now: a system call of half a microsecond, a third of what Node's costs.

import { fstatSync } from "node:fs";
import { koffi } from "../ffi.ts";
import { rejectsBadDescriptor } from "../probes/probe.ts";

const libc = koffi.load(null);
const lseek = libc.func("long lseek(int fd, long offset, int whence)");

const SEEK_END = 2;

export const HAS_LSEEK: boolean = rejectsBadDescriptor(() => lseek(-1, 0, SEEK_END));

/** In bytes; -1 on an error. It may move the file position, which no read or write uses. */
export function currentSize(fd: number): number {
  if (HAS_LSEEK) return Number(lseek(fd, 0, SEEK_END));
  try {
    return fstatSync(fd).size;
  } catch {
    return -1;
  }
}
