// Inspects the page cache, and sends from it. Linux reports the cached pages of a file since 6.5
// (cachestat), and every OS those of a mapping (mincore).

import { koffi } from "../ffi.ts";
import { PAGE_BYTES } from "./mapping.ts";
import { rejectsBadDescriptor } from "../probes/probe.ts";
import { system } from "../systems.ts";

const libc = koffi.load(null);
const syscall = libc.func("long syscall(long number, int fd, void *range, void *stat, int flags)");
const mincore = libc.func("int mincore(size_t address, size_t length, void *pages)");
const mmap = libc.func("intptr_t mmap(size_t, size_t, int, int, int, long)");
const munmap = libc.func("int munmap(intptr_t address, size_t length)");
/** That of macOS has other arguments. */
const sendfile =
  process.platform === "linux" && koffi.sizeof("long") === 8
    ? libc.func("long sendfile(int socket, int fd, void *position, size_t length)")
    : undefined;

const PROT_READ = 1;
const MAP_SHARED = 0x1;

// For one call at a time: none of them waits.
const range = new BigUint64Array(2);
/** Pages in memory, and four counts of others. */
const stat = new BigUint64Array(5);
/** A byte for each page; its lowest bit says whether that is in memory. */
const pages = new Uint8Array(4096);
const sendPosition = new BigUint64Array(new ArrayBuffer(8));

export const HAS_SENDFILE: boolean = rejectsBadDescriptor(() => sendfile?.(-1, -1, null, 1));

export function knowsCachestat(): boolean {
  if (system.cachestat === undefined) return false;
  return rejectsBadDescriptor(() => syscall(system.cachestat, -1, range, stat, 0));
}

export function hasMincore(): boolean {
  const address = Number(koffi.address(pages.buffer));
  return mincore(address - (address % PAGE_BYTES), PAGE_BYTES, pages) === 0;
}

/** Whether all of the bytes, which the file has, are in memory; false if it cannot be told. */
export function isFileInMemory(fd: number, position: number, length: number): boolean {
  range[0] = BigInt(position);
  range[1] = BigInt(length);
  if (Number(syscall(system.cachestat, fd, range, stat, 0)) !== 0) return false;
  const first = Math.floor(position / PAGE_BYTES);
  const count = Math.ceil((position + length) / PAGE_BYTES) - first;
  return Number(stat[0]) >= count;
}

/** As `isFileInMemory`, of bytes that are mapped. */
export function isMappingInMemory(address: number, length: number): boolean {
  const end = address + length;
  for (let at = address - (address % PAGE_BYTES); at < end;) {
    const count = Math.min(pages.length, Math.ceil((end - at) / PAGE_BYTES));
    if (mincore(at, count * PAGE_BYTES, pages) !== 0) return false;
    for (let i = 0; i < count; i++) {
      if (((pages[i] ?? 0) & 1) === 0) return false;
    }
    at += count * PAGE_BYTES;
  }
  return true;
}

/** Like `isFileInMemory`, without cachestat. The mapping is cheap, since no page is touched. */
export function probeFileInMemory(fd: number, position: number, length: number): boolean {
  const start = position - (position % PAGE_BYTES);
  const bytes = position + length - start;
  if (bytes === 0) return true;
  const address = Number(mmap(0, bytes, PROT_READ, MAP_SHARED, fd, start));
  if (address === -1) return false;
  const isInMemory = isMappingInMemory(address, bytes);
  munmap(address, bytes);
  return isInMemory;
}

/** As `Lease.sendTo`, for a range of a file. */
export function sendFile(
  socketFd: number,
  fd: number,
  { position, length }: { readonly position: number; readonly length: number },
): number | undefined {
  if (sendfile === undefined || !HAS_SENDFILE) return undefined;
  sendPosition[0] = BigInt(position);
  const sent = Number(sendfile(socketFd, fd, sendPosition, length));
  if (sent > 0) return sent;
  return sent < 0 && koffi.errno() === koffi.os.errno["EAGAIN"] ? 0 : undefined;
}
