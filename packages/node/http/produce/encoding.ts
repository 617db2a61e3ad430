// Turns the keys and values of a request into bytes. A schema is registered only at the end, when
// all records are known to be valid.

import { Fault } from "@odradek/base";
import { SchemaMismatch } from "@odradek/client";
import {
  InvalidSchema,
  type JsonEncoder,
  type RegistrySchema,
  RegistryUnavailable,
  type SchemaRegistryClient,
  SchemaRegistryError,
} from "@odradek/serdes";
import { interpretedValidator } from "@odradek/serdes/json_schema/interpreter";
import { validatingEncoder } from "@odradek/serdes/record_encoder";
import type { BodyFormat, KeyOrValue, ProduceBody, GivenSchema } from "./body.ts";
import { ProduceError } from "./errors.ts";

const SCHEMA_TYPES = { avro: "AVRO", protobuf: "PROTOBUF", jsonschema: "JSON" } as const;
/** The total length of the schemas whose encoders are kept. */
const CACHED_LENGTH_MAX = 512 * 1024;
/** The id in the records of a schema that is not registered yet. */
const NO_ID = 0;

export interface PartEncoder {
  /** `value` is not null. Throws SchemaMismatch. */
  encode(value: unknown): Uint8Array;
  /** The id of a registered schema. */
  readonly schemaId?: number;
  /** Registers a new schema, and returns its id. */
  readonly register?: () => Promise<number>;
}

export interface EncoderRequest {
  readonly topic: string;
  readonly body: ProduceBody;
  /** It acts as the request's user. */
  readonly registry: SchemaRegistryClient;
  /** Like `registry`, but it stores nothing. */
  readonly dryRun: SchemaRegistryClient;
}

const JSON_ENCODER: PartEncoder = { encode: (value) => Buffer.from(JSON.stringify(value)) };

const BINARY_ENCODER: PartEncoder = {
  encode(value) {
    try {
      return Uint8Array.fromBase64(value as string);
    } catch {
      throw new SchemaMismatch([{ message: "expected a string in base64" }]);
    }
  },
};

export class Encoders {
  /** By schema id and text, oldest first. */
  readonly #cache = new Map<string, JsonEncoder>();
  #cachedLength = 0;

  /** Throws ProduceError. */
  async of(part: KeyOrValue, request: EncoderRequest): Promise<PartEncoder> {
    const { format, schemas, records } = request.body;
    if (format === "binary") return BINARY_ENCODER;
    if (format === "json" || records.every((one) => one[part] === null)) return JSON_ENCODER;
    const source = schemas[part];
    if (source === undefined) {
      const message = `The request has ${part}s, but neither ${part}_schema_id nor ${part}_schema`;
      throw new ProduceError(
        part === "key" ? "KEY_SCHEMA_MISSING" : "VALUE_SCHEMA_MISSING",
        message,
      );
    }
    const subject = `${request.topic}-${part}`;
    return await this.#withSchema(request, { format, part, subject, source }).catch(
      (error: unknown) => throwSchemaError(part, error),
    );
  }

  async #withSchema(
    { registry, dryRun }: EncoderRequest,
    { format, part, subject, source }: SchemaChoice,
  ): Promise<PartEncoder> {
    const schemaType = SCHEMA_TYPES[format];
    if (typeof source === "number") {
      // This also checks the user's permission, so it precedes the cache.
      const schema = await registry.schema({ id: source });
      if (schema.schemaType === schemaType) return await this.#registered(registry, schema, source);
      throw new InvalidSchema(
        `Schema ${source} has the type ${schema.schemaType}, not ${schemaType}`,
      );
    }
    const schema = { schemaType, schema: source, references: [] };
    const existing = await registry.lookup(subject, schema);
    if (existing !== undefined) return await this.#registered(registry, existing, existing.id);
    // Unlike a compatibility check, this covers permissions, the subject's mode and size limits.
    await dryRun.register(subject, schema);
    const encoder = await newEncoder(registry, { ...schema, id: NO_ID });
    return {
      encode: (value) => encoder.encode(JSON.stringify(value)),
      register: () =>
        registry.register(subject, schema).then(
          ({ id }) => id,
          (error: unknown) => throwSchemaError(part, error),
        ),
    };
  }

  async #registered(
    registry: SchemaRegistryClient,
    schema: RegistrySchema,
    id: number,
  ): Promise<PartEncoder> {
    const key = `${id} ${JSON.stringify(schema.references)} ${schema.schema}`;
    const encoder = this.#cache.get(key) ?? (await newEncoder(registry, { ...schema, id }));
    if (!this.#cache.delete(key)) this.#cachedLength += key.length;
    this.#cache.set(key, encoder);
    for (const oldest of this.#cache.keys()) {
      if (this.#cachedLength <= CACHED_LENGTH_MAX) break;
      this.#cache.delete(oldest);
      this.#cachedLength -= oldest.length;
    }
    return { schemaId: id, encode: (value) => encoder.encode(JSON.stringify(value)) };
  }
}

interface SchemaChoice {
  readonly format: Extract<BodyFormat, keyof typeof SCHEMA_TYPES>;
  readonly part: KeyOrValue;
  readonly subject: string;
  readonly source: GivenSchema;
}

function newEncoder(
  registry: SchemaRegistryClient,
  schema: RegistrySchema & { readonly id: number },
): Promise<JsonEncoder> {
  return validatingEncoder(registry, schema, { validatorOf: interpretedValidator });
}

/** Sets the id in a key or value that was encoded before its schema was registered. */
export function setSchemaId(bytes: Uint8Array, id: number): void {
  new DataView(bytes.buffer, bytes.byteOffset).setInt32(1, id);
}

function throwSchemaError(part: KeyOrValue, error: unknown): never {
  if (error instanceof RegistryUnavailable) {
    throw new ProduceError("UNAVAILABLE", "The schema registry is unavailable; retry");
  }
  const isKnown = [SchemaRegistryError, InvalidSchema, Fault].some((type) => error instanceof type);
  if (!isKnown) throw error;
  const status = error instanceof SchemaRegistryError ? error.status : 0;
  const kind =
    status === 403 ? "FORBIDDEN" : status === 409 ? "INCOMPATIBLE_SCHEMA" : "INVALID_SCHEMA";
  throw new ProduceError(kind, `Cannot use the ${part} schema: ${(error as Error).message}`);
}
