// CRC-32, the checksum of the legacy message formats.

/** Unsigned. The digits 123456789 give cbf43926. Loads zlib on first use, which is rare. */
export function crc32(bytes: Uint8Array): number {
  return process.getBuiltinModule("node:zlib").crc32(bytes);
}
