// TLS as programs ask for it. The names are those of Node's own `tls.connect`.

/** A PEM string, or the bytes of a PEM, PKCS12, JKS or JCEKS file. */
export type TlsContent = string | Uint8Array;

export interface ClientTls {
  /** The CA certificates or truststore for verifying brokers. Default: the CAs of Node.js. */
  readonly ca?: TlsContent | readonly TlsContent[] | undefined;
  /** The client certificate or keystore, for mTLS. May also contain the private key. */
  readonly cert?: TlsContent | undefined;
  /** The private key of `cert`. */
  readonly key?: TlsContent | undefined;
  /** The password of `key`, and of `ca` and `cert` if they are PKCS12, JKS or JCEKS. */
  readonly passphrase?: string | undefined;
  /** Enables hostname verification of broker certificates. Default: true. */
  readonly verifyHostname?: boolean | undefined;
}
