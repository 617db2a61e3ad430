// Binds the OpenSSL that Node.js exports for addons. All its types are opaque, so nothing here
// depends on the layout of a structure.

import type { TlsError } from "@odradek/base/tls_engine";
import { koffi } from "../ffi.ts";

const PROTOTYPES = {
  BIO_ctrl: "long (void *, int, long, void *)",
  BIO_free: "int (void *)",
  BIO_new: "void *(void *)",
  BIO_new_bio_pair: "int (void *, size_t, void *, size_t)",
  BIO_nread: "int (void *, void *, int)",
  BIO_nwrite0: "int (void *, void *)",
  BIO_read: "int (void *, void *, int)",
  BIO_s_mem: "void *()",
  BIO_up_ref: "int (void *)",
  BIO_write: "int (void *, const void *, int)",
  ERR_clear_error: "void ()",
  ERR_get_error: "unsigned long ()",
  ERR_reason_error_string: "const char *(unsigned long)",
  EVP_PKEY_free: "void (void *)",
  i2d_X509_bio: "int (void *, void *)",
  OPENSSL_sk_num: "int (void *)",
  OPENSSL_sk_value: "void *(void *, int)",
  OpenSSL_version: "const char *(int)",
  PEM_read_bio_PrivateKey: "void *(void *, void *, void *, const char *)",
  PEM_read_bio_X509_AUX: "void *(void *, void *, void *, const char *)",
  SSL_ctrl: "long (void *, int, long, const char *)",
  SSL_CTX_add_client_CA: "int (void *, void *)",
  SSL_CTX_ctrl: "long (void *, int, long, void *)",
  SSL_CTX_free: "void (void *)",
  SSL_CTX_get_cert_store: "void *(void *)",
  SSL_CTX_new: "void *(void *)",
  SSL_CTX_set_cert_verify_callback: "void (void *, void *, void *)",
  SSL_CTX_set_cipher_list: "int (void *, const char *)",
  SSL_CTX_set_ciphersuites: "int (void *, const char *)",
  SSL_CTX_set_options: "uint64_t (void *, uint64_t)",
  SSL_CTX_set_session_id_context: "int (void *, const char *, unsigned int)",
  SSL_CTX_use_certificate: "int (void *, void *)",
  SSL_CTX_use_PrivateKey: "int (void *, void *)",
  SSL_do_handshake: "int (void *)",
  SSL_free: "void (void *)",
  SSL_get0_peer_certificate: "void *(void *)",
  SSL_get_error: "int (void *, int)",
  SSL_get_verify_result: "long (void *)",
  SSL_new: "void *(void *)",
  SSL_read: "int (void *, void *, int)",
  SSL_set0_rbio: "void (void *, void *)",
  SSL_set0_wbio: "void (void *, void *)",
  SSL_set_accept_state: "void (void *)",
  SSL_set_connect_state: "void (void *)",
  SSL_set_verify: "void (void *, int, void *)",
  SSL_shutdown: "int (void *)",
  SSL_write: "int (void *, const void *, int)",
  TLS_method: "void *()",
  X509_free: "void (void *)",
  X509_STORE_add_cert: "int (void *, void *)",
  X509_STORE_CTX_get0_untrusted: "void *(void *)",
  X509_STORE_CTX_get_error: "int (void *)",
  X509_STORE_CTX_set_error: "void (void *, int)",
  X509_STORE_set_flags: "int (void *, unsigned long)",
  X509_verify_cert: "int (void *)",
  X509_verify_cert_error_string: "const char *(long)",
} as const;

type Result<Prototype> = Prototype extends `void *(${string}`
  ? bigint | null
  : Prototype extends `const char *(${string}`
    ? string | null
    : number;

export type OpenSsl = {
  readonly [Name in keyof typeof PROTOTYPES]: (
    ...args: (bigint | number | string | Uint8Array | BigUint64Array | null)[]
  ) => Result<(typeof PROTOTYPES)[Name]>;
};

const OPENSSL_VERSION_STRING = 6;

/** Throws unless the process exports the OpenSSL 3 that Node.js itself uses. */
export function bindOpenSsl(): OpenSsl {
  const self = koffi.load(null);
  const functions = Object.entries(PROTOTYPES).map(([name, prototype]) => [
    name,
    self.func(prototype.replace("(", `${name}(`)),
  ]);
  const openSsl = Object.fromEntries(functions) as OpenSsl;
  const version = `${openSsl.OpenSSL_version(OPENSSL_VERSION_STRING)}`;
  if (version.startsWith("3.") && process.versions.openssl.startsWith(version)) return openSsl;
  throw new Error(`version ${version} is not supported`);
}

/** Empties the thread's error queue, which Node.js shares, and returns its first error. */
export function takeError(openSsl: OpenSsl): TlsError {
  const reason = openSsl.ERR_reason_error_string(openSsl.ERR_get_error()) ?? "unknown error";
  openSsl.ERR_clear_error();
  return tlsError(reason);
}

export function tlsError(reason: string): TlsError {
  const code = `ERR_SSL_${reason.toUpperCase().replaceAll(" ", "_")}`;
  return Object.assign(new Error(reason), { code, reason });
}

/** Throws if a function has returned null or a status that is not positive. */
export function checked<Value extends bigint | number>(
  openSsl: OpenSsl,
  result: Value | null,
): Value {
  if (result === null || result <= 0) throw takeError(openSsl);
  return result;
}
