// Encodes JavaScript values as Avro. A schema becomes a tree of closures; no code is generated.

import { reason } from "@odradek/base";
import { SchemaMismatch } from "@odradek/client";
import type { AvroEnum, AvroField, AvroRecord, AvroType } from "@odradek/schemas/avro/types";
import { excerpt, InvalidSchema } from "@odradek/schemas/invalid_schema";
import { printJson } from "@odradek/schemas/json";
import { parseExactly } from "../exact_json.ts";
import { FLOAT_PRECISION, isDistortedAsFloat, Losses, WELL_FORMED } from "../losses.ts";
import { arrayWriter, type FieldWriter, mapWriter, recordWriter } from "./container_writers.ts";
import { workOf } from "./input.ts";
import { Mismatch, mismatch, type WriteAvro } from "./mismatch.ts";
import { writeValue } from "./output.ts";
import { unionWriter } from "./union_writer.ts";
import {
  appearanceOf,
  conversionHint,
  conversionOf,
  isSpelledNumber,
  propertyKey,
  type ValueForm,
} from "./values.ts";

/** The function throws SchemaMismatch with the path of the offending field. */
export function avroEncoder(type: AvroType, form: ValueForm): (value: unknown) => Uint8Array {
  const write = new WriterCompiler(form).compile(type);
  return (value) => {
    try {
      return writeValue(write, value);
    } catch (error) {
      if (!(error instanceof Mismatch)) throw error;
      throw new SchemaMismatch([{ message: error.message, path: error.path }]);
    }
  };
}

const encodedDefaults = new WeakMap<AvroField, Uint8Array>();

/** The encoding of a field's default, which it must have. */
export function encodedDefault(field: AvroField): Uint8Array {
  let bytes = encodedDefaults.get(field);
  if (bytes === undefined) {
    const losses = new Losses({ unknownProperties: "ignore" });
    const encode = avroEncoder(field.type, { isJson: true, isDefault: true, losses });
    // The copy does not keep the output's buffer in memory.
    bytes = Uint8Array.from(encode(parseExactly(printJson(field.default ?? null))));
    encodedDefaults.set(field, bytes);
  }
  return bytes;
}

/** Java's parser accepts some defaults that are no values. Throws InvalidSchema for those. */
export function checkDefaults(root: AvroType): void {
  const types = new Set([root]);
  for (const type of types) {
    if (type.kind === "array") types.add(type.items);
    if (type.kind === "map") types.add(type.values);
    if (type.kind === "union") for (const branch of type.branches) types.add(branch);
    if (type.kind !== "record") continue;
    for (const field of type.fields.values()) {
      types.add(field.type);
      try {
        if (field.default !== undefined) encodedDefault(field);
      } catch (cause) {
        const message = `Invalid default of ${type.name.full}.${field.name}: ${reason(cause)}`;
        throw new InvalidSchema(message, { cause });
      }
    }
  }
}

class WriterCompiler {
  readonly #form: ValueForm;
  readonly #losses: Losses;
  readonly #records = new Map<AvroRecord, WriteAvro>();

  constructor(form: ValueForm) {
    const unknownProperties = form.isJson ? "error" : "ignore";
    this.#form = form;
    this.#losses = form.losses ?? new Losses({ unknownProperties });
  }

  compile(type: AvroType): WriteAvro {
    const write = this.#underlying(type);
    const logical = conversionOf(type, this.#form);
    if (logical === undefined) return write;
    return (output, value) =>
      write(output, logical.toUnderlying(value) ?? mismatch(logical.expected, value));
  }

  #underlying(type: AvroType): WriteAvro {
    const hint = conversionHint(type, this.#form);
    switch (type.kind) {
      case "null":
        return (_, value) =>
          void (value === null || value === undefined || mismatch("null", value));
      case "boolean":
        return (output, value) =>
          output.byte(typeof value === "boolean" ? Number(value) : mismatch("a boolean", value));
      case "int":
        return (output, value) => output.int(asInt(value, hint));
      case "long":
        return (output, value) => output.long(asLong(value, hint));
      case "float":
        return this.#float();
      case "double":
        return this.#double();
      case "string":
        return this.#string();
      case "bytes":
      case "fixed":
        return this.#bytes(type.kind === "fixed" ? type.size : undefined, hint);
      case "enum":
        return enumWriter(type);
      case "array":
        return arrayWriter(this.compile(type.items));
      case "map":
        return mapWriter(this.#string(), this.compile(type.values));
      case "union":
        return unionWriter(type, (branch) => this.compile(branch), this.#form);
      case "record":
        return this.#records.get(type) ?? this.#record(type);
    }
  }

  /** A schema's default is written even if that changes it, because Java accepts such schemas. */
  #rejectChange(expected: string, value: unknown): void {
    if (!this.#form.isDefault) mismatch(expected, value);
  }

  #string(): WriteAvro {
    return (output, value) => {
      if (typeof value !== "string") mismatch("a string", value);
      if (!output.string(value)) this.#rejectChange(WELL_FORMED, value);
    };
  }

  #float(): WriteAvro {
    return (output, value) => {
      const number = this.#asDouble(value);
      if (isDistortedAsFloat(number) || isRounded(value)) {
        const isInRange = Number.isFinite(Math.fround(number));
        this.#rejectChange(isInRange ? FLOAT_PRECISION : "a float, at most 3.4e38", value);
      }
      output.float(number);
    };
  }

  #double(): WriteAvro {
    const { isJson } = this.#form;
    return (output, value) => {
      // JSON prints the double 2^60 as 1152921504606847000.
      if (isRounded(value) && !(isJson && `${Number(value)}` === `${value}`)) {
        this.#rejectChange("a number that a double holds", value);
      }
      output.double(this.#asDouble(value));
    };
  }

  #asDouble(value: unknown): number {
    if (typeof value === "number") return value;
    const isSpelled = isSpelledNumber(value, this.#form);
    return isSpelled || appearanceOf(value) === "number"
      ? Number(value)
      : mismatch("a number", value);
  }

  #bytes(size: number | undefined, hint: string): WriteAvro {
    const { isJson, isDefault } = this.#form;
    const kind = isJson ? "a string of characters up to \\u00ff" : "a Uint8Array";
    const expected = size === undefined ? kind : `${kind} of length ${size}`;
    return (output, value) => {
      const isSpelled = isJson && typeof value === "string" && !/[\u0100-\uffff]/.test(value);
      const given = (isSpelled ? Buffer.from(value, "latin1") : value) as Uint8Array;
      const bytes = isDefault && isSpelled ? Buffer.concat([given], size) : given;
      if (appearanceOf(bytes) !== "bytes" || bytes.length !== (size ?? bytes.length))
        mismatch(expected + hint, value);
      if (size === undefined) output.long(bytes.length);
      output.raw(bytes);
    };
  }

  #record(type: AvroRecord): WriteAvro {
    const write = recordWriter(type, (field) => this.#field(field), this.#losses);
    this.#records.set(type, write);
    return write;
  }

  #field(field: AvroField): FieldWriter {
    const write = this.compile(field.type);
    const writeAbsent: WriteAvro =
      field.default === undefined ? write : (output) => output.raw(encodedDefault(field));
    return { name: propertyKey(field.name), write, writeAbsent };
  }
}

function enumWriter({ symbols }: AvroEnum): WriteAvro {
  const indexes = new Map<unknown, number>([...symbols].map((symbol, index) => [symbol, index]));
  const expected = `one of ${excerpt([...symbols].join(", "))}`;
  return (output, value) => {
    output.int(indexes.get(value) ?? mismatch(expected, value));
    output.spend(workOf(value as string));
  };
}

function isRounded(value: unknown): boolean {
  if (typeof value !== "bigint") return false;
  return !Number.isFinite(Number(value)) || BigInt(Number(value)) !== value;
}

function asInt(value: unknown, hint: string): number {
  return typeof value === "number" && (value | 0) === value
    ? value
    : mismatch(`an int${hint}`, value);
}

function asLong(value: unknown, hint: string): number | bigint {
  const isLong =
    typeof value === "bigint" ? BigInt.asIntN(64, value) === value : Number.isSafeInteger(value);
  return isLong ? (value as number | bigint) : mismatch(`a long${hint}`, value);
}
