// The JSON of an `Any` whose type the schema does not import: `{ "@type": URL, "value": BASE64 }`.
// The library converts only known types, so the bytes pass through it as a BytesValue.

import {
  create,
  fromBinary,
  getExtension,
  isMessage,
  type Message,
  type Registry,
  setExtension,
  toBinary,
} from "@bufbuild/protobuf";
import { type Any, AnySchema, BytesValueSchema } from "@bufbuild/protobuf/wkt";

/** Each level copies the bytes within it. */
const ANY_DEPTH_MAX = 100;

interface Rewrite {
  readonly registry: Registry;
  readonly convert: (bytes: Uint8Array) => Uint8Array;
  readonly depth: number;
}

/** Resolves every unknown type to a message of that name with the one field of BytesValue. */
export function withUnknownTypes(registry: Registry): Registry {
  return {
    ...registry,
    getMessage: (typeName) => registry.getMessage(typeName) ?? { ...BytesValueSchema, typeName },
  };
}

/** Changes the message in place, before it is converted to JSON. */
export function wrapUnknownAny(message: Message, registry: Registry): void {
  const convert = (value: Uint8Array): Uint8Array =>
    toBinary(BytesValueSchema, create(BytesValueSchema, { value }));
  visit(message, { registry, convert, depth: 0 });
}

/** Changes the message in place, after it was converted from JSON. */
export function unwrapUnknownAny(message: Message, registry: Registry): void {
  const convert = (bytes: Uint8Array): Uint8Array => fromBinary(BytesValueSchema, bytes).value;
  visit(message, { registry, convert, depth: 0 });
}

function visit(value: unknown, rewrite: Rewrite): void {
  if (typeof value !== "object" || value === null || ArrayBuffer.isView(value)) return;
  if (isMessage(value, AnySchema) && ArrayBuffer.isView(value.value)) {
    rewriteAny(value, rewrite);
    return;
  }
  for (const member of Object.values(value)) visit(member, rewrite);
  if (isMessage(value) && Array.isArray(value.$unknown)) visitExtensions(value, rewrite);
}

function visitExtensions(message: Message, rewrite: Rewrite): void {
  const type = rewrite.registry.getMessage(message.$typeName);
  for (const number of new Set(message.$unknown?.map(({ no }) => no))) {
    const extension = type && rewrite.registry.getExtensionFor(type, number);
    if (extension?.message === undefined) continue;
    const value = getExtension(message, extension);
    visit(value, deeper(rewrite));
    setExtension(message, extension, value);
  }
}

function rewriteAny(any: Any, rewrite: Rewrite): void {
  if (any.typeUrl === "") return;
  const type = rewrite.registry.getMessage(any.typeUrl.slice(any.typeUrl.lastIndexOf("/") + 1));
  if (type === undefined) {
    any.value = rewrite.convert(any.value);
    return;
  }
  const message = fromBinary(type, any.value);
  visit(message, deeper(rewrite));
  any.value = toBinary(type, message);
}

function deeper(rewrite: Rewrite): Rewrite {
  if (rewrite.depth < ANY_DEPTH_MAX) return { ...rewrite, depth: rewrite.depth + 1 };
  throw new Error(`it is nested more than ${ANY_DEPTH_MAX} levels deep`);
}
