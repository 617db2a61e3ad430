// Reads DER, the encoding of certificates, keys and key stores (X.690). Only what these need: tags
// of one byte and definite lengths.

/** An element: its tag, what is in it, and its whole encoding. */
export interface DerElement {
  readonly tag: number;
  readonly content: Uint8Array;
  readonly whole: Uint8Array;
}

/** Thrown for bytes that are not DER, or not what was expected there. */
export class NotDer extends Error {}

export const DER = {
  integer: 0x02,
  bitString: 0x03,
  octetString: 0x04,
  null: 0x05,
  objectId: 0x06,
  sequence: 0x30,
  set: 0x31,
  /** The tag `[0]` around another element. */
  explicit0: 0xa0,
  /** The tag `[0]` in place of an octet string's. */
  implicit0: 0x80,
} as const;

/** The elements that follow each other in `bytes`. */
export function derElements(bytes: Uint8Array): DerElement[] {
  const elements: DerElement[] = [];
  for (let at = 0; at < bytes.length;) {
    const element = elementAt(bytes, at);
    elements.push(element);
    at += element.whole.length;
  }
  return elements;
}

/** The first element of `bytes`, whatever follows it. */
export function firstDer(bytes: Uint8Array, tag: number): DerElement {
  return expected(elementAt(bytes, 0), tag);
}

/** What is in a constructed element, such as a sequence. */
export function derChildren(element: DerElement | undefined, tag: number): DerElement[] {
  return derElements(expected(element, tag).content);
}

export function expected(element: DerElement | undefined, tag: number): DerElement {
  if (element?.tag === tag) return element;
  throw new NotDer(`expected tag ${tag}, found ${element?.tag ?? "the end"}`);
}

/** A small number, such as a count of iterations. */
export function derNumber(element: DerElement | undefined): number {
  const { content } = expected(element, DER.integer);
  if (content.length > 6) throw new NotDer("expected a small integer");
  return content.reduce((value, byte) => value * 256 + byte, 0);
}

/** An object identifier as text: `2.5.4.3`. */
export function derObjectId(element: DerElement | undefined): string {
  const { content } = expected(element, DER.objectId);
  const parts: number[] = [];
  let part = 0;
  for (const byte of content) {
    part = part * 128 + (byte & 0x7f);
    if (byte < 0x80) {
      parts.push(part);
      part = 0;
    }
  }
  const [first = 0, ...rest] = parts;
  const root = Math.min(2, Math.floor(first / 40));
  return [root, first - root * 40, ...rest].join(".");
}

export function elementAt(bytes: Uint8Array, at: number): DerElement {
  const tag = bytes[at] ?? 0;
  if ((tag & 0x1f) === 0x1f) throw new NotDer("unsupported multi-byte tag");
  const first = bytes[at + 1] ?? 0x80;
  const lengthBytes = first < 0x80 ? 0 : first & 0x7f;
  // 0x80 alone: the length is not told, as in BER.
  if (first === 0x80 || lengthBytes > 4) throw new NotDer("invalid DER length");
  const start = at + 2 + lengthBytes;
  const length =
    first < 0x80
      ? first
      : bytes.subarray(at + 2, start).reduce((value, byte) => value * 256 + byte, 0);
  const end = start + length;
  if (end > bytes.length) throw new NotDer("it is truncated");
  return { tag, content: bytes.subarray(start, end), whole: bytes.subarray(at, end) };
}
