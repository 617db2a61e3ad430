// Disconnects the clients of this process from a thread that does not own their sockets, for when
// the owner is blocked in the kernel. Otherwise they would wait for their request timeout before
// they look for a new leader. Linux only; elsewhere it does nothing.

import { readdirSync, readlinkSync } from "node:fs";
import { koffi } from "../ffi.ts";
import { duplicate } from "../sockets/duplicate.ts";

const libc = koffi.load(null);
const getsockname = libc.func("int getsockname(int fd, void *address, void *length)");
const getpeername = libc.func("int getpeername(int fd, void *address, void *length)");
const accept = libc.func("int accept(int fd, void *address, void *length)");
const shutdown = libc.func("int shutdown(int fd, int how)");
const close = libc.func("int close(int fd)");

const [AF_INET, AF_INET6] = [2, 10];
const SHUT_RDWR = 2;
const ADDRESS_BYTES = 128;
/** For each listening socket and call, since clients may reconnect as fast as they are closed. */
const ACCEPTS_MAX = 4096;

/** Ends the TCP connections to these local ports, including those that are not accepted yet. */
export function disconnectClients(ports: readonly number[]): void {
  for (const fd of openSockets()) {
    // The owner may close `fd` at any time, and its number is then reused. A copy stays the same.
    const copy = duplicate(fd);
    if (copy === undefined) continue;
    const port = portOf(copy, getsockname);
    if (port !== undefined && ports.includes(port)) {
      if (portOf(copy, getpeername) === undefined) drainBacklog(copy);
      else shutdown(copy, SHUT_RDWR);
    }
    close(copy);
  }
}

function openSockets(): number[] {
  try {
    return readdirSync("/proc/self/fd").filter(isSocket).map(Number);
  } catch {
    return [];
  }
}

function isSocket(fd: string): boolean {
  try {
    return readlinkSync(`/proc/self/fd/${fd}`).startsWith("socket:");
  } catch {
    // It was closed after the listing.
    return false;
  }
}

function portOf(fd: number, getName: typeof getsockname): number | undefined {
  const address = Buffer.alloc(ADDRESS_BYTES);
  if (getName(fd, address, Uint32Array.of(ADDRESS_BYTES)) !== 0) return undefined;
  const family = new Uint16Array(address.buffer, address.byteOffset, 1)[0];
  return family === AF_INET || family === AF_INET6 ? address.readUInt16BE(2) : undefined;
}

/** Node's listening sockets are non-blocking, so `accept` fails once the backlog is empty. */
function drainBacklog(fd: number): void {
  for (let count = 0; count < ACCEPTS_MAX; count++) {
    const connection: number = accept(fd, null, null);
    if (connection < 0) return;
    close(connection);
  }
}
