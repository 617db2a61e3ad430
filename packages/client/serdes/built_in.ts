// Marks the decoders of the built-in serdes, which accept any Uint8Array. Other decoders get a
// Buffer. The mark is on the function, so a serde that overrides `decode` does not inherit it.

const BUILT_IN = Symbol("built-in decoder");

export function builtInDecoder<T>(decode: (bytes: Uint8Array) => T): (bytes: Uint8Array) => T {
  return Object.assign(decode, { [BUILT_IN]: true });
}

export function isBuiltInDecoder(decode: object): boolean {
  return (decode as { [BUILT_IN]?: true })[BUILT_IN] === true;
}

const FROM_TEXT = Symbol("decoder of a string");
const utf8 = new TextDecoder("utf-8", { ignoreBOM: true });

/** A built-in decoder of UTF-8 text. */
export function textualDecoder<T>(parse: (text: string) => T): (bytes: Uint8Array) => T {
  const decode = builtInDecoder((bytes) => parse(utf8.decode(bytes)));
  return Object.assign(decode, { [FROM_TEXT]: parse });
}

/** Lets a caller that has a string skip its conversion to bytes and back. */
export function textParserOf<T>(
  decode: (...args: never[]) => T,
): ((text: string) => T) | undefined {
  return (decode as { [FROM_TEXT]?: (text: string) => T })[FROM_TEXT];
}
