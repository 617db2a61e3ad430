// The only callback from OpenSSL, for listeners with CRLs. A check after the handshake could not
// send the alert that tells a client to stop retrying. OpenSSL verifies certificates only in the
// first handshake, so it never calls back after an engine has moved to another thread.

import { koffi } from "../ffi.ts";
import { BIO_CTRL_PENDING } from "./buffers.ts";
import { checked, type OpenSsl } from "./openssl.ts";

const X509_V_ERR_CERT_REVOKED = 23;
const X509_V_ERR_APPLICATION_VERIFICATION = 50;

type IsRevoked = (certificate: Uint8Array) => boolean;

/** Shared by the engines of a thread, and never freed. */
export class RevocationCallback {
  /** For SSL_set_verify. */
  readonly pointer: bigint;
  readonly #openSsl: OpenSsl;
  #isRevoked: IsRevoked | undefined;

  constructor(openSsl: OpenSsl) {
    this.#openSsl = openSsl;
    const type = koffi.pointer(koffi.proto("int", ["int", "void *"]));
    const verify = (isValid: number, store: bigint): number => isValid && this.#verify(store);
    this.pointer = koffi.register(verify, type);
  }

  /** SSL_do_handshake, with the check of this connection. */
  handshake(ssl: bigint, isRevoked: IsRevoked): number {
    this.#isRevoked = isRevoked;
    try {
      return this.#openSsl.SSL_do_handshake(ssl);
    } finally {
      this.#isRevoked = undefined;
    }
  }

  #verify(store: bigint): number {
    let error = X509_V_ERR_CERT_REVOKED;
    try {
      if (this.#isRevoked?.(this.#currentCertificate(store)) === false) return 1;
    } catch {
      // The handshake fails, and its owner logs this code.
      error = X509_V_ERR_APPLICATION_VERIFICATION;
    }
    this.#openSsl.X509_STORE_CTX_set_error(store, error);
    return 0;
  }

  #currentCertificate(store: bigint): Uint8Array {
    const openSsl = this.#openSsl;
    const bio = checked(openSsl, openSsl.BIO_new(openSsl.BIO_s_mem()));
    try {
      checked(openSsl, openSsl.i2d_X509_bio(bio, openSsl.X509_STORE_CTX_get_current_cert(store)));
      const der = new Uint8Array(openSsl.BIO_ctrl(bio, BIO_CTRL_PENDING, 0, null));
      checked(openSsl, openSsl.BIO_read(bio, der, der.length));
      return der;
    } finally {
      openSsl.BIO_free(bio);
    }
  }
}
