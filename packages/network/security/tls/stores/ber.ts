// Converts BER to DER as far as PKCS12 needs it. Bouncy Castle, NSS and macOS write indefinite
// lengths and split octet strings into chunks.

import { DER, type DerElement, firstDer, NotDer } from "../der.ts";

const CONSTRUCTED = 0x20;
const INDEFINITE = 0x80;
/** PKCS12 nests about 10 deep. */
const DEPTH_MAX = 32;
/** A certificate in a truststore takes about 15 elements. */
const ELEMENTS_MAX = 200_000;

/** The sequence at the start of `bytes`, with definite lengths. Throws NotDer. */
export function readBerSequence(bytes: Uint8Array): DerElement {
  const { tag, content } = new BerReader(bytes).element(0);
  return firstDer(encodeDer(tag, content), DER.sequence);
}

export function encodeDer(tag: number, content: Uint8Array): Uint8Array {
  const digits: number[] = [];
  for (let rest = content.length; rest > 0; rest >>>= 8) digits.unshift(rest & 0xff);
  const length = content.length < 0x80 ? [content.length] : [0x80 | digits.length, ...digits];
  return Buffer.concat([Uint8Array.of(tag, ...length), content]);
}

type Element = Pick<DerElement, "tag" | "content">;

class BerReader {
  readonly #bytes: Uint8Array;
  #at = 0;
  #elements = 0;

  constructor(bytes: Uint8Array) {
    this.#bytes = bytes;
  }

  element(depth: number): Element {
    if (depth > DEPTH_MAX) throw new NotDer(`more than ${DEPTH_MAX} levels of nesting`);
    if (++this.#elements > ELEMENTS_MAX) throw new NotDer(`more than ${ELEMENTS_MAX} elements`);
    const [tag = 0, first = 0] = this.#take(2);
    const length = first === INDEFINITE ? undefined : this.#length(first);
    if ((tag & CONSTRUCTED) === 0) {
      if (length === undefined) throw new NotDer("a primitive element without a length");
      return { tag, content: this.#take(length) };
    }
    const children = this.#children(length, depth + 1);
    if (tag === (DER.octetString | CONSTRUCTED)) {
      return { tag: DER.octetString, content: Buffer.concat(children.map((one) => one.content)) };
    }
    return { tag, content: Buffer.concat(children.map((one) => encodeDer(one.tag, one.content))) };
  }

  #children(length: number | undefined, depth: number): Element[] {
    const children: Element[] = [];
    if (length === undefined) {
      while (this.#bytes[this.#at] !== 0) children.push(this.element(depth));
      this.#take(2);
      return children;
    }
    const end = this.#at + length;
    while (this.#at < end) children.push(this.element(depth));
    if (this.#at > end) throw new NotDer("an element is longer than its parent");
    return children;
  }

  #length(first: number): number {
    if (first < 0x80) return first;
    return this.#take(first & 0x7f).reduce((value, byte) => value * 256 + byte, 0);
  }

  #take(length: number): Uint8Array {
    const start = this.#at;
    this.#at += length;
    if (this.#at > this.#bytes.length) throw new NotDer("unexpected end");
    return this.#bytes.subarray(start, this.#at);
  }
}
