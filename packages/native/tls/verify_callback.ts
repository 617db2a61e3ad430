// The only callback from OpenSSL. It lets the owner of an engine review OpenSSL's verdict on the
// peer's chain. A check after the handshake could not send the alert that stops a client's retries.
// OpenSSL verifies only in the first handshake, so it never calls back after an engine has moved.

import type { ReviewChain } from "@odradek/base/tls_engine";
import { koffi } from "../ffi.ts";
import { BIO_CTRL_PENDING } from "./buffers.ts";
import { checked, type OpenSsl } from "./openssl.ts";

const X509_V_OK = 0;
const X509_V_ERR_APPLICATION_VERIFICATION = 50;

/** The names that Node.js has for the usual verification results. */
const PROBLEMS: ReadonlyMap<number, string> = new Map([
  [2, "UNABLE_TO_GET_ISSUER_CERT"],
  [7, "CERT_SIGNATURE_FAILURE"],
  [9, "CERT_NOT_YET_VALID"],
  [10, "CERT_HAS_EXPIRED"],
  [18, "DEPTH_ZERO_SELF_SIGNED_CERT"],
  [19, "SELF_SIGNED_CERT_IN_CHAIN"],
  [20, "UNABLE_TO_GET_ISSUER_CERT_LOCALLY"],
  [21, "UNABLE_TO_VERIFY_LEAF_SIGNATURE"],
  [23, "CERT_REVOKED"],
  [26, "INVALID_PURPOSE"],
]);

export function problemName(openSsl: OpenSsl, result: number): string {
  return PROBLEMS.get(result) ?? `${openSsl.X509_verify_cert_error_string(result)}`;
}

/** Shared by the engines of a thread, and never freed. */
export class VerifyCallback {
  /** For SSL_CTX_set_cert_verify_callback. */
  readonly pointer: bigint;
  readonly #openSsl: OpenSsl;
  #review: ReviewChain | undefined;

  constructor(openSsl: OpenSsl) {
    this.#openSsl = openSsl;
    const type = koffi.pointer(koffi.proto("int", ["void *", "void *"]));
    this.pointer = koffi.register((store: bigint): number => this.#verify(store), type);
  }

  /** SSL_do_handshake, with the review of this connection. */
  handshake(ssl: bigint, review: ReviewChain): number {
    this.#review = review;
    try {
      return this.#openSsl.SSL_do_handshake(ssl);
    } finally {
      this.#review = undefined;
    }
  }

  #verify(store: bigint): number {
    let result = X509_V_ERR_APPLICATION_VERIFICATION;
    try {
      result = this.#resultOf(store);
    } catch {
      // The handshake fails, and its owner logs this code.
    }
    // The error of a failed signature check would fail the next read.
    this.#openSsl.ERR_clear_error();
    this.#openSsl.X509_STORE_CTX_set_error(store, result);
    return Number(result === X509_V_OK);
  }

  #resultOf(store: bigint): number {
    const openSsl = this.#openSsl;
    const result =
      openSsl.X509_verify_cert(store) === 1
        ? X509_V_OK
        : openSsl.X509_STORE_CTX_get_error(store) || X509_V_ERR_APPLICATION_VERIFICATION;
    if (this.#review === undefined) return result;
    const problem = result === X509_V_OK ? undefined : problemName(openSsl, result);
    const reviewed = this.#review(problem, () => this.#sentCertificates(store));
    if (reviewed === problem) return result;
    if (reviewed === undefined) return X509_V_OK;
    const [known] = PROBLEMS.entries().find(([, name]) => name === reviewed) ?? [];
    return known ?? X509_V_ERR_APPLICATION_VERIFICATION;
  }

  #sentCertificates(store: bigint): Uint8Array[] {
    const openSsl = this.#openSsl;
    const stack = checked(openSsl, openSsl.X509_STORE_CTX_get0_untrusted(store));
    const bio = checked(openSsl, openSsl.BIO_new(openSsl.BIO_s_mem()));
    try {
      return Array.from({ length: openSsl.OPENSSL_sk_num(stack) }, (_, index) => {
        checked(openSsl, openSsl.i2d_X509_bio(bio, openSsl.OPENSSL_sk_value(stack, index)));
        const der = new Uint8Array(openSsl.BIO_ctrl(bio, BIO_CTRL_PENDING, 0, null));
        checked(openSsl, openSsl.BIO_read(bio, der, der.length));
        return der;
      });
    } finally {
      openSsl.BIO_free(bio);
    }
  }
}
