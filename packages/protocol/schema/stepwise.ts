// Encodes large messages in steps. Their long arrays of structs are replaced by `EncodedArray`s,
// which the message's codec then only refers to. The same steps count their error codes.

import type { Steps } from "@odradek/base/steps";
import { Slab, Writer } from "../wire/writer.ts";
import type { AnySchema } from "./api.ts";
import { type ArrayType, EncodedArray } from "./array.ts";
import type { Codec, Form } from "./codec.ts";
import { ErrorCodes, ErrorCounts } from "./error_codes.ts";
import type { Values } from "./generated.ts";
import type { Shape, StructType } from "./struct.ts";

/** A value with more structs is encoded in several steps. */
const STEP_STRUCTS_MAX = 1000;
const STRUCTS_PER_YIELD = 16;

const encoders = new WeakMap<AnySchema, StepwiseEncoder[]>();

/** Encodes one struct type in one version. */
export class StepwiseEncoder {
  readonly #type: StructType<Shape>;
  readonly #form: Form;
  /** The untagged fields that are arrays of structs. */
  readonly #lists: { readonly name: string; readonly element: StepwiseEncoder }[] = [];
  #codes: ErrorCodes | undefined;
  #generated: Codec<unknown, never> | undefined;

  private constructor(type: StructType<Shape>, form: Form) {
    this.#type = type;
    this.#form = form;
    for (const [name, field] of Object.entries(type.shape)) {
      const { kind, element } = field.type as unknown as ArrayType<unknown, unknown>;
      if (kind !== "array" || element.kind !== "struct") continue;
      if (!field.has(form.version) || field.place.tag !== undefined) continue;
      const struct = element as unknown as StructType<Shape>;
      this.#lists.push({ name, element: new StepwiseEncoder(struct, field.form(form)) });
    }
  }

  static of(schema: AnySchema, version: number): StepwiseEncoder {
    const versions = encoders.getOrInsertComputed(schema, () => []);
    return (versions[version] ??= new StepwiseEncoder(schema.type as unknown as StructType<Shape>, {
      version,
      flexible: schema.isFlexible(version),
    }));
  }

  /** The encoder of the elements of a field, which must be an array of structs. */
  elementsOf(field: string): StepwiseEncoder {
    return this.#lists.find(({ name }) => name === field)?.element as StepwiseEncoder;
  }

  /** Whether encoding the value at once would take too long. */
  isLarge(draft: object): boolean {
    return this.#count(draft as Values) > STEP_STRUCTS_MAX;
  }

  /** Returns a copy of the value whose arrays of structs are encoded. */
  *encodeArrays<Draft extends object>(draft: Draft): Steps<Draft> {
    const copy = { ...draft } as Values;
    for (const { name, element } of this.#lists) {
      const list = copy[name];
      if (Array.isArray(list) && list.length > 0) copy[name] = yield* element.encodeAll(list);
    }
    return copy as Draft;
  }

  /** Encodes the elements of an array. They can be produced on demand. */
  *encodeAll(drafts: Iterable<object>): Steps<EncodedArray> {
    const writer = new Writer(new Slab());
    const errors = new ErrorCounts();
    const codes = (this.#codes ??= new ErrorCodes(this.#type, this.#form.version));
    let length = 0;
    for (const draft of drafts) {
      codes.count(yield* this.write(writer, draft), errors, 0);
      length++;
    }
    return new EncodedArray(length, writer.finish(), errors);
  }

  /** Returns the value as written: if it is large, its arrays are encoded. */
  *write(writer: Writer, draft: object): Steps<object> {
    const count = this.#count(draft as Values);
    if (count > STEP_STRUCTS_MAX) {
      const encoded = yield* this.encodeArrays(draft);
      this.#type.compile(this.#form).write(writer, encoded as never);
      return encoded;
    }
    this.#generated ??= this.#type.compile({ ...this.#form, isGenerated: true });
    this.#generated.write(writer, draft as never);
    for (let i = 0; i < count; i += STRUCTS_PER_YIELD) yield;
    return draft;
  }

  /** Counts the structs of a value, until there are too many for one step. */
  #count(draft: Values): number {
    let count = 1;
    for (const { name, element } of this.#lists) {
      const list = draft[name];
      if (!Array.isArray(list)) continue;
      if (element.#lists.length === 0) count += list.length;
      else {
        for (let i = 0; i < list.length && count <= STEP_STRUCTS_MAX; i++) {
          count += element.#count(list[i] as Values);
        }
      }
    }
    return count;
  }
}
