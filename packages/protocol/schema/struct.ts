// Structs: fields in order, followed by tagged fields in flexible versions. Their codecs apply all
// rules of fields: versions, defaults and null.

import { Malformed } from "../wire/malformed.ts";
import { type Reader, TAGGED_FIELDS } from "../wire/reader.ts";
import type { Writer } from "../wire/writer.ts";
import { type Codec, type Form, type Type, Unsupported } from "./codec.ts";
import { type AnyField, Field } from "./field.ts";
import {
  type AnyCodec,
  generatedStruct,
  type FieldStep,
  type StructPlan,
  type Values,
} from "./generated.ts";

/** The fields of a struct, in wire order. */
export type Shape = Readonly<Record<string, AnyField>>;

type ReadOf<F> = F extends Field<infer Read, never, boolean> ? Read : never;
// Through the codec, whose `write` is a method, so that it infers for every field.
type WriteOf<F> = F extends { readonly type: Type<infer _, infer Write> }
  ? Write
  : never;
type OmittableKeys<S extends Shape> = {
  [K in keyof S]: S[K] extends Field<unknown, never, infer O>
    ? (true extends O ? K : never)
    : never;
}[keyof S];

/** A decoded struct. It has all fields, those that the version lacks at their default. */
export type Decoded<S extends Shape> = {
  -readonly [K in keyof S]: ReadOf<S[K]>;
};

/** A struct to encode, in which fields with a default may be omitted. */
export type Draft<S extends Shape> =
  & { readonly [K in Exclude<keyof S, OmittableKeys<S>>]: WriteOf<S[K]> }
  & { readonly [K in OmittableKeys<S>]?: WriteOf<S[K]> | undefined };

export interface StructType<S extends Shape>
  extends Type<Decoded<S>, Draft<S>> {
  readonly kind: "struct";
  readonly shape: S;
}

/** A field that is a struct. */
export function struct<S extends Shape>(
  shape: S,
): Field<Decoded<S>, Draft<S>, false> {
  return new Field<Decoded<S>, Draft<S>, false>(structType(shape));
}

export function structType<S extends Shape>(shape: S): StructType<S> {
  const entries = Object.entries(shape) as [string, AnyField][];
  const zero = Object.freeze(
    Object.fromEntries(
      entries.map(([name, field]) => [name, field.defaultValue]),
    ),
  ) as Decoded<S>;
  const compiled = new Map<string, Codec<Decoded<S>, Draft<S>>>();
  return {
    kind: "struct",
    shape,
    zero,
    equals: (value, other) =>
      sameFields(entries, value as Values, other as Values),
    compile(form) {
      const key = `${form.version} ${form.flexible} ${form.isGenerated}`;
      let codec = compiled.get(key);
      if (codec === undefined) {
        codec = structCodec(entries, form) as unknown as Codec<
          Decoded<S>,
          Draft<S>
        >;
        compiled.set(key, codec);
      }
      return codec;
    },
  };
}

function sameFields(
  entries: [string, AnyField][],
  value: Values,
  other: Values,
): boolean {
  return entries.every(([name, field]) =>
    isValue(
      field,
      value[name],
      other === null ? field.defaultValue : other[name],
    )
  );
}

/** Whether a value is the default of its field. Tagged fields are then left out. */
export function isDefault(field: AnyField, value: unknown): boolean {
  return isValue(field, value, field.defaultValue);
}

function isValue(field: AnyField, value: unknown, other: unknown): boolean {
  if (value === undefined || value === other) return true;
  if (value === null || other === null) return false;
  return (field.type as unknown as Type<unknown, unknown>).equals(value, other);
}

/** After this many values, generating a codec costs less than interpreting further ones. */
const INTERPRETED_VALUES_MAX = 2000;

function structCodec(entries: [string, AnyField][], form: Form): AnyCodec {
  const plan = planOf(entries, form);
  let codec = (form.isGenerated === true ? generatedStruct(plan) : undefined) ?? interpreted(plan);
  if (form.isGenerated !== undefined) return codec;
  let valuesLeft = INTERPRETED_VALUES_MAX;
  const current = (): AnyCodec => {
    if (valuesLeft > 0 && --valuesLeft === 0) {
      codec = structCodec(entries, { ...form, isGenerated: true });
    }
    return codec;
  };
  return {
    bytesMin: plan.bytesMin,
    read: (reader) => current().read(reader),
    write: (writer, draft) => current().write(writer, draft),
  };
}

function planOf(entries: [string, AnyField][], form: Form): StructPlan {
  const steps = entries.map(([name, field]) => step(name, field, form));
  const plain = steps.filter((s) => s.codec !== undefined && s.field.place.tag === undefined);
  const tagged = steps
    .filter((s) => s.codec !== undefined && s.field.place.tag !== undefined)
    .sort((a, b) => Number(a.field.place.tag) - Number(b.field.place.tag));
  const absent = steps.filter((s) => s.codec === undefined && !s.field.place.ignorable);
  const plainBytes = plain.reduce((sum, s) => sum + (s.codec?.bytesMin ?? 0), 0);
  return {
    bytesMin: Math.max(1, plainBytes + (form.flexible ? 1 : 0)),
    isFlexible: form.flexible,
    steps,
    plain,
    tagged,
    absent,
    checkAbsent(draft) {
      for (const one of absent) refuseAbsent(one, draft[one.name], form);
    },
    readTagged(reader, message, count) {
      if (count > 0) reader.budget?.takeElements(TAGGED_FIELDS, count);
      for (let i = 0; i < count; i++) readTag(reader, tagged, message);
    },
    writeTagged: (writer, draft) => writeTagged(writer, tagged, draft),
  };
}

function interpreted(plan: StructPlan): AnyCodec {
  const { bytesMin, isFlexible, steps, plain } = plan;
  // All fields in the order of the shape: a copy of it gives every message of a kind one hidden
  // class, and leaves only the fields that the version has to be set.
  const empty: Values = Object.fromEntries(
    steps.map(({ name, field }) => [name, field.defaultValue]),
  );
  return {
    bytesMin,
    read(reader) {
      // Not a spread: V8 does that slowly where one place in the code sees many shapes.
      const message = Object.assign({}, empty);
      for (const one of plain) message[one.name] = readStep(reader, one);
      if (isFlexible) plan.readTagged(reader, message, reader.uvarint() >>> 0);
      return message;
    },
    write(writer, draft) {
      const values = draft as Values;
      plan.checkAbsent(values);
      for (const one of plain) writeStep(writer, one, values[one.name]);
      if (isFlexible) plan.writeTagged(writer, values);
    },
  };
}

function step(name: string, field: AnyField, form: Form): FieldStep {
  const nullable = field.isNullable(form.version);
  if (!field.has(form.version)) {
    return { name, field, codec: undefined, nullable };
  }
  if (field.place.tag !== undefined && !form.flexible) {
    return { name, field, codec: undefined, nullable };
  }
  const type = field.type as unknown as Type<unknown, unknown>;
  const codec = type.compile({ ...field.form(form), field: name });
  const presence = nullable && type.kind === "struct";
  return {
    name,
    field,
    nullable,
    codec: presence ? presentOr(codec, field) : codec,
  };
}

/** Adds the byte with which nullable structs begin, and which marks null. */
function presentOr(codec: AnyCodec, field: AnyField): AnyCodec {
  const [absent, present] = field.place.tag === undefined ? [-1, 1] : [0, 1];
  return {
    bytesMin: 1,
    read: (reader) => (reader.int8() <= absent ? null : codec.read(reader)),
    write(writer, value) {
      if (value === null) return writer.int8(absent);
      writer.int8(present);
      codec.write(writer, value);
    },
  };
}

function readStep(
  reader: Reader,
  { name, field, codec, nullable }: FieldStep,
): unknown {
  if (codec === undefined) return field.defaultValue;
  const value = codec.read(reader);
  if (value === null && !nullable) {
    throw new Malformed(`Cannot read ${name}: it may not be null`);
  }
  return value;
}

function writeStep(
  writer: Writer,
  { name, field, codec, nullable }: FieldStep,
  given: unknown,
): void {
  const value = given === undefined ? field.defaultValue : given;
  if (value === null && !nullable) {
    throw new Unsupported(`${name} may not be null`);
  }
  codec?.write(writer, value);
}

function refuseAbsent({ name, field }: FieldStep, value: unknown, form: Form): void {
  if (isDefault(field, value)) return;
  throw new Unsupported(`Version ${form.version} has no field ${name}`);
}

function readTag(reader: Reader, tagged: readonly FieldStep[], message: Values): void {
  const tag = reader.uvarint() >>> 0;
  const size = reader.uvarint() >>> 0;
  if (size > reader.remaining) {
    throw new Malformed(`Cannot read tag ${tag}: ${size} bytes, ${reader.remaining} left`);
  }
  const end = reader.position + size;
  const known = tagged.find((one) => one.field.place.tag === tag);
  if (known !== undefined) message[known.name] = readStep(reader, known);
  else reader.skip(size);
  if (reader.position !== end) {
    throw new Malformed(`Cannot read tag ${tag}: not ${size} bytes long`);
  }
}

function writeTagged(
  writer: Writer,
  tagged: readonly FieldStep[],
  values: Values,
): void {
  let count = 0;
  for (const one of tagged) if (!isDefault(one.field, values[one.name])) count++;
  writer.uvarint(count);
  // Most answers have no tagged fields.
  if (count === 0) return;
  const present = tagged.filter((one) => !isDefault(one.field, values[one.name]));
  for (const one of present) {
    writer.uvarint(Number(one.field.place.tag));
    writer.sized(() => writeStep(writer, one, values[one.name]));
  }
}
