// pread without Node's argument checks, which cost half as much as a small read itself.

import { koffi } from "../ffi.ts";

const pread = koffi.load(null).func("long pread(int fd, void *bytes, size_t length, long offset)");

/** Whether one call has filled `target`. If not, repeat it with `readSync`, which reports why. */
export function tryRead(fd: number, target: Uint8Array, position: number): boolean {
  return pread(fd, target, target.length, position) === target.length;
}
