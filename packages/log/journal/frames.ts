// The format of a journal file. It is a series of frames, each written by one commit. A frame
// begins at a page boundary, so that writing it can damage no earlier one. Numbers are big-endian.
//
//   frame  CRC-32C of the rest (4), id (16), length (4), lap (4), previousBytes (4), entries
//   entry  label length (2), label, base offset (8), position (4), length (4), batches
//
// The journal id is random and is in the file's name, so a record cannot pass for a frame.

import type { DataFile } from "@odradek/base";
import type { Batch } from "@odradek/protocol/records/batch";
import { crc32c } from "@odradek/protocol/wire/crc32c";

const PAGE_BYTES = 4096;
export const ID_LENGTH = 16;
/** A commit blocks its thread for one write of at most this size into the page cache. */
export const FRAME_BYTES_MAX = 4 * 1024 * 1024;

const [ID_AT, LENGTH_AT, LAP_AT, PREVIOUS_AT, HEADER_BYTES] = [4, 20, 24, 28, 32];
/** The fields of an entry other than its label and batches. */
const ENTRY_BYTES = 18;
const INITIAL_BYTES = 16 * PAGE_BYTES;

export interface FrameHeader {
  /** Counts the passes through the journal's two files. Even laps are in the first file. */
  readonly lap: number;
  /** The length of the previous lap while its entries are needed; afterwards 0. */
  readonly previousBytes: number;
}

/** A valid frame in a file. */
export interface StoredFrame extends FrameHeader {
  readonly position: number;
  /** Includes the padding. */
  readonly sizeBytes: number;
}

/** Batches that were appended to a segment. */
export interface SegmentAppend {
  readonly baseOffset: number;
  readonly position: number;
  readonly batches: readonly Batch[];
  readonly sizeBytes: number;
}

export interface StoredEntry extends Pick<SegmentAppend, "baseOffset" | "position"> {
  /** Names the log and its generation. */
  readonly label: string;
  readonly bytes: Uint8Array;
}

function padded(length: number): number {
  return Math.ceil(length / PAGE_BYTES) * PAGE_BYTES;
}

/** Collects the entries of the next frame in a buffer that it reuses. */
export class FrameBuilder {
  #bytes = new Uint8Array(INITIAL_BYTES);
  #view = new DataView(this.#bytes.buffer);
  #length = HEADER_BYTES;

  get sizeBytes(): number {
    return padded(this.#length);
  }

  /** Returns false, and adds nothing, if the frame would become too large. */
  add(label: Uint8Array, { baseOffset, position, batches, sizeBytes }: SegmentAppend): boolean {
    let at = this.#length;
    const end = at + ENTRY_BYTES + label.length + sizeBytes;
    if (end > FRAME_BYTES_MAX) return false;
    if (end > this.#bytes.length) this.#grow(end);
    const bytes = this.#bytes;
    const view = this.#view;
    view.setUint16(at, label.length);
    bytes.set(label, at + 2);
    at += 2 + label.length;
    view.setFloat64(at, baseOffset);
    view.setUint32(at + 8, position);
    view.setUint32(at + 12, sizeBytes);
    at += 16;
    for (const batch of batches) {
      bytes.set(batch.bytes, at);
      at += batch.bytes.length;
    }
    this.#length = end;
    return true;
  }

  /** Completes the frame. Its bytes are valid until the next `add`. */
  seal(id: Uint8Array, { lap, previousBytes }: FrameHeader): Uint8Array {
    const frame = this.#bytes.subarray(0, this.sizeBytes).fill(0, this.#length);
    frame.set(id, ID_AT);
    this.#view.setUint32(LENGTH_AT, this.#length);
    this.#view.setUint32(LAP_AT, lap);
    this.#view.setUint32(PREVIOUS_AT, previousBytes);
    this.#view.setUint32(0, crc32c(frame.subarray(ID_AT, this.#length)));
    return frame;
  }

  clear(): void {
    this.#length = HEADER_BYTES;
  }

  #grow(length: number): void {
    const grown = new Uint8Array(2 ** Math.ceil(Math.log2(length)));
    grown.set(this.#bytes.subarray(0, this.#length));
    this.#bytes = grown;
    this.#view = new DataView(grown.buffer);
  }
}

/** Returns the valid frames of a file, in the order of their positions. */
export async function findFrames(
  file: Pick<DataFile, "size" | "read">,
  id: Uint8Array,
): Promise<StoredFrame[]> {
  const frames: StoredFrame[] = [];
  let position = 0;
  while (position < file.size) {
    const start = position;
    // A frame that begins in the first half of the chunk ends inside it.
    const chunk = await file.read(start, 2 * FRAME_BYTES_MAX);
    const isLast = start + chunk.length >= file.size;
    while (position - start < (isLast ? chunk.length : FRAME_BYTES_MAX)) {
      const frame = parseFrame(chunk.subarray(position - start), id);
      if (frame !== undefined) frames.push({ ...frame, position });
      position += frame?.sizeBytes ?? PAGE_BYTES;
    }
  }
  return frames;
}

function parseFrame(bytes: Uint8Array, id: Uint8Array): Omit<StoredFrame, "position"> | undefined {
  if (bytes.length < HEADER_BYTES || id.some((byte, i) => bytes[ID_AT + i] !== byte)) return;
  const view = new DataView(bytes.buffer, bytes.byteOffset);
  const length = view.getUint32(LENGTH_AT);
  if (length < HEADER_BYTES || length > bytes.length) return;
  if (view.getUint32(0) !== crc32c(bytes.subarray(ID_AT, length))) return;
  const previousBytes = view.getUint32(PREVIOUS_AT);
  return { lap: view.getUint32(LAP_AT), previousBytes, sizeBytes: padded(length) };
}

/** Iterates over the entries of the frame with which `bytes` begins. It must be valid. */
export function* entriesOf(bytes: Uint8Array): Generator<StoredEntry> {
  const view = new DataView(bytes.buffer, bytes.byteOffset);
  const decoder = new TextDecoder();
  const end = view.getUint32(LENGTH_AT);
  for (let at = HEADER_BYTES; at < end;) {
    const fieldsAt = at + 2 + view.getUint16(at);
    const label = decoder.decode(bytes.subarray(at + 2, fieldsAt));
    at = fieldsAt + 16 + view.getUint32(fieldsAt + 12);
    yield {
      label,
      baseOffset: view.getFloat64(fieldsAt),
      position: view.getUint32(fieldsAt + 8),
      bytes: bytes.subarray(fieldsAt + 16, at),
    };
  }
}
