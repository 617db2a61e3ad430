// The memory through which all TLS engines of a thread read and write. Each operation of an engine
// leaves both BIOs empty, so a connection needs no buffers of its own.

import { checked, type OpenSsl } from "./openssl.ts";

const BIO_CTRL_RESET = 1;
const BIO_CTRL_PENDING = 10;
/** The largest plaintext of one record. */
const RECORD_BYTES = 16 * 1024;

export const NOTHING: Uint8Array = new Uint8Array(0);

export class TlsBuffers {
  /** Memory BIOs for the received and the outgoing records. */
  readonly input: bigint;
  readonly output: bigint;
  readonly #openSsl: OpenSsl;
  #plaintext = NOTHING;
  #records = NOTHING;

  constructor(openSsl: OpenSsl) {
    this.#openSsl = openSsl;
    this.input = checked(openSsl, openSsl.BIO_new(openSsl.BIO_s_mem()));
    this.output = checked(openSsl, openSsl.BIO_new(openSsl.BIO_s_mem()));
  }

  get hasInput(): boolean {
    return this.#openSsl.BIO_ctrl(this.input, BIO_CTRL_PENDING, 0, null) > 0;
  }

  discardInput(): void {
    this.#openSsl.BIO_ctrl(this.input, BIO_CTRL_RESET, 0, null);
  }

  /** Space for the plaintext of new input, and of a record that began before it. */
  plaintextFor(inputBytes: number): Uint8Array {
    this.#plaintext = withCapacity(this.#plaintext, inputBytes + RECORD_BYTES);
    return this.#plaintext;
  }

  /** The result is valid until the next call. */
  takeOutput(): Uint8Array {
    const length = this.#openSsl.BIO_ctrl(this.output, BIO_CTRL_PENDING, 0, null);
    if (length === 0) return NOTHING;
    this.#records = withCapacity(this.#records, length);
    this.#openSsl.BIO_read(this.output, this.#records, length);
    return this.#records.subarray(0, length);
  }
}

function withCapacity(buffer: Uint8Array, bytes: number): Uint8Array {
  return buffer.length >= bytes ? buffer : new Uint8Array(2 * bytes);
}
