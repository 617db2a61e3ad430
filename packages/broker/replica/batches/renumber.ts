// Gives the records of a produced batch the offset deltas 0, 1, 2 and so on. A consumer drops a
// record whose offset is below its position, so a repeated delta would hide records of this batch,
// and one that is too high would hide later batches.

import type { SomeRecords } from "@odradek/protocol/records/large_batch";
import { varintBytes } from "@odradek/protocol/records/writing/varints";
import { Reader } from "@odradek/protocol/wire/reader";
import { Writer } from "@odradek/protocol/wire/writer";

/** The uncompressed records, in pieces. They must have been validated. */
export async function* renumbered(records: AsyncIterable<SomeRecords>): AsyncGenerator<Uint8Array> {
  let next = 0;
  for await (const some of records) {
    if (some instanceof Uint8Array) {
      const [reader, writer] = [new Reader(some), new Writer(some.length)];
      while (reader.remaining > 0) writeRecord(writer, reader.view(reader.varint()), next++);
      yield writer.finishWhole();
    } else yield* some.parts(some.exactTimestampDelta, next++);
  }
}

/** `body` is a record without its length prefix. */
function writeRecord(writer: Writer, body: Uint8Array, offsetDelta: number): void {
  const reader = new Reader(body);
  // The attributes and the timestamp delta precede the offset delta.
  reader.skip(1);
  reader.safeVarlong();
  const head = body.subarray(0, reader.position);
  reader.varint();
  writer.varint(head.length + varintBytes(offsetDelta) + reader.remaining);
  writer.copy(head);
  writer.varint(offsetDelta);
  writer.copy(reader.view(reader.remaining));
}
