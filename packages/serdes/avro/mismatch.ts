// How the encoder reports a value that does not match its type.

import { describeValue } from "../losses.ts";
import type { AvroOutput } from "./output.ts";

/** Throws Mismatch. */
export type WriteAvro = (output: AvroOutput, value: unknown) => void;

/** Collects its path on the way out. It is no Error, because unions try their branches in turn. */
export class Mismatch {
  readonly message: string;
  readonly path: (string | number)[] = [];

  constructor(message: string) {
    this.message = message;
  }
}

export function mismatch(expected: string, value: unknown): never {
  throw new Mismatch(`expected ${expected}, found ${describeValue(value)}`);
}

export function within(key: string | number, error: unknown): unknown {
  if (error instanceof Mismatch) error.path.unshift(key);
  return error;
}
