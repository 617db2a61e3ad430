// Stores a stream for random access: in memory if it is small, otherwise in a temporary file.

import { randomUUID } from "node:crypto";
import { closeSync, openSync, unlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { reason } from "@odradek/base";
import { exceedsLimit, LARGE_INPUT_REMEDY } from "@odradek/operations/input_limits";
import { Failure } from "../failure.ts";

export interface SizedFile {
  readonly descriptor: number;
  readonly size: number;
}

/** Without a writable temporary directory, as in a read-only container, it uses memory. */
export async function spool(
  chunks: AsyncIterable<Uint8Array>,
  heldBytesMax: number,
): Promise<Buffer | SizedFile> {
  // The OS commits only the pages that are written.
  let held = Buffer.allocUnsafeSlow(heldBytesMax);
  let descriptor: number | undefined;
  let size = 0;
  try {
    for await (const chunk of chunks) {
      const end = size + chunk.length;
      if (descriptor === undefined && end > held.length) {
        const content = held.subarray(0, size);
        descriptor = exceedsLimit(end, heldBytesMax) ? openUnlinked() : undefined;
        held = Buffer.allocUnsafeSlow(descriptor === undefined ? 4 * end : 0);
        if (descriptor === undefined) held.set(content);
        else append(descriptor, content);
      }
      if (descriptor === undefined) held.set(chunk, size);
      else append(descriptor, chunk);
      size = end;
    }
  } catch (error) {
    if (descriptor !== undefined) closeSync(descriptor);
    throw error;
  }
  return descriptor === undefined ? held.subarray(0, size) : { descriptor, size };
}

/** The file has no name, so even a killed process leaves nothing behind. */
function openUnlinked(): number | undefined {
  const path = join(tmpdir(), `odradek-${randomUUID()}`);
  let descriptor: number;
  try {
    descriptor = openSync(path, "wx+", 0o600);
  } catch {
    return undefined;
  }
  unlinkSync(path);
  return descriptor;
}

function append(descriptor: number, bytes: Uint8Array): void {
  try {
    writeFileSync(descriptor, bytes);
  } catch (cause) {
    const problem = `Cannot copy the input to ${tmpdir()}: ${reason(cause)}`;
    throw new Failure(`${problem}; set TMPDIR, or ${LARGE_INPUT_REMEDY}`, { cause });
  }
}
