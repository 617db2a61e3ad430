// Reads what Java's DataOutputStream writes, and skips the serialized objects in which JCEKS keeps
// secret keys (Java Object Serialization Specification, chapter 6). Methods throw RangeError.

const STREAM_HEADER = 0xaced0005;
const TAG = {
  null: 0x70,
  reference: 0x71,
  class: 0x72,
  object: 0x73,
  string: 0x74,
  array: 0x75,
  endOfBlock: 0x78,
} as const;
/** A sealed key nests 4 deep. */
const DEPTH_MAX = 16;
/** The truststore of a JDK has about 150 entries. */
const LIST_LENGTH_MAX = 100_000;

export class JavaInput {
  readonly #bytes: Buffer;
  #at = 0;

  constructor(bytes: Uint8Array) {
    this.#bytes = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length);
  }

  /** Everything that has been read so far. */
  get consumed(): Uint8Array {
    return this.#bytes.subarray(0, this.#at);
  }

  take(length: number): Buffer {
    const start = this.#at;
    this.#at += length;
    if (this.#at > this.#bytes.length) throw new RangeError("unexpected end");
    return this.#bytes.subarray(start, this.#at);
  }

  int(): number {
    return this.take(4).readUInt32BE();
  }

  /** A count, then that many items. */
  list<T>(item: () => T): T[] {
    const length = this.int();
    if (length > LIST_LENGTH_MAX) throw new RangeError(`more than ${LIST_LENGTH_MAX} entries`);
    return Array.from({ length }, item);
  }

  skipString(): void {
    this.take(this.take(2).readUInt16BE());
  }

  /** Skips a stream with one SealedObject, whose fields are strings and byte arrays. */
  skipSealedObject(): void {
    if (this.int() !== STREAM_HEADER) throw new RangeError("invalid secret key entry");
    this.#skipValue(0);
  }

  /** Returns the number of fields if the value describes a class, else 0. */
  #skipValue(depth: number): number {
    if (depth > DEPTH_MAX) throw new RangeError("invalid secret key entry");
    const tag = this.take(1).readUInt8();
    if (tag === TAG.class) return this.#skipClass(depth + 1);
    if (tag === TAG.object) {
      for (let left = this.#skipValue(depth + 1); left > 0; left--) this.#skipValue(depth + 1);
    } else if (tag === TAG.array) {
      this.#skipValue(depth + 1);
      this.take(this.int());
    } else if (tag === TAG.string) this.skipString();
    else if (tag === TAG.reference) this.int();
    else if (tag !== TAG.null && tag !== TAG.endOfBlock) {
      throw new RangeError("invalid secret key entry");
    }
    return 0;
  }

  /** Returns the number of fields, including those of superclasses. */
  #skipClass(depth: number): number {
    // The name, serialVersionUID and flags.
    this.skipString();
    this.take(9);
    const fields = this.take(2).readUInt16BE();
    for (let i = 0; i < fields; i++) {
      // The type code, name and class name.
      this.take(1);
      this.skipString();
      this.#skipValue(depth);
    }
    // The end of the annotations, then the superclass.
    this.#skipValue(depth);
    return fields + this.#skipValue(depth);
  }
}
