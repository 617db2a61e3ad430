// The output of a compressor, whose maximum length is known in advance.

export class Output {
  readonly #bytes: Uint8Array;
  #length = 0;

  constructor(bytesMax: number) {
    this.#bytes = new Uint8Array(bytesMax);
  }

  get bytes(): Uint8Array {
    return this.#bytes.subarray(0, this.#length);
  }

  byte(value: number): void {
    this.#bytes[this.#length++] = value;
  }

  put(from: Uint8Array, at: number, length: number): void {
    this.#bytes.set(from.subarray(at, at + length), this.#length);
    this.#length += length;
  }
}
