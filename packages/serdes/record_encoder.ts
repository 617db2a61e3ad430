// Encodes JSON text with a registered schema of any format. It reads what `recordDecoder` writes.

import { reason } from "@odradek/base";
import { SchemaMismatch } from "@odradek/client";
import { avroPayloadEncoder } from "./avro/payload.ts";
import { parseExactly } from "./exact_json.ts";
import { checkChoices, Framer } from "./framing.ts";
import { parseDocument } from "./json_schema/json_text.ts";
import { exactValidator, type Validate } from "./json_schema/validator.ts";
import type { MapEntryOptions } from "./protobuf/locator.ts";
import { jsonMessageEncoder } from "./protobuf/messages.ts";
import { indexesToWrite } from "./protobuf/registrar.ts";
import type { LoadedSchema, SchemaRegistryClient } from "./registry/schema_registry.ts";
import type { RegistrySchema, SchemaRegistration } from "./registry/types.ts";

export interface JsonEncoder {
  /** Returns a key or value with the schema id as its prefix. Throws SchemaMismatch. */
  encode(json: string): Uint8Array;
}

type EncoderOptions = MapEntryOptions & { readonly message?: string | undefined };
type ValidatorChoice = { readonly validatorOf: (schema: LoadedSchema) => Validate };

/**
 * `version` is such as the result of `registry.version(subject)`. For Protobuf, `message` selects
 * the type; the default is the first. A JSON Schema is compiled to code.
 */
export async function recordEncoder(
  registry: SchemaRegistryClient,
  version: RegistrySchema & SchemaRegistration,
  options: EncoderOptions = {},
): Promise<JsonEncoder> {
  checkChoices(options, ["message", "mapEntries"], "recordEncoder");
  return await validatingEncoder(registry, version, { ...options, validatorOf: exactValidator });
}

/** @internal Like `recordEncoder`, with a choice of the validator for a JSON Schema. */
export async function validatingEncoder(
  registry: SchemaRegistryClient,
  version: RegistrySchema & SchemaRegistration,
  { mapEntries, ...options }: EncoderOptions & ValidatorChoice,
): Promise<JsonEncoder> {
  const { encode, type } = payloadEncoder(await registry.load(version), options);
  const indexes = type && indexesToWrite(type, mapEntries, registry.onWarning);
  const framer = new Framer(version, {}, indexes);
  return { encode: (text) => framer.frame(encode(text)) };
}

function payloadEncoder(
  schema: LoadedSchema,
  { message, validatorOf }: EncoderOptions & ValidatorChoice,
): JsonEncoder & Partial<ReturnType<typeof jsonMessageEncoder>> {
  const { parsed } = schema;
  if (parsed.type === "PROTOBUF") return jsonMessageEncoder(parsed, message);
  if (parsed.type === "AVRO") {
    const encode = avroPayloadEncoder(parsed.root, { isJson: true });
    return { encode: (text) => encode(parseWith(parseExactly, text)) };
  }
  const validate = validatorOf(schema);
  return {
    encode(text) {
      const issues = validate(parseWith((json) => parseDocument(json, "auto"), text));
      if (issues.length > 0) throw new SchemaMismatch(issues);
      return Buffer.from(text);
    },
  };
}

function parseWith<T>(parse: (text: string) => T, text: string): T {
  try {
    return parse(text);
  } catch (error) {
    throw new SchemaMismatch([{ message: `invalid JSON: ${reason(error)}` }]);
  }
}
