// Record values: the scheduled send time, then JSON-like text that compresses to about a third.

const WORDS = "order customer status created amount currency region device session product".split(
  " ",
);
/** Larger than a batch, so that a codec finds no repeated values. */
const TEXT_BYTES = 4 * 1024 * 1024;

export class RecordValues {
  readonly #text = Buffer.alloc(TEXT_BYTES);
  #position = 0;

  constructor() {
    // A fixed Lehmer sequence gives every run the same text.
    let state = 1;
    const random = (limit: number): number => {
      state = (state * 48_271) % 2_147_483_647;
      return state % limit;
    };
    const word = (): string | undefined => WORDS[random(WORDS.length)];
    for (let at = 0; at < TEXT_BYTES;) {
      at += this.#text.write(`"${word()}_${word()}":${random(100_000)},`, at, "latin1");
    }
  }

  next(bytes: number, scheduledMs: number): Uint8Array {
    if (this.#position + bytes > TEXT_BYTES) this.#position = 0;
    const value = Buffer.allocUnsafe(bytes);
    this.#position += this.#text.copy(value, 0, this.#position, this.#position + bytes);
    value.writeDoubleBE(scheduledMs);
    return value;
  }
}

export function scheduledMsOf(value: Uint8Array): number {
  return new DataView(value.buffer, value.byteOffset, value.length).getFloat64(0);
}
