// A decimal in JSON is a number, or its digits in a string. Avro's own JSON encoding has the bytes
// in a string, so "1.5" can also be the unscaled integer 0x312e35. Such a string is never read or
// printed. The output is a string because many JSON parsers round numbers.

import { PreciseNumber } from "../exact_json.ts";
import { type AvroDecimal, decimalBytes, decimalText } from "./decimal.ts";
import type { LogicalType } from "./logical_types.ts";
import { Mismatch } from "./mismatch.ts";

const NUMBER = /^(-?)(\d+)(?:\.(\d+))?(?:[eE]([+-]?\d+))?$/;

export function jsonDecimal(decimal: AvroDecimal): LogicalType {
  const { precision, scale } = decimal;
  return {
    family: "decimal",
    expected: `a number with at most ${precision - scale} digits and ${scale} decimals`,
    toUnderlying(value) {
      if (typeof value === "string") return fromString(value, decimal);
      if (value instanceof PreciseNumber) return fromNumber(value.source, decimal);
      const isNumber = typeof value === "number" || typeof value === "bigint";
      return isNumber ? fromNumber(String(value), decimal) : undefined;
    },
    fromUnderlying: (bytes) => unambiguous(decimalText(bytes as Buffer, decimal), decimal),
  };
}

/** Whether the characters of a decimal's text are also the bytes of a valid decimal. */
function isAmbiguous(text: string, { precision, size = text.length }: AvroDecimal): boolean {
  if (text.length !== size || text.length > precision) return false;
  return BigInt(`0x${Buffer.from(text).toString("hex")}`).toString().length <= precision;
}

/** Adds leading zeros, which change neither the amount nor its scale. */
function unambiguous(text: string, decimal: AvroDecimal): string {
  let padded = text;
  while (isAmbiguous(padded, decimal)) padded = padded.replace(/\d/, "0$&");
  return padded;
}

/** Throws Mismatch if the string is ambiguous. */
function fromString(text: string, decimal: AvroDecimal): Uint8Array | undefined {
  const bytes = decimalBytes(text, decimal);
  if (bytes === undefined || !isAmbiguous(text, decimal)) return bytes;
  const other = decimalText(Buffer.from(text), decimal);
  throw new Mismatch(
    `"${text}" is ambiguous, because in Avro's JSON encoding it is ${other}: ` +
      `write the amount as a number without quotes, or as "${unambiguous(text, decimal)}"`,
  );
}

function fromNumber(source: string, decimal: AvroDecimal): Uint8Array | undefined {
  const [, sign, whole, fraction = "", exponent = "0"] = NUMBER.exec(source) ?? [];
  if (whole === undefined) return undefined;
  const digits = (whole + fraction).replace(/^0+/, "");
  const significant = digits.slice(0, digits.search(/[1-9]0*$/) + 1);
  const length =
    digits === "" ? 1 : digits.length - fraction.length + Number(exponent) + decimal.scale;
  if (length < significant.length || length > decimal.precision) return undefined;
  return decimalBytes(sign + significant.padEnd(length, "0"), { ...decimal, scale: 0 });
}
