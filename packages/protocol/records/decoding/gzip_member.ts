// The header and trailer of a gzip payload (RFC 1952). It must have one member, because librdkafka
// ignores further ones. Node's gunzip does not report where a member ends.

import { Malformed } from "../../wire/malformed.ts";
import { Reader } from "../../wire/reader.ts";
import { asBuffer, zlib } from "../libraries.ts";

/** The magic number and the compression method, deflate. */
const PREFIX = 0x1f_8b08;
const HAS_HEADER_CRC = 0b10;
const HAS_EXTRA = 0b100;
const HAS_NAME = 0b1000;
const HAS_COMMENT = 0b1_0000;
const RESERVED_FLAGS = 0b1110_0000;
const TRAILER_BYTES = 8;

/** The constructor and `finish` throw Malformed. */
export class GzipMember {
  /** The deflate stream, and all bytes after it. */
  readonly body: Uint8Array;
  #crc = 0;
  #contentBytes = 0;

  constructor(payload: Uint8Array) {
    const reader = new Reader(payload);
    const uint16 = (): number => asBuffer(reader.view(2)).readUint16LE();
    const head = reader.uint32();
    if (head >>> 8 !== PREFIX || (head & RESERVED_FLAGS) !== 0) {
      throw invalid("the header is wrong");
    }
    // The modification time, the compression level and the OS.
    reader.skip(6);
    if ((head & HAS_EXTRA) !== 0) reader.skip(uint16());
    if ((head & HAS_NAME) !== 0) while (reader.int8() !== 0);
    if ((head & HAS_COMMENT) !== 0) while (reader.int8() !== 0);
    if ((head & HAS_HEADER_CRC) !== 0) {
      const crc = zlib().crc32(payload.subarray(0, reader.position));
      if (uint16() !== (crc & 0xffff)) throw invalid("the header checksum is wrong");
    }
    this.body = reader.view(reader.remaining);
  }

  /** Adds the next decompressed bytes to the checksum. */
  update(content: Uint8Array): void {
    this.#crc = zlib().crc32(content, this.#crc);
    this.#contentBytes += content.length;
  }

  /** Checks the bytes after the deflate stream. Consumers ignore padding with zeros. */
  finish(deflatedBytes: number): void {
    const rest = asBuffer(this.body.subarray(deflatedBytes));
    if (rest.length < TRAILER_BYTES) throw invalid("it is truncated");
    if (rest.readUint32LE(0) !== this.#crc || rest.readUint32LE(4) !== this.#contentBytes >>> 0) {
      throw invalid("the checksum or the size is wrong");
    }
    if (rest.subarray(TRAILER_BYTES).some((byte) => byte !== 0)) {
      throw invalid(`${rest.length - TRAILER_BYTES} bytes follow the first member`);
    }
  }
}

function invalid(problem: string): Malformed {
  return new Malformed(`Invalid gzip payload: ${problem}`);
}
