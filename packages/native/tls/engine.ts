// One SSL object of OpenSSL. After its handshake, any one thread at a time may use it.

import { assert } from "@odradek/base";
import type { Decrypted, TlsEngine, TlsError } from "@odradek/base/tls_engine";
import { NOTHING, type TlsBuffers } from "./buffers.ts";
import { type OpenSsl, takeError, tlsError } from "./openssl.ts";
import { problemName } from "./verify_callback.ts";

const SSL_ERROR_WANT_READ = 2;
const SSL_ERROR_ZERO_RETURN = 6;
/** The content type of an alert in TLS 1.2. */
const ALERT_RECORD = 21;
/** Key updates and session tickets in one input. Each takes 40 µs, which no request is charged. */
const EMPTY_READS_MAX = 32;
/** SSL_read returns once for a key update, and once for the reply. */
const READS_PER_UPDATE = 2;
/**
 * Java repeats its key update for each record that it reads until the reply arrives, so each sent
 * record allows one more. This many cover 16 MB in flight.
 */
const UPDATE_CREDIT_MAX = 1024 * READS_PER_UPDATE;
const RECORD_BYTES_LOG2 = 14;

export class OpenSslEngine implements TlsEngine {
  isHandshakeComplete = false;
  /** Replaces SSL_do_handshake. */
  handshakeStep: ((ssl: bigint) => number) | undefined;
  readonly #openSsl: OpenSsl;
  readonly #buffers: TlsBuffers;
  #pointer: bigint | undefined;
  #updateCredit = 0;

  /** Takes ownership of `ssl`. */
  constructor(openSsl: OpenSsl, buffers: TlsBuffers, ssl: bigint) {
    this.#openSsl = openSsl;
    this.#buffers = buffers;
    this.#pointer = ssl;
    openSsl.BIO_up_ref(buffers.input);
    openSsl.SSL_set0_rbio(ssl, buffers.input);
    openSsl.BIO_up_ref(buffers.output);
    openSsl.SSL_set0_wbio(ssl, buffers.output);
  }

  get #ssl(): bigint {
    assert(this.#pointer !== undefined, "The TLS engine is neither freed nor detached");
    return this.#pointer;
  }

  /** Continues a connection of another thread, whose records may still be in flight. */
  resumeEstablished(): void {
    this.isHandshakeComplete = true;
    this.#updateCredit = UPDATE_CREDIT_MAX;
  }

  get peerCertificate(): Uint8Array | undefined {
    const certificate = this.#openSsl.SSL_get0_peer_certificate(this.#ssl);
    if (certificate === null) return undefined;
    this.#openSsl.i2d_X509_bio(this.#buffers.output, certificate);
    return this.#buffers.takeOutput().slice();
  }

  decrypt(bytes: Uint8Array): Decrypted {
    const openSsl = this.#openSsl;
    const buffers = this.#buffers;
    const ssl = this.#ssl;
    const wasEstablished = this.isHandshakeComplete;
    const target = buffers.plaintextFor(bytes.length);
    openSsl.ERR_clear_error();
    buffers.setInput(bytes);
    let end = wasEstablished ? undefined : this.#continueHandshake();
    let length = 0;
    let emptyReads = 0;
    let hasInput = wasEstablished ? bytes.length > 0 : buffers.hasInput;
    // OpenSSL does not read ahead, and `target` holds any record: no plaintext stays behind.
    while (end === undefined && hasInput) {
      const rest = length === 0 ? target : target.subarray(length);
      const result = openSsl.SSL_read(ssl, rest, rest.length);
      if (result > 0) length += result;
      else end = this.#endOf(result);
      if (result <= 0 && ++emptyReads > EMPTY_READS_MAX && --this.#updateCredit < 0) {
        end ??= tlsError("too many key updates");
      }
      hasInput = buffers.hasInput;
    }
    if (end !== undefined) buffers.discardInput();
    const output = buffers.takeOutput();
    const reply = output.length === 0 ? NOTHING : output.slice();
    // OpenSSL only declines with a warning.
    if (wasEstablished && reply[0] === ALERT_RECORD) end ??= tlsError("no renegotiation");
    return { plaintext: target.subarray(0, length), reply, end };
  }

  #continueHandshake(): Decrypted["end"] {
    const result = (this.handshakeStep ?? this.#openSsl.SSL_do_handshake)(this.#ssl);
    this.isHandshakeComplete = result === 1;
    if (this.isHandshakeComplete) {
      // The closure would keep replaced CRLs in memory.
      this.handshakeStep = undefined;
      return undefined;
    }
    const end = this.#endOf(result);
    return end ?? (this.#buffers.hasInput ? tlsError("unexpected message") : undefined);
  }

  /** Undefined if the connection continues. */
  #endOf(result: number): Decrypted["end"] {
    const kind = this.#openSsl.SSL_get_error(this.#ssl, result);
    if (kind === SSL_ERROR_WANT_READ) return undefined;
    return kind === SSL_ERROR_ZERO_RETURN ? "close_notify" : this.#error();
  }

  #error(): TlsError {
    const error = takeError(this.#openSsl);
    const result = this.#openSsl.SSL_get_verify_result(this.#ssl);
    if (result === 0) return error;
    return Object.assign(error, { certificateProblem: problemName(this.#openSsl, result) });
  }

  encrypt(bytes: Uint8Array): Uint8Array {
    const written = this.#openSsl.SSL_write(this.#ssl, bytes, bytes.length);
    const records = this.#buffers.takeOutput();
    if (written !== bytes.length) throw takeError(this.#openSsl);
    const credit = this.#updateCredit + READS_PER_UPDATE * (1 + (written >> RECORD_BYTES_LOG2));
    this.#updateCredit = Math.min(credit, UPDATE_CREDIT_MAX);
    return records;
  }

  shutdown(): Uint8Array {
    this.#openSsl.SSL_shutdown(this.#ssl);
    this.#openSsl.ERR_clear_error();
    return this.#buffers.takeOutput();
  }

  detach(): bigint {
    const ssl = this.#ssl;
    this.#pointer = undefined;
    // The next thread must not touch the BIOs of this one.
    this.#openSsl.SSL_set0_rbio(ssl, null);
    this.#openSsl.SSL_set0_wbio(ssl, null);
    return ssl;
  }

  free(): void {
    this.#openSsl.SSL_free(this.#ssl);
    this.#pointer = undefined;
  }
}
