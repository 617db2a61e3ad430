// Reads a file through one descriptor, so that renaming or deleting the file has no effect. A
// `DataFile` may reopen its path at any time. Node closes the descriptor if its thread exits.

import { type FileHandle, open } from "node:fs/promises";
import { onDiskAsync } from "./errors.ts";

/** Failures are Faults. */
export interface PinnedFile {
  size(): Promise<number>;
  /** Returns the number of bytes read, which fills `target` unless the file ends. */
  read(target: Uint8Array, position: number): Promise<number>;
  close(): Promise<void>;
}

export async function openPinned(path: string): Promise<PinnedFile> {
  const file = await onDiskAsync("open", path, () => open(path, "r"));
  return {
    size: () => onDiskAsync("measure", path, async () => (await file.stat()).size),
    read: (target, position) => onDiskAsync("read", path, () => readInto(file, target, position)),
    close: () => onDiskAsync("close", path, () => file.close()),
  };
}

/** As `PinnedFile.read`, with Node's errors. */
export async function readInto(
  file: FileHandle,
  target: Uint8Array,
  position: number,
): Promise<number> {
  let done = 0;
  while (done < target.length) {
    const { bytesRead } = await file.read(target, done, target.length - done, position + done);
    if (bytesRead === 0) break;
    done += bytesRead;
  }
  return done;
}
