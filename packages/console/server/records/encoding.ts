// Encodes a key or value with a schema. It loads the codecs, so `schemas.ts` imports it on demand.

import { HttpError } from "@odradek/http";
import type { RegistrySchema, SchemaRegistration, SchemaRegistryClient } from "@odradek/serdes";
import { encodeInput } from "@odradek/serdes/input_encoding";
import {
  interpretedValidator,
  ValidationTimeout,
  withTimeLimit,
} from "@odradek/serdes/json_schema/interpreter";
import { validatingEncoder } from "@odradek/serdes/record_encoder";

export interface JsonContent {
  readonly part: "key" | "value";
  readonly json: string;
  /** The Protobuf message type. Default: the first. */
  readonly message?: string | undefined;
}

export async function encodeContent(
  registry: SchemaRegistryClient,
  schema: RegistrySchema & SchemaRegistration,
  { part, json, message }: JsonContent,
): Promise<Uint8Array> {
  const options = { message, validatorOf: interpretedValidator };
  const encoder = await validatingEncoder(registry, schema, options);
  const encode = () => encodeInput(encoder, { json, what: `The ${part}`, schema });
  try {
    return schema.schemaType === "JSON" ? withTimeLimit(encode) : encode();
  } catch (error) {
    if (!(error instanceof ValidationTimeout)) throw error;
    throw new HttpError(422, `${error.message}: shorten the ${part}, or simplify the schema`);
  }
}
