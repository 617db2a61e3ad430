// Arrays: a count, and elements of one type.

import { Malformed } from "../wire/malformed.ts";
import type { Reader } from "../wire/reader.ts";
import { type Codec, type Form, type Type, Unsupported } from "./codec.ts";
import { Field } from "./field.ts";
import { generatedArray } from "./generated.ts";
import { compactLengths, int32Lengths } from "./primitives.ts";
import { type Draft, type Decoded, type Shape, struct } from "./struct.ts";

/** An array of any type. Structs can be given by their fields. */
export function array<S extends Shape>(
  element: S,
): Field<Decoded<S>[], readonly Draft<S>[], false>;
export function array<Read, Write, O extends boolean>(
  element: Field<Read, Write, O>,
): Field<Read[], readonly Write[], false>;
export function array(element: Shape | Field<unknown, unknown>): unknown {
  const field = element instanceof Field ? element : struct(element);
  return new Field(arrayOf(field.type as Type<unknown, unknown>));
}

export interface ArrayType<Read, Write> extends Type<Read[], readonly Write[]> {
  readonly kind: "array";
  readonly element: Type<Read, Write>;
}

/** Elements that are already encoded. Codecs accept it as an array. */
export class EncodedArray {
  readonly length: number;
  /** The elements back to back, without their count. The bytes must not change. */
  readonly parts: readonly Uint8Array[];
  /** How often each error code occurs in the elements. */
  readonly errors: ReadonlyMap<number, number> | undefined;

  constructor(length: number, parts: readonly Uint8Array[], errors?: ReadonlyMap<number, number>) {
    this.errors = errors;
    this.length = length;
    this.parts = parts;
  }
}

/** The default of all arrays. It is frozen, since all messages share it. */
const NONE = Object.freeze([]) as unknown as never[];

function arrayOf<Read, Write>(
  element: Type<Read, Write>,
): ArrayType<Read, Write> {
  return {
    kind: "array",
    element,
    zero: NONE,
    equals: (value, other) => value.length === 0 && other.length === 0,
    compile: (form) => arrayCodec(element.compile(form), form),
  };
}

function arrayCodec<Read, Write>(
  element: Codec<Read, Write>,
  form: Form,
): Codec<Read[], readonly Write[]> {
  const lengths = form.flexible ? compactLengths : int32Lengths;
  const { bytesMin } = lengths;
  const { field = "" } = form;
  const readCount = (reader: Reader): number => {
    const count = lengths.read(reader);
    if (count * element.bytesMin > reader.remaining) {
      throw new Malformed(`Cannot read ${count} elements: ${reader.remaining} bytes left`);
    }
    if (count > 0) reader.budget?.takeElements(field, count);
    return count;
  };
  const generated = form.isGenerated && generatedArray({ bytesMin, element, lengths, readCount });
  if (generated) return generated as Codec<Read[], readonly Write[]>;
  return {
    bytesMin,
    read(reader) {
      const count = readCount(reader);
      // Kafka reads any negative count as null. The struct rejects null where it is not allowed.
      if (count < 0) return null as unknown as Read[];
      const elements: Read[] = new Array(count);
      for (let i = 0; i < count; i++) {
        const one = element.read(reader);
        if (one === null) throw new Malformed(`Cannot read element ${i}: it may not be null`);
        elements[i] = one;
      }
      return elements;
    },
    write(writer, value) {
      if (value === null) return lengths.write(writer, -1);
      lengths.write(writer, value.length);
      if (value instanceof EncodedArray) {
        for (const part of value.parts) writer.refer(part);
        return;
      }
      for (const one of value) {
        if (one === null) throw new Unsupported("An element may not be null");
        element.write(writer, one);
      }
    },
  };
}
