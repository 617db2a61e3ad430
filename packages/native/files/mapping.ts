// Memory mappings of files, read-only. The only place, with lock.ts beside it, where a pointer is
// handled: everything above sees buffers.
//
// 1. Touching a mapped byte that the disk cannot deliver, or one past the end of the file, is
//    SIGBUS. So only the kernel reads them: each buffer is registered in `mapped_memory.ts`.
// 2. Bytes of a mapping that is gone are a segmentation fault. So the memory itself stays for as
//    long as a view of it: it is the engine's, and files are mapped over it and taken off again. A
//    view that somebody forgot shows zeros then.
// 3. The engine counts the bytes of buffers that it is handed as if they were its own, and collects
//    all its garbage for every 64 MB of them. It does not count those that are shared; and only
//    those that may grow lie in whole pages.

import { registerMapped } from "@odradek/base/mapped_memory";
import { koffi } from "../ffi.ts";
import { callAside } from "../calls.ts";
import { copyMapped } from "./copy.ts";
import { worksOnFile } from "../probes/probe.ts";
import { system } from "../systems.ts";

const libc = koffi.load(null);
const mmap = libc.func(
  "size_t mmap(size_t addr, size_t length, int prot, int flags, int fd, long offset)",
);
const mremap = system.mapsAgain
  ? libc.func(
    "size_t mremap(size_t addr, size_t length, size_t new_length, int flags, size_t new_addr)",
  )
  : undefined;
const madvise = libc.func("int madvise(void *addr, size_t length, int advice)");

const PROT_READ = 1;
const MAP_SHARED = 0x1;
const MAP_PRIVATE = 0x2;
const MAP_FIXED = 0x10;
/** Flags of memory that takes the place of what is there, and holds zeros. */
const NOTHING_OVER = MAP_PRIVATE | MAP_FIXED | system.mapAnonymous | system.mapNoReserve;
const MREMAP_MAYMOVE = 1;
const MREMAP_FIXED = 2;
/** 4096 nearly everywhere; 16 or 64 KiB on some machines with Arm processors. */
export const PAGE_BYTES: number = libc.func("int getpagesize()")();

/** A mapped part of a file. */
export interface Mapping {
  /** Of the first byte; good in every thread of this process. */
  readonly address: number;
  readonly buffer: ArrayBufferLike;
}

/**
 * Maps `length` bytes from `offset`, a multiple of the page size. Undefined: the system has no room
 * for it, or does not map this file.
 */
export function map(fd: number, offset: number, length: number): Mapping | undefined {
  return mapOver(length, (address) =>
    mmap(address, length, PROT_READ, MAP_SHARED | MAP_FIXED, fd, offset));
}

/**
 * Maps what another thread has mapped; it must be unmapped here first. If mremap is missing or
 * fails, the result is a view of the same memory, which costs more garbage collections.
 */
export function mapAgain(address: number, length: number): Mapping {
  return remap(address, length) ?? registered(address, koffi.view(BigInt(address), length));
}

function remap(address: number, length: number): Mapping | undefined {
  // An old length of 0 keeps the original mapping. QEMU's user mode does not support that.
  return mremap && mapOver(length, (again) =>
    mremap(address, 0, length, MREMAP_MAYMOVE | MREMAP_FIXED, again));
}

export function canMapFiles(): boolean {
  return worksOnFile((fd) => endProbe(map(fd, 0, PAGE_BYTES)));
}

export function canMapAgain(): boolean {
  return worksOnFile((fd) => {
    const first = map(fd, 0, PAGE_BYTES);
    const second = first && remap(first.address, PAGE_BYTES);
    return !endProbe(first) || endProbe(second);
  });
}

/** Unmaps a probe's mapping, and returns whether there was one. */
function endProbe(mapping: Mapping | undefined): boolean {
  if (mapping !== undefined) void unmap(mapping);
  return mapping !== undefined;
}

/**
 * Ends a mapping: off this thread, for taking 64 MB off takes milliseconds. Where the system does
 * not take it off, it goes with the engine's memory.
 */
export async function unmap(mapping: Mapping): Promise<void> {
  const { address, buffer } = mapping;
  // The other thread's: it is the one to unmap it.
  if (buffer instanceof ArrayBuffer) return void buffer.transfer();
  // Where the engine's memory is gone, another's may lie.
  ending.add(mapping);
  await callAside(mmap, [address, buffer.byteLength, PROT_READ, NOTHING_OVER, -1, 0]);
  ending.delete(mapping);
}

/** Linux since 5.14; of nothing it does nothing, where the kernel knows it. */
export function knowsPopulate(): boolean {
  const { populateRead } = system;
  return populateRead !== undefined && madvise(null, 0, populateRead) === 0;
}

/**
 * Reads the bytes from disk into memory, off this thread. False: the disk failed, the file was cut,
 * or the system has no memory for it.
 */
export async function populate(address: number, length: number): Promise<boolean> {
  const start = address - (address % PAGE_BYTES);
  const args = [BigInt(start), length + (address - start), system.populateRead];
  return await callAside(madvise, args) === 0;
}

const ending = new Set<Mapping>();

function registered(address: number, buffer: ArrayBufferLike): Mapping {
  registerMapped(buffer, copyMapped);
  return { address, buffer };
}

function mapOver(length: number, place: (address: number) => number): Mapping | undefined {
  let buffer: SharedArrayBuffer;
  try {
    buffer = new SharedArrayBuffer(length, { maxByteLength: length });
  } catch {
    // The engine finds no room for it.
    return undefined;
  }
  const address = Number(koffi.address(buffer));
  if (place(address) === address) return registered(address, buffer);
  // The system may have taken away what was there: it would be another's when the engine frees it.
  mmap(address, length, PROT_READ, NOTHING_OVER, -1, 0);
  return undefined;
}
