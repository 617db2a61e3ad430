// The Avro serde.

import type { Serde } from "@odradek/client";
import type { AvroType } from "@odradek/schemas/avro/types";
import {
  checkSerdeOptions,
  ofType,
  payloadOf,
  perSchema,
  schemaIdOf,
  writerSchema,
} from "../framing.ts";
import { andThen } from "../lookups.ts";
import { Losses, type UnknownPropertyOptions } from "../losses.ts";
import { latestVersionEncoder, OwnSchema, type ReferenceOptions } from "../own_schema.ts";
import type { LoadedSchema, SchemaRegistryClient } from "../registry/schema_registry.ts";
import { checkDefaults } from "./encoder.ts";
import { avroPayloadDecoder, avroPayloadEncoder } from "./payload.ts";

export interface AvroOptions extends ReferenceOptions, UnknownPropertyOptions {
  /**
   * How a long is decoded. "number" gives a bigint only where a number would be inexact, and is the
   * default. Producers may always pass either.
   */
  readonly longs?: "number" | "bigint";
  /** Whether dates and timestamps are Dates, and decimals and UUIDs are strings. Default: false. */
  readonly logicalTypes?: boolean;
}

/**
 * A serde for an Avro schema, given as JSON text or as an object. Consumers resolve each record's
 * schema to this one. Without a schema, producers use the subject's latest version, and consumers
 * get each record as it was written. Throws InvalidSchema or Fault "configuration".
 */
export function avro<T = unknown>(
  registry: SchemaRegistryClient,
  schema?: string | object,
  options: AvroOptions = {},
): Serde<T> {
  checkSerdeOptions(options, "avro", ["references", "longs", "logicalTypes", "unknownProperties"]);
  const form = {
    isLongBigint: options.longs === "bigint",
    hasLogicalTypes: options.logicalTypes === true,
    losses: new Losses(options),
  };
  const setup = { registry, schemaType: "AVRO", options } as const;
  const isTypeName = typeof schema === "string" && /^[\w.]+$/.test(schema);
  const own =
    schema === undefined ? undefined : new OwnSchema(setup, isTypeName ? `"${schema}"` : schema);
  const compile = (loaded: LoadedSchema) => avroPayloadEncoder(rootOf(loaded), form);
  const decoderOf = (reader: LoadedSchema, writer = reader) =>
    avroPayloadDecoder(rootOf(reader), rootOf(writer), form);
  const asWritten = perSchema(decoderOf);
  const decoders =
    own?.reader((reader) => {
      checkDefaults(rootOf(reader));
      return perSchema((writer) => decoderOf(reader, writer));
    }) ?? (() => asWritten);
  return {
    encode: own?.encoder(compile) ?? latestVersionEncoder(setup, compile),
    async ready() {
      await registry.ready();
      await decoders();
    },
    decode(bytes, about) {
      const found = schemaIdOf(bytes, about);
      return andThen(writerSchema(registry, found.schemaId), (writer) =>
        andThen(decoders(), (decoderFor) => decoderFor(writer)(payloadOf(found, bytes)) as T),
      );
    },
  };
}

function rootOf({ parsed }: LoadedSchema): AvroType {
  return ofType("AVRO", parsed).root;
}
