// Marks the decoders of the built-in serdes, which accept any Uint8Array. Other decoders get a
// Buffer. The mark is on the function, so a serde that overrides `decode` does not inherit it.

const BUILT_IN = Symbol("built-in decoder");

export function builtInDecoder<T>(decode: (bytes: Uint8Array) => T): (bytes: Uint8Array) => T {
  return Object.assign(decode, { [BUILT_IN]: true });
}

export function isBuiltInDecoder(decode: object): boolean {
  return (decode as { [BUILT_IN]?: true })[BUILT_IN] === true;
}
