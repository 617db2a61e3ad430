// Accepts a connection without waiting for the event loop. libuv accepts only one per turn, so a
// busy thread would need minutes for the clients that return after a restart.

import { koffi } from "../ffi.ts";

const libc = koffi.load(null);
const accept4 =
  process.platform === "linux"
    ? libc.func("int accept4(int fd, void *address, void *length, int flags)")
    : undefined;

const SOCK_NONBLOCK = 0o4000;
const SOCK_CLOEXEC = 0o2000000;

/**
 * Returns the descriptor of a pending connection of a non-blocking listener. Returns undefined if
 * there is none or the call fails; libuv then makes the next attempt, and handles its error.
 */
export function acceptPending(listenerFd: number): number | undefined {
  const fd: number = accept4?.(listenerFd, null, null, SOCK_NONBLOCK | SOCK_CLOEXEC) ?? -1;
  return fd < 0 ? undefined : fd;
}
