// The Protobuf serde, for types that protoc-gen-es has generated.

import {
  create,
  type DescMessage,
  type MessageInitShape,
  type MessageShape,
  toBinary,
} from "@bufbuild/protobuf";
import { Fault } from "@odradek/base";
import { SchemaMismatch, type Serde } from "@odradek/client";
import { InvalidRecord } from "../errors.ts";
import {
  checkSerdeOptions,
  Framer,
  ofType,
  ownSchemaFramer,
  type SerdeOptions,
  schemaIdOf,
  writerSchema,
} from "../framing.ts";
import { andThen } from "../lookups.ts";
import { Losses, type UnknownPropertyOptions } from "../losses.ts";
import type { SchemaRegistryClient } from "../registry/schema_registry.ts";
import { type MapEntryOptions, MessageLocator } from "./locator.ts";
import { asMismatch, decodeMessage } from "./messages.ts";
import { Registrar } from "./registrar.ts";
import { ValueChecker } from "./value_checker.ts";

export interface ProtobufOptions extends SerdeOptions, UnknownPropertyOptions, MapEntryOptions {}

/**
 * A serde for one message type, such as `OrderSchema` of generated code. Each file that the type's
 * file imports is registered under its import path as subject.
 */
export function protobuf<Type extends DescMessage>(
  registry: SchemaRegistryClient,
  type: Type,
  options?: ProtobufOptions,
): Serde<MessageShape<Type>, MessageInitShape<Type>>;
/** A serde for several message types, which `$typeName` tells apart. */
export function protobuf<Type extends DescMessage>(
  registry: SchemaRegistryClient,
  types: readonly Type[],
  options?: ProtobufOptions,
): Serde<MessageShape<Type>>;
export function protobuf(
  registry: SchemaRegistryClient,
  types: DescMessage | readonly DescMessage[],
  options: ProtobufOptions = {},
): Serde<MessageShape<DescMessage>, MessageInitShape<DescMessage>> {
  checkSerdeOptions(options, "protobuf", ["unknownProperties", "mapEntries"]);
  const list = [types].flat();
  if (list.length === 0 || list.some((type) => type?.kind !== "message")) {
    const expected = "a message schema that protoc-gen-es has generated, such as OrderSchema";
    throw new Fault("configuration", `Invalid type of protobuf(): expected ${expected}`);
  }
  const byName = new Map(
    list.map((type) => {
      const frame = ownSchemaFramer(options, type.typeName, async (subject) => {
        const registrar = new Registrar(registry);
        const { version, indexes } = await registrar.register(subject, type, options.mapEntries);
        return new Framer(version, options, indexes);
      });
      return [type.typeName, { type, frame }];
    }),
  );
  const expected = list.length === 1 ? list[0]?.typeName : undefined;
  const names = [...byName.keys()].join(" or ");
  const checker = new ValueChecker(new Losses(options));
  const locator = new MessageLocator(options, registry.onWarning);
  return {
    encode(value, about) {
      const known = byName.get((value.$typeName as string | undefined) ?? expected ?? "");
      if (known === undefined || typeof value !== "object") {
        const found = value.$typeName ?? typeof value;
        throw new SchemaMismatch([
          { message: `expected a message of type ${names}, found ${found}` },
        ]);
      }
      const { type, frame } = known;
      const payload = asMismatch(() => {
        checker.check(type, value);
        return toBinary(type, create(type, value));
      });
      return frame(payload, about);
    },
    ready: () => registry.ready(),
    decode(bytes, about) {
      const found = schemaIdOf(bytes, about);
      return andThen(writerSchema(registry, found.schemaId), ({ parsed }) => {
        const { type, payload } = locator.locate(ofType("PROTOBUF", parsed).file, found, bytes);
        const known = byName.get(type.typeName);
        if (known !== undefined) return decodeMessage(known.type, payload);
        throw new InvalidRecord(`It is a ${type.typeName}, but the serde is for ${names}`);
      });
    },
  };
}
