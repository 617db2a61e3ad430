// Splits the file of `perf produce --payload-file`. The payloads of a large file stay on disk.

import { closeSync, openSync, readSync } from "node:fs";
import { stat } from "node:fs/promises";
import { Fault, reason } from "@odradek/base";
import { encodingOf } from "@odradek/base/texts/decode";
import { checkSize } from "@odradek/log/disk/size_limit";
import { exceedsLimit } from "@odradek/operations/input_limits";
import { Failure } from "../failure.ts";
import { readChunks } from "../flags/text_file.ts";
import { type SizedFile, spool } from "../input/spool.ts";
import { transcode, withoutMark } from "../input/transcode.ts";

const FILE_BYTES_MAX = 512 * 1024 * 1024;
const HELD_BYTES_MAX = 128 * 1024 * 1024;
const SCAN_BYTES = 1024 * 1024;
const PAYLOADS_MAX = 10_000_000;

interface PayloadBytes {
  readonly length: number;
  subarray(start: number, end: number): Buffer;
}

/** Throws Fault or Failure if the file is unreadable, empty or too large. */
export async function readPayloadFile(
  path: string,
  separator: Buffer,
  heldBytesMax = HELD_BYTES_MAX,
): Promise<{ readonly count: number; at(index: number): Buffer }> {
  const content = await openPayloads(path, heldBytesMax).catch((cause: unknown) => {
    if (cause instanceof Fault || cause instanceof Failure) throw cause;
    throw new Failure(`Cannot read "${path}": ${reason(cause)}`, { cause });
  });
  const ends = new Uint32Array(Math.min(content.length, PAYLOADS_MAX));
  let count = 0;
  for (const end of payloadEnds(content, separator)) {
    if (count === PAYLOADS_MAX) {
      throw new Failure(`"${path}" has more payloads than the limit of ${PAYLOADS_MAX}`);
    }
    ends[count++] = end;
  }
  if (count === 0) throw new Failure(`"${path}" has no payloads`);
  const at = (index: number): Buffer => {
    const start = index === 0 ? 0 : (ends[index - 1] ?? 0) + separator.length;
    return content.subarray(start, ends[index] ?? 0);
  };
  return { count, at };
}

/** A delimiter at the end of the file does not start another payload. */
function* payloadEnds(content: PayloadBytes, separator: Buffer): Generator<number> {
  let start = 0;
  for (let base = 0; base < content.length; base += SCAN_BYTES) {
    const end = Math.min(content.length, base + SCAN_BYTES + separator.length - 1);
    const chunk = content.subarray(base, end);
    let found = chunk.indexOf(separator, Math.max(0, start - base));
    for (; found >= 0; found = chunk.indexOf(separator, start - base)) {
      yield base + found;
      start = base + found + separator.length;
    }
  }
  if (start < content.length) yield content.length;
}

/** Converts UTF-16 to UTF-8, and keeps any other bytes, as `produce` does. */
async function openPayloads(path: string, heldBytesMax: number): Promise<PayloadBytes> {
  const stats = await stat(path).catch(() => undefined);
  if (stats?.isFile() && path !== "/dev/stdin" && exceedsLimit(stats.size, heldBytesMax)) {
    checkSize(path, stats, FILE_BYTES_MAX);
    const file = { descriptor: openSync(path, "r"), size: stats.size };
    const { encoding, content } = onDisk(path, file);
    if (encoding === "utf-8") return content;
    closeSync(file.descriptor);
  }
  const copy = await spool(transcode(readChunks(path, FILE_BYTES_MAX)), heldBytesMax);
  return "descriptor" in copy ? onDisk(path, copy).content : withoutMark(copy);
}

/** The file must stay open while payloads are read, which is until the process exits. */
function onDisk(
  path: string,
  { descriptor, size }: SizedFile,
): { readonly encoding: string; readonly content: PayloadBytes } {
  const read = (position: number, length: number): Buffer => {
    const bytes = Buffer.allocUnsafe(length);
    if (readSync(descriptor, bytes, 0, length, position) === length) return bytes;
    throw new Failure(`"${path}" was truncated during the test`);
  };
  const head = read(0, Math.min(size, SCAN_BYTES));
  const markBytes = head.length - withoutMark(head).length;
  const subarray = (start: number, end: number): Buffer => read(markBytes + start, end - start);
  return { encoding: encodingOf(head), content: { length: size - markBytes, subarray } };
}
