// The size that a broker compares with `max.message.bytes`, for a batch of one record.

import { type CodecName, CODECS, compress } from "@odradek/protocol/records/compression";
import type { Content } from "../serdes/content.ts";
import type { StagedOutput } from "./outputs.ts";

export type SizedRecord = Pick<StagedOutput, "key" | "value" | "headers">;

const BATCH_HEADER_BYTES = 61;
/** The attributes, and the deltas of timestamp and offset. */
const RECORD_PREFIX_BYTES = 3;

/** Exact without compression. With it, the result omits the few bytes of the record's framing. */
export function batchBytesOf(
  { key, value, headers }: SizedRecord,
  codec: CodecName = "none",
): number {
  const parts: Content[] = [key, value, ...headers.flatMap((one) => [one.key, one.value])];
  if (codec !== "none") {
    const content = Buffer.concat(parts.map((part) => Buffer.from(part ?? "")));
    return BATCH_HEADER_BYTES + compress(CODECS.indexOf(codec), content).length;
  }
  let bytes = RECORD_PREFIX_BYTES + varintBytes(headers.length);
  for (const part of parts) {
    const length = Buffer.byteLength(part ?? "");
    bytes += varintBytes(length) + length;
  }
  return BATCH_HEADER_BYTES + varintBytes(bytes) + bytes;
}

function varintBytes(length: number): number {
  return Math.ceil((33 - Math.clz32(length)) / 7);
}
