// Marks the decoders of the built-in serdes, which accept any Uint8Array. Other decoders get a
// Buffer. The mark is on the function, so a serde that overrides `decode` does not inherit it.

import { utf8Text } from "./utf8.ts";

const BUILT_IN = Symbol("built-in decoder");

export function builtInDecoder<T>(decode: (bytes: Uint8Array) => T): (bytes: Uint8Array) => T {
  return Object.assign(decode, { [BUILT_IN]: true });
}

export function isBuiltInDecoder(decode: object): boolean {
  return (decode as { [BUILT_IN]?: true })[BUILT_IN] === true;
}

const FROM_TEXT = Symbol("decoder of a string");

/** A built-in decoder of UTF-8 text. It throws TypeError for other bytes. */
export function textualDecoder<T>(parse: (text: string) => T): (bytes: Uint8Array) => T {
  const decode = builtInDecoder((bytes) => parse(utf8Text(bytes) ?? notText()));
  return Object.assign(decode, { [FROM_TEXT]: parse });
}

function notText(): never {
  const remedy =
    "Declare a serde for binary data, such as topic(name, { key: bytes, value: bytes })";
  throw new TypeError(`It is not valid UTF-8. ${remedy}`);
}

/** Lets a caller that has a string skip its conversion to bytes and back. */
export function textParserOf<T>(
  decode: (...args: never[]) => T,
): ((text: string) => T) | undefined {
  return (decode as { [FROM_TEXT]?: (text: string) => T })[FROM_TEXT];
}
