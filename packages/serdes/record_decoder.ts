// Decodes a key or value of any format to JSON, by the schema that it names. Nothing is compiled to
// code, so schemas from untrusted users are safe.

import { systemClock } from "@odradek/base";
import type { SerdeContext } from "@odradek/client";
import { InvalidSchema, type SchemaType } from "@odradek/schemas";
import { parseJson, printJson } from "@odradek/schemas/json";
import { Budget } from "@odradek/schemas/limits";
import { type FoundSchemaId, readSchemaId, type SchemaId } from "@odradek/schemas/wire";
import { avroPayloadDecoder } from "./avro/payload.ts";
import { stringifyExactly } from "./exact_json.ts";
import { InvalidRecord, SchemaRegistryError } from "./errors.ts";
import { checkChoices, payloadOf, perSchema, writerSchema } from "./framing.ts";
import { textOf } from "./json_schema/json_text.ts";
import { andThen, type Eventually } from "./lookups.ts";
import { type MapEntryOptions, MessageLocator } from "./protobuf/locator.ts";
import { messageAsJson } from "./protobuf/messages.ts";
import type { LoadedSchema, SchemaRegistryClient } from "./registry/schema_registry.ts";

export interface DecodedJson {
  readonly schemaId: SchemaId;
  readonly schemaType: SchemaType;
  readonly recordName: string | undefined;
  /** Compact JSON text. It may have integers that `JSON.parse` would round. */
  readonly json: string;
}

export interface JsonDecoder {
  /**
   * Returns undefined if there is no schema id, and a promise only while the schema is not cached.
   * Fails with InvalidRecord, InvalidSchema, SchemaRegistryError or RegistryUnavailable.
   */
  decode(bytes: Uint8Array, about: SerdeContext): DecodedJson | undefined | Promise<DecodedJson>;
}

type Convert = (
  found: FoundSchemaId,
  bytes: Uint8Array,
  locator: MessageLocator,
) => Pick<DecodedJson, "recordName" | "json">;

export function recordDecoder(
  registry: SchemaRegistryClient,
  options: MapEntryOptions = {},
): JsonDecoder {
  checkChoices(options, ["mapEntries"], "recordDecoder");
  const locator = new MessageLocator(options, registry.onWarning);
  const unknownIds = new UnknownIds();
  return {
    decode(bytes, about) {
      const found = readSchemaId(bytes, about);
      if (found === undefined) return undefined;
      return andThen(unknownIds.load(registry, found.schemaId), (schema) => ({
        schemaId: found.schemaId,
        schemaType: schema.parsed.type,
        ...converterOf(schema)(found, bytes, locator),
      }));
    },
  };
}

const UNKNOWN_IDS = { max: 1000, ms: 10_000 };

/** Every binary number with a leading zero looks like an id. This saves a request for each. */
class UnknownIds {
  readonly #errors = new Map<number | string, { error: SchemaRegistryError; untilMs: number }>();

  load(registry: SchemaRegistryClient, schemaId: SchemaId): Eventually<LoadedSchema> {
    const key = "id" in schemaId ? schemaId.id : schemaId.guid;
    const known = this.#errors.get(key);
    if (known !== undefined && systemClock.monotonic() < known.untilMs) throw known.error;
    const schema = writerSchema(registry, schemaId);
    if (!(schema instanceof Promise)) return schema;
    return schema.catch((error: unknown) => {
      if (this.#errors.size >= UNKNOWN_IDS.max) this.#errors.clear();
      const untilMs = systemClock.monotonic() + UNKNOWN_IDS.ms;
      if (error instanceof SchemaRegistryError) this.#errors.set(key, { error, untilMs });
      throw error;
    });
  }
}

const converterOf = perSchema(({ parsed }: LoadedSchema): Convert => {
  if (parsed.type === "PROTOBUF") {
    return (found, bytes, locator) =>
      messageAsJson(parsed, locator.locate(parsed.file, found, bytes));
  }
  const recordName = parsed.recordNames.length === 1 ? parsed.recordNames[0] : undefined;
  if (parsed.type === "JSON") {
    return (found, bytes) => ({ recordName, json: compacted(payloadOf(found, bytes)) });
  }
  const decode = avroPayloadDecoder(parsed.root, parsed.root, { isJson: true });
  return (found, bytes) => ({
    recordName,
    json: stringifyExactly(decode(payloadOf(found, bytes))),
  });
});

function compacted(payload: Uint8Array): string {
  const text = textOf(payload).replace(/^\ufeff/, "");
  try {
    return printJson(parseJson(text, new Budget({ stepsMax: payload.length + 1 })));
  } catch (cause) {
    if (!(cause instanceof InvalidSchema)) throw cause;
    throw new InvalidRecord(cause.message.replace("The schema", "The value"), { cause });
  }
}
