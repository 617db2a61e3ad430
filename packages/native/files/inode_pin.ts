// Keeps a file's inode in the kernel's memory without a descriptor, by mapping one inaccessible
// page. The inode stores a writeback error until a sync reports it.

import { koffi } from "../ffi.ts";
import { PAGE_BYTES } from "./mapping.ts";

const libc = koffi.load(null);
const mmap = libc.func("intptr_t mmap(size_t, size_t, int, int, int, long)");
const munmap = libc.func("int munmap(intptr_t address, size_t length)");

const PROT_NONE = 0;
const MAP_SHARED = 0x1;

/** Returns the pin for `unpinInode`; undefined if the file cannot be mapped. */
export function pinInode(fd: number): number | undefined {
  const address = Number(mmap(0, PAGE_BYTES, PROT_NONE, MAP_SHARED, fd, 0));
  return address === -1 ? undefined : address;
}

export function unpinInode(pin: number): void {
  munmap(pin, PAGE_BYTES);
}
