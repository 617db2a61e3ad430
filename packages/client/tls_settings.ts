// TLS as programs ask for it. The names are those of Node's own `tls.connect`.

/** PEM as text, or the bytes of a file: PEM, PKCS12, JKS or JCEKS. */
export type TlsContent = string | Uint8Array;

export interface ClientTls {
  /** Who signs the certificates of the brokers. Default: the authorities that Node.js trusts. */
  readonly ca?: TlsContent | undefined;
  /** The client's own certificate, for brokers that ask for one. May contain the key as well. */
  readonly cert?: TlsContent | undefined;
  /** The private key of `cert`. */
  readonly key?: TlsContent | undefined;
  /** The password of `key`, and of `ca` and `cert` if they are PKCS12, JKS or JCEKS. */
  readonly passphrase?: string | undefined;
  /** Whether a broker's certificate must name the host that the client uses. Default: true. */
  readonly checksHost?: boolean | undefined;
}
