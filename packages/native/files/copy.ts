// Copies mapped bytes through the kernel, which returns EFAULT where a plain copy would get SIGBUS.
// TLS and in-process sockets need this, since they cannot pass the bytes to a socket of the kernel.

import { constants, readSync, writeSync } from "node:fs";
import { Fault, reason } from "@odradek/base";
import type { MappedCopy } from "@odradek/base/mapped_memory";
import { koffi } from "../ffi.ts";

const libc = koffi.load(null);
const pipe = libc.func("int pipe(void *fds)");
const fcntl = libc.func("int fcntl(int fd, int command, ...)");
const processVmReadv =
  process.platform === "linux"
    ? libc.func("long process_vm_readv(int, void *, size_t, void *, size_t, size_t)")
    : undefined;

const F_SETFD = 2;
const F_SETFL = 4;
const FD_CLOEXEC = 1;

/** Each is one `struct iovec`: address and length. */
const sourceVector = new BigUint64Array(new ArrayBuffer(16));
const targetVector = new BigUint64Array(new ArrayBuffer(16));

/** Fills `target` from an address. Returns false on a failure, also of a seccomp filter. */
export function tryCopyAddress(address: number | bigint, target: Uint8Array): boolean {
  if (processVmReadv === undefined) return false;
  sourceVector[0] = BigInt(address);
  targetVector[0] = koffi.address(target.buffer) + BigInt(target.byteOffset);
  sourceVector[1] = BigInt(target.length);
  targetVector[1] = BigInt(target.length);
  return Number(processVmReadv(process.pid, targetVector, 1, sourceVector, 1, 0)) === target.length;
}

/** Copies once. */
function copyDirectly(source: Uint8Array, target: Uint8Array): boolean {
  const address = koffi.address(source.buffer) + BigInt(source.byteOffset);
  const isLonger = target.length > source.length;
  return tryCopyAddress(address, isLonger ? target.subarray(0, source.length) : target);
}

export function canCopyDirectly(): boolean {
  return copyDirectly(new Uint8Array(new ArrayBuffer(1)), new Uint8Array(new ArrayBuffer(1)));
}

/** The read and write descriptors of this thread's pipe, which is empty between copies. */
let ends: readonly [number, number] | undefined;

function openPipe(): readonly [number, number] {
  const fds = new Int32Array(2);
  if (pipe(fds) !== 0) throw new Fault("process", `Cannot create a pipe: errno ${koffi.errno()}`);
  for (const fd of fds) {
    fcntl(fd, F_SETFD, "int", FD_CLOEXEC);
    fcntl(fd, F_SETFL, "int", constants.O_NONBLOCK);
  }
  return [fds[0] as number, fds[1] as number];
}

/** Copies twice, but works on every kernel. */
export const copyThroughPipe: MappedCopy = (source, target) => {
  ends ??= openPipe();
  const [output, input] = ends;
  try {
    for (let at = 0; at < source.length;) {
      const end = at + writeSync(input, source, at, source.length - at);
      while (at < end) at += readSync(output, target, at, end - at, null);
    }
  } catch (cause) {
    if ((cause as NodeJS.ErrnoException).code !== "EFAULT") {
      throw new Fault("process", `Cannot copy through a pipe: ${reason(cause)}`, { cause });
    }
    const message = "Cannot read a mapped segment: the disk failed or the file was truncated";
    throw new Fault("disk", message, { cause });
  }
};

let isDirectCopyAllowed = true;

export const copyMapped: MappedCopy = (source, target) => {
  if (isDirectCopyAllowed && copyDirectly(source, target)) return;
  copyThroughPipe(source, target);
  // The bytes are readable, so the system call was the problem.
  isDirectCopyAllowed = false;
};
