// Encodes the JSON that a user enters on the command line or in the console.

import { reason } from "@odradek/base";
import { SchemaMismatch } from "@odradek/client";
import { InvalidRecord } from "./errors.ts";
import type { JsonEncoder } from "./record_encoder.ts";
import type { SchemaRegistration, SchemaVersion } from "./registry/types.ts";

export interface JsonInput {
  readonly json: string;
  /** The subject of an error message, such as "The value on line 3". */
  readonly what: string;
  /** The schema of the encoder. */
  readonly schema: SchemaRegistration | SchemaVersion;
}

/** Throws InvalidRecord. */
export function encodeInput(encoder: JsonEncoder, { json, what, schema }: JsonInput): Uint8Array {
  if (json.trim() === "") throw new InvalidRecord(`${what} is empty, which is not valid JSON`);
  try {
    return encoder.encode(json);
  } catch (error) {
    if (isTooDeep(error)) {
      throw new InvalidRecord(`${what} is nested too deeply; use at most 1000 levels`);
    }
    if (!(error instanceof SchemaMismatch)) throw error;
    const name =
      "subject" in schema
        ? `version ${schema.version} of ${schema.subject}`
        : `schema ${schema.id}`;
    throw new InvalidRecord(`${what} does not match ${name}: ${error.message}`);
  }
}

/** Parsers and validators are recursive, and some wrap the RangeError. */
export function isTooDeep(error: unknown): boolean {
  return reason(error).includes("Maximum call stack size");
}
