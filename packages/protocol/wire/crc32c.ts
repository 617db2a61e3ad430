// CRC-32C (Castagnoli) for record batches and producer snapshots.

import { native } from "../native.ts";
import { crcOf } from "../plain/crc.ts";
import { createShorten, type Shorten } from "./crc32c_folding.ts";

/** Below this size, the library alone is about as fast. */
const SHORTENED_BYTES_MIN = 32 * 1024;

const library = native<typeof import("@node-rs/crc32")>("@node-rs/crc32");
const castagnoli = library?.crc32c ?? crcOf(0x82f6_3b78);
/** Created for the first long input. */
let shorten: Shorten | undefined;

/** Unsigned. The digits 123456789 give e3069283. */
export function crc32c(bytes: Uint8Array): number {
  if (bytes.length < SHORTENED_BYTES_MIN) return castagnoli(bytes) >>> 0;
  shorten ??= createShorten() ?? ((whole) => whole);
  return castagnoli(shorten(bytes)) >>> 0;
}
