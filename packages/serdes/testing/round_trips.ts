// The property that all serdes have: a value is rejected, or read back equal.

import { deepStrictEqual } from "node:assert";
import { inspect, isDeepStrictEqual } from "node:util";
import { SchemaMismatch, type Serde } from "@odradek/client";
import type { Dice } from "@odradek/schemas/testing/dice";
import * as assert from "uvu/assert";
import { classOf } from "../losses.ts";
import { ORDERS } from "./memory_registry.ts";

export const STRINGS = [
  "",
  "a",
  "\ufeffżółć 😀",
  "\0\n",
  "__proto__",
  "x".repeat(64),
  "1".repeat(24),
];
export const DOUBLES = [0, -0, 0.1, -1.5e-300, 2 ** 60, 1e21];
export const LONGS = [
  0n,
  -1n,
  2n ** 52n - 1n,
  1n - 2n ** 53n,
  2n ** 53n + 1n,
  10n ** 18n,
  -(2n ** 63n),
];

const ODD_VALUES: readonly unknown[] = [
  ...[null, undefined, true, "", "false", "0x10", "12.505", "\ud83d", Symbol("odd")],
  ...[0, -1, 1.5, 2 ** 31, 2 ** 53 + 2, 1e39, Number.NaN, -1 / 0, 2n ** 53n + 1n, 2n ** 64n],
  ...[[], [256], [undefined], {}, { stray: 1 }, { "1x": 1 }, { "\udc00": 1 }, Buffer.of(1)],
  ...[new Map([["key", 1]]), new Set([1]), new Date(1), new Date(Number.NaN), /odd/],
  ...[Promise.resolve(1), Uint16Array.of(300), new ArrayBuffer(1)],
];

/** The seeds 1 to `count`, times ODRADEK_TEST_SERDE_ROUNDS for a longer run. */
export function seeds(count: number): number[] {
  const length = count * Number(process.env["ODRADEK_TEST_SERDE_ROUNDS"] ?? 1);
  return Array.from({ length }, (_, index) => index + 1);
}

/** Whether `read` is a format's documented spelling of `given`. `same` compares their parts. */
export type Respelling = (
  given: unknown,
  read: unknown,
  same: (given: unknown, read: unknown) => boolean,
) => boolean;

export class RoundTrips {
  readonly #isRespelled: Respelling;
  readonly #counts = { accepted: 0, rejected: 0 };

  constructor(isRespelled: Respelling) {
    this.#isRespelled = isRespelled;
  }

  /** A valid value must come back exactly. Then a few nearly valid ones are derived from it. */
  async check(
    serde: Serde<unknown, never>,
    dice: Dice,
    { value, expected = value }: { readonly value: unknown; readonly expected?: unknown },
  ): Promise<void> {
    const encode = async (one: unknown) => (await serde.encode(one as never, ORDERS)) as Buffer;
    deepStrictEqual(await serde.decode(await encode(value), ORDERS), expected);
    for (let round = 0; round < 12; round++) {
      const given = damaged(value, dice) ?? value;
      const bytes = await encode(given).catch((error: unknown) => {
        if (!(error instanceof SchemaMismatch)) throw error;
      });
      this.#counts[bytes === undefined ? "rejected" : "accepted"]++;
      if (bytes === undefined) continue;
      const read = await serde.decode(bytes, ORDERS);
      if (!this.#same(given, read)) assert.unreachable(inspect({ given, read }, { depth: 9 }));
    }
  }

  assertBothOutcomes(): void {
    assert.ok(Math.min(...Object.values(this.#counts)) >= 10, inspect(this.#counts));
  }

  /** `read` may have more properties, which are defaults. */
  readonly #same = (given: unknown, read: unknown): boolean => {
    if (given === undefined || isDeepStrictEqual(given, read)) return true;
    if (this.#isRespelled(given, read, this.#same)) return true;
    if (isInteger(given) && isInteger(read)) return BigInt(given) === BigInt(read);
    if (!isContainer(given) || !isContainer(read) || classOf(given) !== classOf(read)) return false;
    if (Array.isArray(given) && given.length !== read["length"]) return false;
    return Object.entries(given).every(([key, member]) => this.#same(member, read[key]));
  };
}

/** A float is the nearest one to the number, but never infinite instead of it. */
export function isNearestFloat(given: unknown, read: unknown): boolean {
  const isNumeric = typeof given === "number" || typeof given === "bigint";
  return isNumeric && Number.isFinite(read) && Math.fround(Number(given)) === read;
}

function isInteger(value: unknown): value is number | bigint {
  return typeof value === "bigint" || Number.isInteger(value);
}

function isContainer(value: unknown): value is Record<string, unknown> {
  return Array.isArray(value) || classOf(value) === "Object";
}

/** A copy in which one part is replaced, added or moved. */
function damaged(value: unknown, dice: Dice): unknown {
  if (!isContainer(value) || dice.oneIn(8)) return dice.pick(ODD_VALUES);
  if (Array.isArray(value)) {
    const index = dice.below(value.length + 1);
    return value.toSpliced(index, 1, damaged(value[index], dice));
  }
  if (dice.oneIn(8)) return Object.fromEntries(dice.shuffled(Object.entries(value)));
  const key = dice.pick([...Object.keys(value), "stray"]);
  return { ...value, [key]: damaged(value[key], dice) };
}
