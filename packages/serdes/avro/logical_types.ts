// Converts between logical types and the values of their underlying types.

import type { AvroType } from "@odradek/schemas/avro/types";
import { classOf } from "../losses.ts";
import { decimalBytes, decimalOf, decimalText, describeDecimal } from "./decimal.ts";

/** A timestamp that is more precise than a Date. */
export interface PreciseDate extends Date {
  /** The nanoseconds after the Date's millisecond, up to 999,999. Absent if there are none. */
  nanoseconds?: number;
}

export interface LogicalType {
  readonly family: "decimal" | "instant" | "uuid";
  readonly expected: string;
  /** Returns undefined if the value does not fit exactly. */
  toUnderlying(value: unknown): unknown;
  fromUnderlying(value: unknown): unknown;
}

const NANOS_PER_MS = 1_000_000n;
const UUID = /^[\da-f]{8}(-[\da-f]{4}){3}-[\da-f]{12}$/i;
const isUuid = (value: unknown): value is string => typeof value === "string" && UUID.test(value);

const UUID_STRING: LogicalType = {
  family: "uuid",
  expected: "a UUID",
  toUnderlying: (value) => (isUuid(value) ? value : undefined),
  fromUnderlying: (value) => value,
};

const UUID_FIXED: LogicalType = {
  ...UUID_STRING,
  toUnderlying: (value) =>
    isUuid(value) ? Buffer.from(value.replaceAll("-", ""), "hex") : undefined,
  fromUnderlying: (bytes) =>
    (bytes as Buffer).toString("hex").replace(/^(.{8})(.{4})(.{4})(.{4})/, "$1-$2-$3-$4-"),
};

/** Times of day and local timestamps are not instants, so they stay numbers. */
const LOGICAL_TYPES = new Map([
  ["int date", instant(86_400_000n * NANOS_PER_MS, "a Date at midnight UTC")],
  ["long timestamp-millis", instant(NANOS_PER_MS, "a valid Date in whole milliseconds")],
  ["long timestamp-micros", instant(1000n, "a valid Date in whole microseconds")],
  ["long timestamp-nanos", instant(1n, "a valid Date")],
  ["string uuid", UUID_STRING],
  ["fixed16 uuid", UUID_FIXED],
]);

/** As the specification requires, an unknown or invalid logical type is ignored. */
export function logicalTypeOf(type: AvroType): LogicalType | undefined {
  const name = type.kind === "union" ? undefined : type.properties.get("logicalType");
  if (typeof name !== "string") return undefined;
  const decimal = decimalOf(type);
  if (decimal === undefined) {
    return LOGICAL_TYPES.get(`${type.kind}${type.kind === "fixed" ? type.size : ""} ${name}`);
  }
  return {
    family: "decimal",
    expected: describeDecimal(decimal),
    toUnderlying: (value) => decimalBytes(value, decimal),
    fromUnderlying: (bytes) => decimalText(bytes as Buffer, decimal),
  };
}

/** What the underlying number of a decimal, date or time counts. */
export function unitOf(type: AvroType): string | undefined {
  const decimal = decimalOf(type);
  if (decimal !== undefined) return `a decimal of scale ${decimal.scale}`;
  const name = type.kind === "union" ? undefined : type.properties.get("logicalType");
  return typeof name === "string" && /^(date|(local-)?time(stamp)?-\w{5,6})$/.test(name)
    ? name
    : undefined;
}

/** A value beyond the range of a Date, such as the largest long for "never", stays a number. */
function instant(unitNanos: bigint, expected: string): LogicalType {
  return {
    family: "instant",
    expected,
    toUnderlying(value) {
      if (typeof value === "number" || typeof value === "bigint") return value;
      const nanos = classOf(value) === "Date" ? nanosOf(value as PreciseDate) : undefined;
      if (nanos === undefined || nanos % unitNanos !== 0n) return undefined;
      const units = nanos / unitNanos;
      return Number.isSafeInteger(Number(units)) ? Number(units) : units;
    },
    fromUnderlying(value) {
      const nanos = BigInt(value as number | bigint) * unitNanos;
      const rest = ((nanos % NANOS_PER_MS) + NANOS_PER_MS) % NANOS_PER_MS;
      const date: PreciseDate = new Date(Number((nanos - rest) / NANOS_PER_MS));
      if (rest !== 0n) date.nanoseconds = Number(rest);
      return Number.isNaN(date.getTime()) ? value : date;
    },
  };
}

function nanosOf(date: PreciseDate): bigint | undefined {
  const [ms, rest] = [date.getTime(), date.nanoseconds ?? 0];
  const isValid = !Number.isNaN(ms) && Number.isInteger(rest) && rest >= 0 && rest < NANOS_PER_MS;
  return isValid ? BigInt(ms) * NANOS_PER_MS + BigInt(rest) : undefined;
}
