// Keeps one instance of each class that the data path creates per request. A full collection frees
// the hidden class of a class without instances, and V8 then discards all code that was compiled
// for it (`--trace-deopt`: "embedded weak objects cleared"), which is most of the data path.

import { Batch } from "@odradek/protocol/records/batch";
import { RecordCursor } from "@odradek/protocol/records/record";
import { HeaderReader } from "@odradek/protocol/records/record_headers";
import { MessageBudget } from "@odradek/protocol/request_limits";
import { Reader } from "@odradek/protocol/wire/reader";
import { Writer } from "@odradek/protocol/wire/writer";

const bytes = new Uint8Array(128);

export const KEPT_SHAPES: readonly object[] = [
  new Batch(bytes),
  new RecordCursor(bytes),
  new HeaderReader(bytes),
  new MessageBudget("Produce"),
  new Reader(bytes),
  new Writer(),
];
