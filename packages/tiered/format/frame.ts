// Everything in the bucket but records is framed by one line with its kind, the format version and
// the CRC-32C of the rest:
//
//   odradek-manifest 1 0a1b2c3d

import { crc32c } from "@odradek/protocol/wire/crc32c";
import { corruptObject, StorageError } from "../failure.ts";

export type FrameKind = "manifest" | "page" | "index" | "snapshot";

/** Version 2 is only for incomplete backup points, which must not be read as complete ones. */
const VERSION_MAX = 2;
const HEADER_BYTES_MAX = 40;

/** The limit for any piece of an object that must be in memory at once: a frame or a block. */
export const PIECE_BYTES_MAX = 256 * 2 ** 20;

export function encodeFrame(kind: FrameKind, payload: Uint8Array, version = 1): Uint8Array {
  if (payload.length + HEADER_BYTES_MAX > PIECE_BYTES_MAX) {
    const problem = `${payload.length} bytes exceed the limit of ${PIECE_BYTES_MAX}`;
    throw new StorageError("unavailable", `Cannot store the ${kind}: ${problem}`);
  }
  const header = new TextEncoder().encode(`odradek-${kind} ${version} ${checksumOf(payload)}\n`);
  return Buffer.concat([header, payload]);
}

/** Returns the payload. Throws StorageError "corrupt", with `key` in its message. */
export function decodeFrame(kind: FrameKind, key: string, bytes: Uint8Array): Uint8Array {
  const start = String.fromCharCode(...bytes.subarray(0, HEADER_BYTES_MAX));
  const [header, found, version, checksum] = /^odradek-(\w+) (\d+) (\w{8})\n/.exec(start) ?? [];
  if (header === undefined || found !== kind) throw corruptObject(key, `it has no ${kind} header`);
  const versionMax = kind === "snapshot" ? VERSION_MAX : 1;
  if (!(Number(version) >= 1 && Number(version) <= versionMax)) {
    const remedy = `this release reads up to version ${versionMax}; upgrade the broker`;
    throw corruptObject(key, `it has format version ${version}, but ${remedy}`);
  }
  const payload = bytes.subarray(header.length);
  if (checksumOf(payload) !== checksum) throw corruptObject(key, `the ${kind} fails its checksum`);
  return payload;
}

function checksumOf(payload: Uint8Array): string {
  return crc32c(payload).toString(16).padStart(8, "0");
}
