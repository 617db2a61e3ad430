// Types of the schema language, and the codecs that they compile to for each version of a message.

import type { Reader } from "../wire/reader.ts";
import type { Writer } from "../wire/writer.ts";

/** The version of a message, and whether that version uses compact lengths and tagged fields. */
export interface Form {
  readonly version: number;
  readonly flexible: boolean;
  /**
   * Whether structs and arrays get generated code (`generated.ts`). Undefined: a struct gets it
   * once it has been used often.
   */
  readonly isGenerated?: boolean | undefined;
  /** The field that is compiled, under whose name a `ReadBudget` counts an array. */
  readonly field?: string;
}

/** Reads and writes the values of a type in one version. */
export interface Codec<Read, Write = Read> {
  /** The length of the shortest value, by which the count of an array is checked. */
  readonly bytesMin: number;
  /** Reads a value. Throws Malformed. */
  read(reader: Reader): Read;
  /** Writes a value. Throws {@link Unsupported} if the version cannot express it. */
  write(writer: Writer, value: Write): void;
}

/** A value that a version of a message cannot express. It is a mistake of the caller. */
export class Unsupported extends Error {
  override readonly name = "Unsupported";
}

/**
 * A type of the schema language. It is immutable. Decoding returns `Read`, encoding takes `Write`.
 */
export interface Type<Read, Write = Read> {
  readonly kind: string;
  /** The default of fields that declare no other. */
  readonly zero: Read;
  /** Compares values deeply, since tagged fields at their default are left out. */
  equals(value: Write, other: Read): boolean;
  /** Makes the codec for a version. */
  compile(form: Form): Codec<Read, Write>;
}
