// The logical type `decimal` as a string, such as "12.50".

import type { AvroType } from "@odradek/schemas/avro/types";
import { JsonNumber } from "@odradek/schemas/json";
import { InvalidRecord } from "../errors.ts";

export interface AvroDecimal {
  readonly precision: number;
  readonly scale: number;
  /** Present if the underlying type is a fixed. */
  readonly size: number | undefined;
}

/** Converting a bigint to digits takes more than linear time. */
const DIGITS_MAX = 1000;

/** As the specification requires, an invalid logical type is ignored. */
export function decimalOf(type: AvroType): AvroDecimal | undefined {
  if (type.kind !== "bytes" && type.kind !== "fixed") return undefined;
  if (type.properties.get("logicalType") !== "decimal") return undefined;
  const [precision = 0, scale = 0] = ["precision", "scale"].map((name) => {
    const value = type.properties.get(name);
    return value instanceof JsonNumber && value.isInteger ? value.value : undefined;
  });
  const size = type.kind === "fixed" ? type.size : undefined;
  const isValid = precision > 0 && scale >= 0 && scale <= precision;
  const isSmall = Math.max(precision, size ?? 0) <= DIGITS_MAX;
  return isValid && isSmall ? { precision, scale, size } : undefined;
}

export function describeDecimal({ precision, scale }: AvroDecimal): string {
  return `a decimal in a string, with at most ${precision - scale} digits and ${scale} decimals`;
}

/** The unscaled value in big-endian two's complement; undefined if `text` does not fit. */
export function decimalBytes(
  text: unknown,
  { precision, scale, size }: AvroDecimal,
): Uint8Array | undefined {
  const match = typeof text === "string" ? /^(-?)(\d+)(?:\.(\d+))?$/.exec(text) : null;
  const [, sign, whole = "", fraction = ""] = match ?? [];
  const digits = (whole + fraction.padEnd(scale, "0")).replace(/^0+(?=\d)/, "");
  if (match === null || fraction.length > scale || digits.length > precision) return undefined;
  const unscaled = BigInt(sign + digits);
  let length = size ?? 1;
  while (BigInt.asIntN(8 * length, unscaled) !== unscaled) length++;
  if (length !== (size ?? length)) return undefined;
  const hex = BigInt.asUintN(8 * length, unscaled).toString(16);
  return Buffer.from(hex.padStart(2 * length, "0"), "hex");
}

export function decimalText(bytes: Buffer, { scale }: AvroDecimal): string {
  if (bytes.length > DIGITS_MAX) throw new InvalidRecord(`A decimal has ${bytes.length} bytes`);
  const unscaled = BigInt.asIntN(8 * bytes.length, BigInt(`0x0${bytes.toString("hex")}`));
  const digits = String(unscaled < 0n ? -unscaled : unscaled).padStart(scale + 1, "0");
  const text = scale === 0 ? digits : `${digits.slice(0, -scale)}.${digits.slice(-scale)}`;
  return unscaled < 0n ? `-${text}` : text;
}
