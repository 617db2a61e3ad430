// Buffers that show a mapped file. If a page of one cannot be loaded, because the disk fails or the
// file was truncated, a thread that touches it gets SIGBUS and the process dies. The kernel returns
// EFAULT instead. So such bytes are only passed to system calls, or copied with `copyBytes`.

/** Fills `target`, which has the length of `source`. Throws Fault if a page cannot be loaded. */
export type MappedCopy = (source: Uint8Array, target: Uint8Array) => void;

const copies = new WeakMap<ArrayBufferLike, MappedCopy>();

/** Called by the driver that maps a buffer, before it hands out any view of it. */
export function registerMapped(buffer: ArrayBufferLike, copy: MappedCopy): void {
  copies.set(buffer, copy);
}

/** Whether the bytes must not be touched by this process. */
export function isMapped(bytes: Uint8Array): boolean {
  return copies.has(bytes.buffer);
}

/** Like `target.set(source, at)`, but safe for a mapped source: throws Fault "disk" if it fails. */
export function copyBytes(source: Uint8Array, target: Uint8Array, at: number): void {
  const copy = copies.get(source.buffer);
  if (copy === undefined) target.set(source, at);
  else copy(source, target.subarray(at, at + source.length));
}
