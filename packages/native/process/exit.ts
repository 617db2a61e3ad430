// Exits the process without joining its threads. Node's own exit waits for every worker and for the
// thread pool, and so forever for a system call on a hung disk.

import { koffi } from "../ffi.ts";

export function exitImmediately(status: number): void {
  koffi.load(null).func("void _exit(int status)")(status);
}
