// Finds out whether a system call works here. An old kernel, an emulator or a seccomp filter may
// reject it, whatever the kernel's version says.

import { closeSync, openSync } from "node:fs";
import { koffi } from "../ffi.ts";

/** `call` passes the descriptor -1. Only a kernel that runs the call reports EBADF. */
export function rejectsBadDescriptor(call: () => unknown): boolean {
  return Number(call()) === -1 && koffi.errno() === koffi.os.errno["EBADF"];
}

/** Runs a probe on a read-only file that always exists. True if the file cannot be opened. */
export function worksOnFile(probe: (fd: number) => boolean): boolean {
  let fd: number;
  try {
    fd = openSync(process.execPath, "r");
  } catch {
    return true;
  }
  try {
    return probe(fd);
  } finally {
    closeSync(fd);
  }
}
