// Reads a range of an open file, with as many system calls as that takes.

import { read, readSync } from "node:fs";
import { setImmediate } from "node:timers/promises";
import { promisify } from "node:util";
import { Fault } from "@odradek/base";
import { tryRead } from "@odradek/native/files/read";
import { diskFault, onDisk, onDiskAsync } from "./errors.ts";

const readAsync = promisify(read);

/** The target of reads that only fill the page cache. Concurrent reads may share it. */
const DISCARDED = new Uint8Array(256 * 1024);

/** The owner may rename or truncate the file during a read. */
interface NamedFile {
  readonly path: string;
  readonly size: number;
}

export interface ReadSource {
  readonly file: NamedFile;
  readonly fd: number;
  /** As `DiskContext.mayWait`. */
  readonly mayWait: boolean;
}

/** Fills `target` on this thread. Throws Fault "disk" if the file ends before it is full. */
export function readAllSync({ file, fd }: ReadSource, target: Uint8Array, position: number): void {
  if (tryRead(fd, target, position)) return;
  try {
    for (let at = 0; at < target.length;) {
      const count = readSync(fd, target, at, target.length - at, position + at);
      if (count === 0) throw truncated(file);
      at += count;
    }
  } catch (error) {
    throw diskFault("read", file.path, error);
  }
}

/** Returns the filled part of `target`, which is shorter at the end of the file. */
export async function readAll(
  source: ReadSource,
  target: Uint8Array,
  position: number,
): Promise<Uint8Array> {
  let done = 0;
  while (done < target.length) {
    const count = await readOnce(source, target.subarray(done), position + done);
    if (count === 0) break;
    done += count;
  }
  return target.subarray(0, done);
}

/** Loads bytes into the page cache by reading them, which also reports why that is impossible. */
export async function readOver(source: ReadSource, position: number, end: number): Promise<void> {
  const { file } = source;
  for (let at = position; at < Math.min(end, file.size);) {
    const count = await readOnce(source, DISCARDED.subarray(0, end - at), at);
    if (count === 0 && at < file.size) throw truncated(file);
    at += count;
  }
}

/** Returns the number of bytes that one read delivers; 0 at the end of the file. */
async function readOnce(source: ReadSource, bytes: Uint8Array, at: number): Promise<number> {
  const { file, fd, mayWait } = source;
  const { length } = bytes;
  if (mayWait) {
    const bytesRead = onDisk("read", file.path, () => readSync(fd, bytes, 0, length, at));
    // Node frees the output buffers of the LZ4 and Snappy addons only from the event loop.
    return await setImmediate(bytesRead);
  }
  const result = await onDiskAsync("read", file.path, () => readAsync(fd, bytes, 0, length, at));
  return result.bytesRead;
}

function truncated({ path }: NamedFile): Fault {
  return new Fault("disk", `Cannot read "${path}": it was truncated`);
}
