// Checks the CRCs of consecutive batches in one pass. For small batches, a call for each would
// cost ten times as much as the checksum itself.
//
// After the bytes that a valid CRC covers, the CRC register holds its complement. Feeding it that
// complement resets it to 0, where zeros keep it. So the 21 bytes before each covered range are
// overwritten to cancel the previous batch, and the last batch's CRC becomes that of the whole. An
// error leaves a remainder in the register, which no later valid batch removes.

import { crc32c } from "../wire/crc32c.ts";
import { LOG_OVERHEAD_BYTES } from "./record_batch.ts";

const LENGTH_AT = 8;
const CRC_AT = 17;
const CRC_FROM = 21;

/**
 * Whether all batches have valid CRCs. `bytes` must be one or more whole batches of magic 2, with
 * plausible lengths. Their headers are destroyed.
 */
export function consumeCrcs(bytes: Uint8Array): boolean {
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
  let crc = view.getUint32(CRC_AT);
  let at = LOG_OVERHEAD_BYTES + view.getInt32(LENGTH_AT);
  while (at < bytes.length) {
    const next = at + LOG_OVERHEAD_BYTES + view.getInt32(at + LENGTH_AT);
    const previousCrc = crc;
    crc = view.getUint32(at + CRC_AT);
    view.setInt32(at, ~previousCrc, true);
    view.setFloat64(at + 4, 0);
    view.setFloat64(at + 12, 0);
    view.setUint8(at + 20, 0);
    // A CRC begins with a register of ones, which is the same as inverting the first four bytes.
    view.setInt32(at + CRC_FROM, ~view.getInt32(at + CRC_FROM));
    at = next;
  }
  return crc32c(bytes.subarray(CRC_FROM)) === crc;
}
