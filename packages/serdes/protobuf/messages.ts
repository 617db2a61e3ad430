// Decodes Protobuf messages, and converts them from and to JSON.

import {
  type DescMessage,
  fromBinary,
  fromJson,
  type JsonValue,
  type Message,
  toBinary,
  toJson,
} from "@bufbuild/protobuf";
import { Fault, reason } from "@odradek/base";
import { SchemaMismatch } from "@odradek/client";
import type { ProtobufSchema } from "@odradek/schemas/protobuf/protobuf_schema";
import { InvalidRecord } from "../errors.ts";
import { parseExactly, stringifyExactly } from "../exact_json.ts";
import type { LocatedMessage } from "./locator.ts";
import { unwrapUnknownAny, withUnknownTypes, wrapUnknownAny } from "./unknown_any.ts";

/** Throws InvalidRecord. */
export function decodeMessage(type: DescMessage, payload: Uint8Array): Message {
  return asInvalidRecord(type, () => fromBinary(type, payload));
}

/** Protobuf's standard JSON mapping, including fields that have their zero value. */
export function messageAsJson(
  { registry }: ProtobufSchema,
  { type, payload }: LocatedMessage,
): { readonly recordName: string; readonly json: string } {
  const options = { registry: withUnknownTypes(registry), alwaysEmitImplicit: true };
  const json = asInvalidRecord(type, () => {
    const message = fromBinary(type, payload);
    wrapUnknownAny(message, registry);
    return stringifyExactly(toJson(type, message, options));
  });
  return { recordName: type.typeName, json };
}

function asInvalidRecord<T>(type: DescMessage, decode: () => T): T {
  try {
    return decode();
  } catch (cause) {
    throw new InvalidRecord(`Invalid ${type.typeName}: ${reason(cause)}`, { cause });
  }
}

/** `name` is a full or a simple name; the default is the first message. */
export function jsonMessageEncoder(
  { file, registry, recordNames }: ProtobufSchema,
  name: string | undefined,
): { readonly type: DescMessage; encode(json: string): Uint8Array } {
  const matches = (full: string): boolean => name === undefined || `.${full}`.endsWith(`.${name}`);
  const type = registry.getMessage(
    recordNames.find((full) => full === name) ?? recordNames.find(matches) ?? "",
  );
  if (type?.file !== file) {
    const known = recordNames.length === 0 ? "none" : recordNames.join(", ");
    throw new Fault("configuration", `The schema has no message ${name ?? ""}: it has ${known}`);
  }
  const encode = (text: string): Uint8Array => {
    // The library reads a 64-bit integer exactly only from a string.
    const json = parseExactly(text, String) as JsonValue;
    const message = fromJson(type, json, { registry: withUnknownTypes(registry) });
    unwrapUnknownAny(message, registry);
    return toBinary(type, message);
  };
  return { type, encode: (text) => asMismatch(() => encode(text)) };
}

/** The library's errors name the offending field. */
export function asMismatch(encode: () => Uint8Array): Uint8Array {
  try {
    return encode();
  } catch (error) {
    throw new SchemaMismatch([{ message: reason(error) }]);
  }
}
