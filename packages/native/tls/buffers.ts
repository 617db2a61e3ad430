// The memory through which all TLS engines of a thread read and write. Each operation of an engine
// leaves both BIOs empty, so a connection needs no buffers of its own.
//
// They are BIO pairs. A memory BIO would zero its space before each write, and its buffer can move,
// so records could not be sent from it.

import { assert } from "@odradek/base";
import { koffi } from "../ffi.ts";
import { checked, type OpenSsl } from "./openssl.ts";

const BIO_CTRL_RESET = 1;
export const BIO_CTRL_PENDING = 10;
/** The largest plaintext of one record. */
const RECORD_BYTES = 16 * 1024;
/** For each direction. Only the pages that have been used are resident. */
const CAPACITY_BYTES = 1024 * 1024;

export const NOTHING: Uint8Array = new Uint8Array(0);

export class TlsBuffers {
  /** The BIOs from which engines read records, and to which they write them. */
  readonly input: bigint;
  readonly output: bigint;
  readonly #inputWriter: bigint;
  readonly #outputReader: bigint;
  readonly #openSsl: OpenSsl;
  /** The buffer of `output`, which is never freed. */
  readonly #records: ArrayBuffer;
  readonly #recordsAddress: bigint;
  readonly #pointer = newPointer();
  #plaintext = NOTHING;

  constructor(openSsl: OpenSsl) {
    this.#openSsl = openSsl;
    [this.#inputWriter, this.input] = createPair(openSsl);
    [this.output, this.#outputReader] = createPair(openSsl);
    const capacity = checked(openSsl, openSsl.BIO_nwrite0(this.output, this.#pointer));
    this.#recordsAddress = this.#pointer[0] as bigint;
    this.#records = koffi.view(this.#recordsAddress, capacity);
  }

  setInput(bytes: Uint8Array): void {
    assert(bytes.length <= CAPACITY_BYTES, "The input fits into the TLS buffer");
    const written = this.#openSsl.BIO_write(this.#inputWriter, bytes, bytes.length);
    assert(written === bytes.length, "An empty BIO pair accepts its capacity");
  }

  get hasInput(): boolean {
    return this.#openSsl.BIO_ctrl(this.input, BIO_CTRL_PENDING, 0, null) > 0;
  }

  discardInput(): void {
    this.#openSsl.BIO_ctrl(this.#inputWriter, BIO_CTRL_RESET, 0, null);
  }

  /** Space for the plaintext of new input, and of a record that began before it. */
  plaintextFor(inputBytes: number): Uint8Array {
    const bytes = inputBytes + RECORD_BYTES;
    if (this.#plaintext.length < bytes) this.#plaintext = new Uint8Array(2 * bytes);
    return this.#plaintext;
  }

  /** The result is valid until the next write to `output`. */
  takeOutput(): Uint8Array {
    const length = this.#openSsl.BIO_nread(this.#outputReader, this.#pointer, CAPACITY_BYTES);
    if (length <= 0) return NOTHING;
    // Otherwise the output could wrap around, and its end would go to another connection.
    assert(this.#pointer[0] === this.#recordsAddress, "An emptied BIO pair restarts at offset 0");
    return new Uint8Array(this.#records, 0, length);
  }
}

/** Memory for a pointer that OpenSSL returns through an argument. */
function newPointer(): BigUint64Array {
  return new BigUint64Array(new ArrayBuffer(8));
}

function createPair(openSsl: OpenSsl): [writer: bigint, reader: bigint] {
  const [writer, reader] = [newPointer(), newPointer()];
  checked(openSsl, openSsl.BIO_new_bio_pair(writer, CAPACITY_BYTES, reader, 1));
  return [writer[0] as bigint, reader[0] as bigint];
}
