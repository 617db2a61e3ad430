// Streams the batches of a backed-up partition, with a few ranges in flight and reused buffers.

import { corruptObject } from "../failure.ts";
import { dataKey } from "../format/keys.ts";
import type { BlockSpan, SegmentIndex } from "../format/segment_index.ts";
import { readIndex } from "../format/stored_log.ts";
import { type PointPartition, segmentsOf } from "./reader.ts";

interface Range {
  readonly key: string;
  readonly index: SegmentIndex;
  readonly span: BlockSpan;
}

/** The size of a range, unless one block is larger. */
const CHUNK_BYTES = 4 * 2 ** 20;
/** The buffers of one partition. The caller has one, and the others are being filled. */
const CHUNKS_MAX = 3;

/**
 * Yields verified blocks, from the one with `offset` to the partition's end. Each array is valid
 * until the next is taken. Rejects with StorageError.
 */
export async function* downloadPartition(
  partition: PointPartition,
  offset: number,
  chunkBytes = CHUNK_BYTES,
): AsyncGenerator<Uint8Array> {
  const pending: Promise<Uint8Array>[] = [];
  let spare: ArrayBufferLike = new ArrayBuffer(0);
  for await (const range of rangesOf(partition, offset, chunkBytes)) {
    const length = range.index.bytesOf(range.span);
    const capacity = Math.max(length, Math.min(chunkBytes, partition.sizeBytes));
    const buffer: ArrayBufferLike = spare.byteLength >= length ? spare : new ArrayBuffer(capacity);
    const reading = download(partition, range, new Uint8Array(buffer, 0, length));
    // Its failure is thrown in order, unless the caller stops earlier.
    reading.catch(() => undefined);
    if (pending.push(reading) < CHUNKS_MAX) continue;
    const chunk = await (pending.shift() as Promise<Uint8Array>);
    yield chunk;
    spare = chunk.buffer;
  }
  for (const reading of pending) yield await reading;
}

async function* rangesOf(
  partition: PointPartition,
  offset: number,
  chunkBytes: number,
): AsyncGenerator<Range> {
  const from = Math.max(offset, partition.startOffset);
  for await (const segment of segmentsOf(partition, from)) {
    const key = dataKey(partition.log.prefix, segment.name, "log");
    const index = await readIndex(partition.log, segment);
    for (let first = index.blockAt(from); first < index.blockCount; ) {
      const span = index.rangeFrom(first, chunkBytes);
      yield { key, index, span };
      first = span.end;
    }
  }
}

async function download(
  { log }: PointPartition,
  { key, index, span }: Range,
  target: Uint8Array,
): Promise<Uint8Array> {
  await log.objects.get(key, index.position(span.first), target);
  const block = index.findCorrupt(span, target);
  if (block === undefined) return target;
  throw corruptObject(key, `the block at byte ${index.position(block)} fails its checksum`);
}
