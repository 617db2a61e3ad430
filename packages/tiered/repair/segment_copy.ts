// Copies a stored segment to a new name. The writer of an unpublished upload may still delete it,
// so another writer's manifest can name only a copy.

import { StorageError } from "../failure.ts";
import { dataKey } from "../format/keys.ts";
import type { SegmentEntry } from "../format/manifest.ts";
import type { StoredLog } from "../format/stored_log.ts";
import { getBytes } from "../objects/objects.ts";
import { DEFAULT_TUNING } from "../tuning.ts";
import { ObjectSink } from "../writing/object_sink.ts";

export async function copySegment(
  { objects, prefix }: StoredLog,
  segment: SegmentEntry,
  name: string,
): Promise<SegmentEntry> {
  const { sizeBytes, indexBytes, snapshotBytes } = segment;
  const partBytes = Math.min(sizeBytes, DEFAULT_TUNING.partBytes);
  const sink = new ObjectSink({
    objects,
    key: dataKey(prefix, name, "log"),
    pendingKey: dataKey(prefix, name, "pending"),
    buffers: [new Uint8Array(partBytes)],
  });
  for (let position = 0; position < sizeBytes; position += partBytes) {
    const range = { position, length: Math.min(partBytes, sizeBytes - position) };
    await sink.write(await getTwice(objects, dataKey(prefix, segment.name, "log"), range));
  }
  await sink.finish();
  const length = indexBytes + snapshotBytes;
  const index = await getTwice(objects, dataKey(prefix, segment.name, "index"), { length });
  await objects.put(dataKey(prefix, name, "index"), index);
  return { ...segment, name };
}

/** The copy replaces the original. Checksums would also reject an original with one bad block. */
async function getTwice(...request: Parameters<typeof getBytes>): Promise<Uint8Array> {
  const bytes = await getBytes(...request);
  if (Buffer.compare(bytes, await getBytes(...request)) === 0) return bytes;
  const problem = `Downloads of "${request[1]}" differ; check the network and the store`;
  throw new StorageError("unavailable", problem);
}
