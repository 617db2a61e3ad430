// The lock on a log directory's `.lock`: a record lock of the open file, as Kafka's own lock is one
// of the process, so that the two exclude each other. It ends with the process, however that ends.

import { koffi } from "../ffi.ts";
import { errnoName } from "../calls.ts";
import { worksOnFile } from "../probes/probe.ts";
import { system } from "../systems.ts";

const libc = koffi.load(null);
const flock = koffi.pointer(koffi.struct("flock", system.flock));
// Some processors want to know which arguments a function has of its own, and which it finds.
const fcntl = libc.func("int fcntl(int fd, int command, ...)");

const F_UNLCK = 2;
const WHOLE_FILE = { l_whence: 0, l_start: 0, l_len: 0, l_pid: 0 };

/** Without them the lock belongs to the process, like Kafka's. */
export function hasOpenFileLocks(): boolean {
  const unlock = { ...WHOLE_FILE, l_type: F_UNLCK };
  return worksOnFile((fd) => fcntl(fd, system.setLock, flock, unlock) === 0);
}

/** Undefined: it was free, and is held until the descriptor is closed. Else the system's code. */
export function tryLock(fd: number): string | undefined {
  const command = hasOpenFileLocks() ? system.setLock : system.setProcessLock;
  const lock = { ...WHOLE_FILE, l_type: system.writeLock };
  return fcntl(fd, command, flock, lock) === 0 ? undefined : errnoName();
}
