// The Node.js that the archives and Debian packages contain. Only the release build fetches it.

import pins from "./node_pins.json" with { type: "json" };

/** An npm package that contains a Node.js executable. */
export interface NodePin {
  readonly name: string;
  readonly version: string;
  /** `sha512-BASE64` of the tarball. */
  readonly integrity: string;
}

/** By platform, such as `linux-x64`. */
export const NODE_PINS: Readonly<Record<string, NodePin>> = pins;

export function nodePin(platform: string): NodePin {
  const pin = NODE_PINS[platform];
  if (pin === undefined) throw new Error(`node_pins.json has no Node.js for ${platform}`);
  return pin;
}
