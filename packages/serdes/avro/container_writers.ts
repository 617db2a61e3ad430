// Writes records, arrays and maps.

import type { AvroField, AvroRecord } from "@odradek/schemas/avro/types";
import { classOf, isOpaque, type Losses, noSuchField } from "../losses.ts";
import { workOfRecord } from "./input.ts";
import { Mismatch, mismatch, type WriteAvro, within } from "./mismatch.ts";
import type { AvroOutput } from "./output.ts";
import { appearanceOf } from "./values.ts";

type Members = Readonly<Record<string, unknown>>;

export interface FieldWriter {
  readonly name: string;
  readonly write: WriteAvro;
  readonly writeAbsent: WriteAvro;
}

/** Fields are compiled at first use, since they may lead back to the record. */
export function recordWriter(
  type: AvroRecord,
  compile: (field: AvroField) => FieldWriter,
  losses: Losses,
): WriteAvro {
  let compiled: readonly FieldWriter[] | undefined;
  const names = [...type.fields.keys()];
  const work = workOfRecord(type);
  const expected = `an object for ${type.name.full}`;
  const checkUnknown = (record: Members): void => {
    const unknown = losses.unknownOf(record, type.fields);
    if (unknown !== undefined) throw within(unknown, new Mismatch(noSuchField(type.name.full)));
  };
  return (output, value) => {
    if (appearanceOf(value) !== "object") mismatch(expected, value);
    if (isOpaque(value as Members, names)) mismatch(expected, value);
    compiled ??= [...type.fields.values()].map(compile);
    output.spend(work);
    output.enter();
    if (!writeFields(output, value as Members, compiled)) checkUnknown(value as Members);
    output.leave();
  };
}

/** Returns true if the record certainly has no other properties. */
function writeFields(output: AvroOutput, record: Members, fields: readonly FieldWriter[]): boolean {
  let index = 0;
  let isInOrder = true;
  try {
    // Properties are mostly in field order, and V8 reads those of for-in without a lookup.
    for (const key in record) {
      const field = fields[index];
      if (field === undefined || key !== field.name) {
        isInOrder = false;
        break;
      }
      const member = record[key];
      (member === undefined ? field.writeAbsent : field.write)(output, member);
      index++;
    }
    for (; index < fields.length; index++) {
      const field = fields[index] as FieldWriter;
      const member = memberOf(record, field.name);
      (member === undefined ? field.writeAbsent : field.write)(output, member);
    }
  } catch (error) {
    throw within(fields[index]?.name ?? "", error);
  }
  return isInOrder;
}

/** Getters of classes count, but what every object inherits, such as `toString`, does not. */
function memberOf(object: Members, name: string): unknown {
  const member = object[name];
  const mayBeInherited = typeof member === "function" || name === "__proto__";
  return mayBeInherited && name in Object.prototype && !Object.hasOwn(object, name)
    ? undefined
    : member;
}

export function arrayWriter(write: WriteAvro): WriteAvro {
  return (output, value) => {
    if (!Array.isArray(value)) mismatch("an array", value);
    startBlock(output, value.length);
    let index = 0;
    try {
      for (; index < value.length; index++) write(output, value[index]);
    } catch (error) {
      throw within(index, error);
    }
    endBlock(output);
  };
}

export function mapWriter(writeKey: WriteAvro, write: WriteAvro): WriteAvro {
  const expected = "an object or a Map";
  const writeEntry = (output: AvroOutput, key: string, member: unknown): void => {
    try {
      writeKey(output, key);
      write(output, member);
    } catch (error) {
      throw within(key, error);
    }
  };
  return (output, value) => {
    if (appearanceOf(value) !== "object") mismatch(expected, value);
    const isPlain = !isOpaque(value as Members);
    if (!isPlain && classOf(value) === "Map") {
      const map = value as ReadonlyMap<unknown, unknown>;
      if (!hasDistinctKeys(map)) mismatch("distinct strings or numbers as keys", value);
      startBlock(output, map.size);
      for (const [key, member] of map) writeEntry(output, String(key), member);
    } else {
      if (!isPlain) mismatch(expected, value);
      const keys = Object.keys(value as Members);
      startBlock(output, keys.length);
      for (const key of keys) writeEntry(output, key, (value as Members)[key]);
    }
    endBlock(output);
  };
}

function hasDistinctKeys(map: ReadonlyMap<unknown, unknown>): boolean {
  const keys = [...map.keys()];
  if (keys.every((key) => typeof key === "string")) return true;
  const printable = keys.filter((key) => ["string", "number", "bigint"].includes(typeof key));
  return new Set(printable.map(String)).size === map.size;
}

function startBlock(output: AvroOutput, count: number): void {
  output.enter();
  output.spend(count);
  if (count > 0) output.int(count);
}

function endBlock(output: AvroOutput): void {
  output.byte(0);
  output.leave();
}
