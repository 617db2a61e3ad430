// Decodes Avro that was written with one schema into values of another ("Schema Resolution" in the
// specification). A pair of schemas becomes a tree of closures; no code is generated.

import { isCounterpart, isPromotable, sourceFields } from "@odradek/schemas/avro/resolution";
import {
  type AvroEnum,
  type AvroField,
  type AvroRecord,
  type AvroType,
  type AvroUnion,
  typeName,
} from "@odradek/schemas/avro/types";
import { shortestFloat } from "@odradek/schemas/protobuf/syntax/literals";
import { InvalidRecord } from "../errors.ts";
import { encodedDefault } from "./encoder.ts";
import { AvroInput, workOf, workOfRecord } from "./input.ts";
import { unitOf } from "./logical_types.ts";
import { conversionOf, isWrapped, propertyKey, setMember, type ValueForm } from "./values.ts";

type Read = (input: AvroInput) => unknown;

/** The function throws InvalidRecord. Types that do not match fail only when a record has them. */
export function avroDecoder(
  reader: AvroType,
  writer: AvroType,
  form: ValueForm,
): (bytes: Uint8Array) => unknown {
  const read = new ReaderCompiler(form).compile(reader, writer, "the top-level value");
  return (bytes) => {
    const input = new AvroInput(bytes);
    const value = read(input);
    input.finish();
    return value;
  };
}

class ReaderCompiler {
  readonly #form: ValueForm;
  readonly #records = new Map<AvroRecord, Map<AvroRecord, Read>>();
  readonly #wrapped = new Map<AvroUnion, boolean>();

  constructor(form: ValueForm) {
    this.#form = form;
  }

  /** `where` is such as "field shop.Order.total". */
  compile(reader: AvroType, writer: AvroType, where: string): Read {
    if (writer.kind === "union") {
      const reads: Read[] = [];
      return (input) => {
        const index = input.int();
        const branch = writer.branches[index] ?? input.fail(`${where} has no branch ${index}`);
        reads[index] ??= this.compile(reader, branch, where);
        return reads[index](input);
      };
    }
    if (reader.kind === "union") return this.#branch(reader, writer, where);
    if (!isCounterpart(reader, writer) && !isPromotable(reader, writer)) {
      return unreadable(`${where} was written as ${typeName(writer)}, but is ${typeName(reader)}`);
    }
    const wanted = conversionOf(reader, this.#form);
    if (wanted === undefined) {
      const [expected, found] = [unitOf(reader), unitOf(writer)];
      if (expected !== undefined && found !== undefined && expected !== found) {
        const problem = `${where} was written as ${found}, but would be read as ${expected}`;
        return unreadable(`${problem}: set logicalTypes, or use the writer's type`);
      }
      return this.#underlying(reader, writer, where);
    }
    // The writer's scale or unit says what the number means.
    const written = conversionOf(writer, this.#form);
    const { fromUnderlying } = written?.family === wanted.family ? written : wanted;
    const read = this.#underlying(reader, writer, where);
    return (input) => fromUnderlying(read(input));
  }

  #underlying(reader: AvroType, writer: AvroType, where: string): Read {
    if (reader.kind === "bytes") return this.#bytes(reader);
    if (reader.kind === "record" && writer.kind === "record") return this.#record(reader, writer);
    if (reader.kind === "enum" && writer.kind === "enum") return enumReader(reader, writer, where);
    if (reader.kind === "array" && writer.kind === "array") {
      return arrayReader(this.compile(reader.items, writer.items, where));
    }
    if (reader.kind === "map" && writer.kind === "map") {
      return mapReader(this.compile(reader.values, writer.values, where));
    }
    if (reader.kind === "fixed" && writer.kind === "fixed") {
      if (reader.size === writer.size) return this.#bytes(reader);
      return unreadable(`${where} was written with ${writer.size} bytes, but has ${reader.size}`);
    }
    return this.#primitive(reader.kind, writer.kind);
  }

  #primitive(reader: AvroType["kind"], writer: AvroType["kind"]): Read {
    switch (reader) {
      case "boolean":
        return (input) => input.byte() !== 0;
      case "int":
        return (input) => input.int();
      case "long":
        return this.#form.isLongBigint ? (input) => BigInt(input.long()) : (input) => input.long();
      case "float":
      case "double":
        return this.#floatingPoint(writer);
      case "string":
        return (input) => input.string();
      default:
        return () => null;
    }
  }

  #floatingPoint(writer: AvroType["kind"]): Read {
    if (writer === "int" || writer === "long") {
      return (input) => {
        const value = input.long();
        if (typeof value === "bigint" && BigInt(Number(value)) !== value) {
          unreadable("a long above 2^53 would be rounded: read it as a long")();
        }
        return Number(value);
      };
    }
    const read = (input: AvroInput): number =>
      writer === "float" ? input.float() : input.double();
    if (!this.#form.isJson) return read;
    return (input) => {
      const value = read(input);
      if (!Number.isFinite(value)) return String(value);
      return writer === "float" ? Number(shortestFloat(String(value), true)) : value;
    };
  }

  #bytes(type: AvroType): Read {
    const size = type.kind === "fixed" ? type.size : undefined;
    const isText = this.#form.isJson && conversionOf(type, this.#form) === undefined;
    if (isText) return (input) => input.bytes(size).toString("latin1");
    return (input) => input.bytes(size);
  }

  /** Prefers the branch with the same full name, then any counterpart, then a promotion. */
  #branch(reader: AvroUnion, writer: AvroType, where: string): Read {
    const { branches } = reader;
    const name = typeName(writer);
    const branch =
      branches.find((one) => one.kind === writer.kind && typeName(one) === name) ??
      branches.find((one) => isCounterpart(one, writer)) ??
      branches.find((one) => isPromotable(one, writer));
    if (branch === undefined) return unreadable(`${where} has no branch for ${name}`);
    const read = this.compile(branch, writer, where);
    const wraps = this.#wrapped.getOrInsertComputed(reader, () => isWrapped(reader, this.#form));
    if (!wraps || branch.kind === "null") return read;
    const key = typeName(branch);
    return (input) => {
      input.spend(workOf(key));
      return { [key]: read(input) };
    };
  }

  /** Fields are compiled at first use, since they may lead back to the record. */
  #record(reader: AvroRecord, writer: AvroRecord): Read {
    const byWriter = this.#records.get(reader) ?? new Map<AvroRecord, Read>();
    const known = byWriter.get(writer);
    if (known !== undefined) return known;
    let steps: readonly FieldStep[] | undefined;
    const work = workOfRecord(writer);
    const read: Read = (input) => {
      steps ??= this.#fieldSteps(reader, writer);
      input.spend(work);
      input.enter();
      const record: Record<string, unknown> = {};
      for (const { name, read } of steps) {
        const value = read(input);
        if (name !== undefined) setMember(record, name, value);
      }
      input.leave();
      return record;
    };
    this.#records.set(reader, byWriter.set(writer, read));
    return read;
  }

  /** The writer's fields in their order, then the defaults of those that only the reader has. */
  #fieldSteps(reader: AvroRecord, writer: AvroRecord): FieldStep[] {
    const whereOf = ({ name }: AvroField): string => `field ${reader.name.full}.${name}`;
    const targets = new Map<AvroField, AvroField>();
    const defaults: FieldStep[] = [];
    for (const field of reader.fields.values()) {
      const source = sourceFields(field, writer).find((one) => !targets.has(one));
      if (source !== undefined) targets.set(source, field);
      else
        defaults.push({
          name: propertyKey(field.name),
          read: this.#default(field, whereOf(field)),
        });
    }
    const written = [...writer.fields.values()].map((source) => {
      const field = targets.get(source) ?? source;
      const read = this.compile(field.type, source.type, whereOf(field));
      return { name: targets.has(source) ? propertyKey(field.name) : undefined, read };
    });
    return [...written, ...defaults];
  }

  /** The default is decoded for each record, so that records share no objects. */
  #default(field: AvroField, where: string): Read {
    if (field.default === undefined)
      return unreadable(`${where} was not written, and has no default`);
    const [read, bytes] = [this.compile(field.type, field.type, where), encodedDefault(field)];
    return () => read(new AvroInput(bytes));
  }
}

interface FieldStep {
  /** Undefined for a field that the reader skips. */
  readonly name: string | undefined;
  readonly read: Read;
}

function enumReader(reader: AvroEnum, writer: AvroEnum, where: string): Read {
  const symbols = [...writer.symbols];
  return (input) => {
    const index = input.int();
    const symbol = symbols[index] ?? input.fail(`${where} has no symbol ${index}`);
    input.spend(workOf(symbol));
    if (reader.symbols.has(symbol)) return symbol;
    return reader.default ?? unreadable(`${where} has no symbol ${symbol}, and no default`)();
  };
}

function arrayReader(read: Read): Read {
  return (input) => {
    const items: unknown[] = [];
    input.enter();
    for (let count = input.blockLength(); count > 0; count = input.blockLength()) {
      while (count-- > 0) items.push(read(input));
    }
    input.leave();
    return items;
  };
}

function mapReader(read: Read): Read {
  return (input) => {
    const members: Record<string, unknown> = {};
    input.enter();
    for (let count = input.blockLength(); count > 0; count = input.blockLength()) {
      while (count-- > 0) setMember(members, input.string(), read(input));
    }
    input.leave();
    return members;
  };
}

function unreadable(problem: string): () => never {
  return () => {
    throw new InvalidRecord(`The reader's schema cannot read the record: ${problem}`);
  };
}
