// Generates JavaScript for the structs and arrays of frequent messages. The interpreted codecs in
// `struct.ts` and `array.ts` share their code among all messages, so V8 has to look up every field
// by name. A generated codec sees one shape, and V8 compiles it like hand-written code.
//
// The source consists only of the templates below and of field names from the declarations. No
// byte of a message enters it. Everything unusual is delegated to the interpreter's functions.

import { Malformed } from "../wire/malformed.ts";
import type { Reader } from "../wire/reader.ts";
import type { Writer } from "../wire/writer.ts";
import { type Codec, Unsupported } from "./codec.ts";
import type { AnyField } from "./field.ts";
import type { Lengths } from "./primitives.ts";

export type AnyCodec = Codec<unknown, unknown>;
export type Values = Record<string, unknown>;

/** A field in one version. */
export interface FieldStep {
  readonly name: string;
  readonly field: AnyField;
  /** Undefined: the version does not have the field. */
  readonly codec: AnyCodec | undefined;
  readonly nullable: boolean;
}

/** The fields of a struct in one version, and the functions for what generated code leaves out. */
export interface StructPlan {
  readonly bytesMin: number;
  readonly isFlexible: boolean;
  /** All fields, in the order of the declaration. */
  readonly steps: readonly FieldStep[];
  /** The fields that every message has, in wire order. */
  readonly plain: readonly FieldStep[];
  readonly tagged: readonly FieldStep[];
  /** The fields that the version lacks, and that must therefore have their default. */
  readonly absent: readonly FieldStep[];
  readonly checkAbsent: (draft: Values) => void;
  readonly readTagged: (reader: Reader, message: Values, count: number) => void;
  readonly writeTagged: (writer: Writer, draft: Values) => void;
}

/** Returns undefined if the runtime forbids code generation. */
export function generatedStruct(plan: StructPlan): AnyCodec | undefined {
  const constants: Values = { ...plan };
  plan.steps.forEach(({ codec, field }, i) => {
    constants[`codec${i}`] = codec;
    constants[`default${i}`] = field.defaultValue;
  });
  return instantiate(constants, structReader(plan), structWriter(plan));
}

function structReader({ steps, plain, isFlexible }: StructPlan): string {
  const reads = plain.map((step) => {
    const i = steps.indexOf(step);
    const problem = JSON.stringify(`Cannot read ${step.name}: it may not be null`);
    const check = step.nullable ? "" : `if (value${i} === null) throw new Malformed(${problem});`;
    return `const value${i} = codec${i}.read(reader); ${check}`;
  });
  const fields = steps.map(
    (step, i) => `${JSON.stringify(step.name)}: ${plain.includes(step) ? "value" : "default"}${i}`,
  );
  const tags = `const count = reader.uvarint() >>> 0;
    if (count > 0) readTagged(reader, message, count);`;
  return `${reads.join("\n")}
    const message = { ${fields.join(", ")} };
    ${isFlexible ? tags : ""}
    return message;`;
}

function structWriter({ steps, plain, tagged, absent, isFlexible }: StructPlan): string {
  const given = (step: FieldStep): string => `draft[${JSON.stringify(step.name)}]`;
  const isAnySet = (some: readonly FieldStep[]): string =>
    some
      .map(
        (one) => `(${given(one)} !== undefined && ${given(one)} !== default${steps.indexOf(one)})`,
      )
      .join(" || ") || "false";
  const writes = plain.map((step) => {
    const i = steps.indexOf(step);
    const problem = JSON.stringify(`${step.name} may not be null`);
    const check = step.nullable ? "" : `if (value${i} === null) throw new Unsupported(${problem});`;
    return `const { ${JSON.stringify(step.name)}: value${i} = default${i} } = draft;
      ${check} codec${i}.write(writer, value${i});`;
  });
  const tags = `if (${isAnySet(tagged)}) writeTagged(writer, draft); else writer.uvarint(0);`;
  return `if (${isAnySet(absent)}) checkAbsent(draft);
    ${writes.join("\n")}
    ${isFlexible ? tags : ""}`;
}

export interface ArrayPlan {
  readonly bytesMin: number;
  readonly element: AnyCodec;
  readonly lengths: Lengths;
  /** Reads and validates the number of elements. It is negative for null. */
  readonly readCount: (reader: Reader) => number;
}

/** Returns undefined if the runtime forbids code generation. */
export function generatedArray(plan: ArrayPlan): AnyCodec | undefined {
  return instantiate({ ...plan }, ARRAY_READER, ARRAY_WRITER);
}

const ARRAY_READER = `const count = readCount(reader);
  if (count < 0) return null;
  const elements = new Array(count);
  for (let i = 0; i < count; i++) {
    const one = element.read(reader);
    if (one === null) throw new Malformed("Cannot read element " + i + ": it may not be null");
    elements[i] = one;
  }
  return elements;`;

const ARRAY_WRITER = `if (draft === null) return lengths.write(writer, -1);
  lengths.write(writer, draft.length);
  if (draft.parts !== undefined) return draft.parts.forEach((part) => writer.refer(part));
  for (let i = 0; i < draft.length; i++) {
    if (draft[i] === null) throw new Unsupported("An element may not be null");
    element.write(writer, draft[i]);
  }`;

let instances = 0;

function instantiate(constants: Values, read: string, write: string): AnyCodec | undefined {
  const scope = { ...constants, Malformed, Unsupported };
  // V8 shares type feedback between functions with the same source, so each gets a number.
  const source = `"use strict"; // ${instances++}
    const { ${Object.keys(scope).join(", ")} } = scope;
    return { bytesMin, read(reader) { ${read} }, write(writer, draft) { ${write} } };`;
  try {
    return new Function("scope", source)(scope);
  } catch (error) {
    if (error instanceof EvalError) return undefined;
    throw error;
  }
}
