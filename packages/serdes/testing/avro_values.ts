// Generates values of an Avro type, in the form in which consumers get them.

import { type AvroType, typeName } from "@odradek/schemas/avro/types";
import type { Dice } from "@odradek/schemas/testing/dice";
import { conversionOf, isWrapped, type ValueForm } from "../avro/values.ts";
import { DOUBLES, LONGS, STRINGS } from "./round_trips.ts";

const PRIMITIVES = {
  null: [null],
  boolean: [true, false],
  int: [0, -64, 64, 2 ** 31 - 1, -(2 ** 31)],
  long: LONGS.map((long) => (Number.isSafeInteger(Number(long)) ? Number(long) : long)),
  float: [-0, 1.5, Math.fround(0.1), Number.NaN],
  double: [...DOUBLES, 1 / 0],
  string: STRINGS,
  bytes: [Buffer.of(), Buffer.of(0, 255)],
};

/** Returns undefined if a record must contain itself, and so has no value. */
export function avroValue(root: AvroType, form: ValueForm, dice: Dice): unknown {
  let stepsLeft = 200;
  const make = (type: AvroType): unknown => {
    if (--stepsLeft < 0) return undefined;
    if (conversionOf(type, form) !== undefined) return new Date(dice.pick([-1, 0, 8.64e15]));
    switch (type.kind) {
      case "record":
        return Object.fromEntries([...type.fields].map(([name, one]) => [name, make(one.type)]));
      case "array":
        return dice.some(2, () => make(type.items));
      case "map":
        return Object.fromEntries(dice.some(2, () => [dice.pick(STRINGS), make(type.values)]));
      case "enum":
        return dice.pick([...type.symbols]);
      case "fixed":
        return Buffer.alloc(type.size, dice.below(256));
      case "union": {
        const branch = dice.pick(type.branches);
        const isBare = branch.kind === "null" || !isWrapped(type, form);
        return isBare ? make(branch) : { [typeName(branch)]: make(branch) };
      }
      default:
        return dice.pick<unknown>(PRIMITIVES[type.kind]);
    }
  };
  const value = make(root);
  return stepsLeft < 0 ? undefined : value;
}
