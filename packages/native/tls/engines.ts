// Creates the TLS engines of a thread.

import { reason } from "@odradek/base";
import type { TlsContextOptions, TlsEngineOptions, TlsEngines } from "@odradek/base/tls_engine";
import { TlsBuffers } from "./buffers.ts";
import { createContext } from "./context.ts";
import { OpenSslEngine } from "./engine.ts";
import { bindOpenSsl, checked, type OpenSsl } from "./openssl.ts";
import { VerifyCallback } from "./verify_callback.ts";

const SSL_CTRL_SET_TLSEXT_HOSTNAME = 55;
const SSL_VERIFY_PEER = 1;
const SSL_VERIFY_FAIL_IF_NO_PEER_CERT = 2;
const VERIFY_MODES = {
  none: 0,
  requested: SSL_VERIFY_PEER,
  required: SSL_VERIFY_PEER | SSL_VERIFY_FAIL_IF_NO_PEER_CERT,
} as const;

/** Binds OpenSSL on the first call of the result. If that fails, `warn` is called once. */
export function nativeTls(warn: (message: string) => void): () => TlsEngines | undefined {
  let engines: TlsEngines | undefined;
  let hasFailed = false;
  return () => {
    try {
      if (!hasFailed) engines ??= new OpenSslEngines(bindOpenSsl());
    } catch (error) {
      hasFailed = true;
      const problem = `Cannot call the OpenSSL library of this Node.js directly: ${reason(error)}`;
      warn(`${problem}. TLS takes more CPU time, and its connections stay on their reactors.`);
    }
    return engines;
  };
}

class OpenSslEngines implements TlsEngines {
  readonly #openSsl: OpenSsl;
  readonly #buffers: TlsBuffers;
  readonly #contexts = new WeakMap<TlsContextOptions, bigint>();
  /** Each SSL object has its own reference, so it outlives a replaced certificate. */
  readonly #finalizer: FinalizationRegistry<bigint>;
  readonly #callback: VerifyCallback;

  constructor(openSsl: OpenSsl) {
    this.#openSsl = openSsl;
    this.#buffers = new TlsBuffers(openSsl);
    this.#callback = new VerifyCallback(openSsl);
    this.#finalizer = new FinalizationRegistry((context) => openSsl.SSL_CTX_free(context));
  }

  create(context: TlsContextOptions, options: TlsEngineOptions): OpenSslEngine {
    const openSsl = this.#openSsl;
    const { isServer, peerCertificate, servername, review } = options;
    openSsl.ERR_clear_error();
    const ssl = checked(openSsl, openSsl.SSL_new(this.#contextOf(context)));
    if (isServer) openSsl.SSL_set_accept_state(ssl);
    else openSsl.SSL_set_connect_state(ssl);
    openSsl.SSL_set_verify(ssl, VERIFY_MODES[peerCertificate], null);
    if (servername) openSsl.SSL_ctrl(ssl, SSL_CTRL_SET_TLSEXT_HOSTNAME, 0, servername);
    const engine = new OpenSslEngine(openSsl, this.#buffers, ssl);
    if (review) engine.handshakeStep = (own) => this.#callback.handshake(own, review);
    return engine;
  }

  attach(handle: bigint): OpenSslEngine {
    const engine = new OpenSslEngine(this.#openSsl, this.#buffers, handle);
    engine.resumeEstablished();
    return engine;
  }

  #contextOf(options: TlsContextOptions): bigint {
    let context = this.#contexts.get(options);
    if (context === undefined) {
      context = createContext(this.#openSsl, options);
      this.#openSsl.SSL_CTX_set_cert_verify_callback(context, this.#callback.pointer, null);
      this.#contexts.set(options, context);
      this.#finalizer.register(options, context);
    }
    return context;
  }
}
