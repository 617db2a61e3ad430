// Chooses the branch of a union for a value. A choice that would lose data is an error.

import { type AvroType, type AvroUnion, isNamed, typeName } from "@odradek/schemas/avro/types";
import { excerpt } from "@odradek/schemas/invalid_schema";
import { classOf, isOpaque } from "../losses.ts";
import { workOf } from "./input.ts";
import { Mismatch, mismatch, type WriteAvro } from "./mismatch.ts";
import type { AvroOutput } from "./output.ts";
import {
  appearanceOf,
  appearanceOfType,
  conversionHint,
  conversionOf,
  isSpelledNumber,
  isWrapped,
  type ValueForm,
} from "./values.ts";

interface Branch {
  readonly type: AvroType;
  /** Writes the branch's index and the value. */
  readonly write: WriteAvro;
}

/** Accepts a value both bare and wrapped as `{ "shop.Refund": value }`. */
export function unionWriter(
  union: AvroUnion,
  compile: (type: AvroType) => WriteAvro,
  form: ValueForm,
): WriteAvro {
  const prefersWrapped = isWrapped(union, form);
  const branches = union.branches.map((type, index): Branch => {
    const writeValue = compile(type);
    const work = prefersWrapped && type.kind !== "null" ? workOf(typeName(type)) : 0;
    const write: WriteAvro = (output, value) => {
      output.int(index);
      output.spend(work);
      writeValue(output, value);
    };
    return { type, write };
  });
  const byName = branchesByName(
    prefersWrapped ? branches : branches.map((branch) => withoutJsonBytes(branch, form)),
  );
  const byAppearance = Map.groupBy(unconvertedFirst(branches, form), ({ type }) =>
    appearanceOfType(type, form),
  );
  const names = union.branches.map(
    (type) => conversionOf(type, form)?.expected ?? typeName(type) + conversionHint(type, form),
  );
  const expected = excerpt(names.join(" or "));
  const takesDates = union.branches.some((type) => conversionOf(type, form)?.family === "instant");
  return (output, value) => {
    const appearance = takesDates && classOf(value) === "Date" ? "number" : appearanceOf(value);
    const bare =
      (appearance && byAppearance.get(appearance)) ??
      (isSpelledNumber(value, form) ? byAppearance.get("number") : undefined) ??
      [];
    const canBeWrapped = appearance === "object" && !form.isDefault;
    const wrapped = canBeWrapped ? unwrapping(value as object, byName) : undefined;
    if (wrapped === undefined && bare.length === 1) return bare[0]?.write(output, value);
    if (wrapped === undefined && bare.length === 0) mismatch(expected, value);
    if (form.isDefault) return void writeFirstThatFits(bare, output, value);
    const exact = bare.filter(({ type }) => holdsExactly(type, value));
    if (wrapped !== undefined) {
      writeFirstThatFits(prefersWrapped ? [wrapped, ...exact] : [...exact, wrapped], output, value);
    } else if (appearance === "object") {
      writeOnlyThatFits(exact, output, value);
    } else {
      // A number such as 0.1 may have no exact branch.
      writeFirstThatFits([...exact, ...bare], output, value);
    }
  };
}

/** Only Avro's JSON encoding wraps a decimal needlessly, and its string has the bytes. */
function withoutJsonBytes(branch: Branch, form: ValueForm): Branch {
  if (!form.isJson || conversionOf(branch.type, form)?.family !== "decimal") return branch;
  const write = (): never => {
    const remedy = 'write the amount without a wrapper, as in "12.50"';
    throw new Mismatch(`a decimal in Avro's JSON encoding is not supported: ${remedy}`);
  };
  return { ...branch, write };
}

/** A bare "007" is read back unchanged from a string branch, but not from a decimal. */
function unconvertedFirst(branches: readonly Branch[], form: ValueForm): readonly Branch[] {
  if (!form.hasLogicalTypes) return branches;
  const rank = ({ type }: Branch): number => Number(conversionOf(type, form) !== undefined);
  return branches.toSorted((a, b) => rank(a) - rank(b));
}

/** A name without its namespace counts if it cannot be another branch, a field or a map's key. */
function branchesByName(branches: readonly Branch[]): ReadonlyMap<string, Branch> {
  const byName = new Map(branches.map((branch) => [typeName(branch.type), branch]));
  if (byName.has("map")) return byName;
  const fields = new Set(
    branches.flatMap(({ type }) => (type.kind === "record" ? [...type.fields.keys()] : [])),
  );
  const simpleName = ({ type }: Branch): string => (isNamed(type) ? type.name.simple : type.kind);
  for (const [name, [only, other]] of Map.groupBy(branches, simpleName)) {
    if (only !== undefined && other === undefined && !fields.has(name)) byName.set(name, only);
  }
  return byName;
}

function unwrapping(value: object, byName: ReadonlyMap<string, Branch>): Branch | undefined {
  const [name = "", other] = Object.keys(value);
  const branch = other === undefined ? byName.get(name) : undefined;
  return branch && { ...branch, write: (output) => branch.write(output, Reflect.get(value, name)) };
}

/** False if the type would drop a property or round a number. */
function holdsExactly(type: AvroType, value: unknown): boolean {
  if (type.kind === "record") {
    if (isOpaque(value as object, type.fields.keys())) return false;
    return Object.entries(value as object).every(
      ([name, member]) => member === undefined || type.fields.has(name),
    );
  }
  if (type.kind !== "float" && type.kind !== "double") return true;
  const stored = type.kind === "float" ? Math.fround(Number(value)) : Number(value);
  return typeof value === "bigint"
    ? Number.isFinite(stored) && BigInt(stored) === value
    : stored === value;
}

/** Returns the branch. If none fits, the error is that of the one that got furthest. */
function writeFirstThatFits(
  branches: readonly Branch[],
  output: AvroOutput,
  value: unknown,
): Branch {
  const start = output.checkpoint();
  let furthest = {
    length: -1,
    error: new Mismatch("no branch of the union has all its properties"),
  };
  for (const branch of branches) {
    try {
      branch.write(output, value);
      return branch;
    } catch (error) {
      if (!(error instanceof Mismatch)) throw error;
      if (output.length > furthest.length) furthest = { length: output.length, error };
      output.restore(start);
    }
  }
  throw furthest.error;
}

function writeOnlyThatFits(branches: readonly Branch[], output: AvroOutput, value: unknown): void {
  const first = writeFirstThatFits(branches, output, value);
  let second: Branch;
  try {
    second = writeFirstThatFits(branches.slice(branches.indexOf(first) + 1), output, value);
  } catch (error) {
    if (!(error instanceof Mismatch)) throw error;
    return;
  }
  const [one, other] = [first, second].map(({ type }) => typeName(type));
  throw new Mismatch(`it fits both ${one} and ${other}: wrap it, as in { "${one}": value }`);
}
