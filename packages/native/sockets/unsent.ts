// How much the system takes from a program for a socket whose other side does not read. Without a
// limit it is 4 MB of its own memory on Linux, which no bound of the program counts.

import { koffi } from "../ffi.ts";
import { system } from "../systems.ts";

const libc = koffi.load(null);
const setsockopt = libc.func(
  "int setsockopt(int fd, int level, int name, const int *value, uint32_t length)",
);

const [AF_INET, SOCK_STREAM, IPPROTO_TCP] = [2, 1, 6];
const INT_BYTES = 4;

/** Of a listener's descriptor: sockets that it accepts from now on have the same limit. */
export function limitUnsent(fd: number, bytes: number): boolean {
  // What has left and is not acknowledged yet does not count.
  return setsockopt(fd, IPPROTO_TCP, system.notSentLowWater, [bytes], INT_BYTES) === 0;
}

export function canLimitUnsent(): boolean {
  const fd: number = libc.func("int socket(int, int, int)")(AF_INET, SOCK_STREAM, 0);
  const isSet = limitUnsent(fd, 1);
  libc.func("int close(int fd)")(fd);
  return isSet;
}
