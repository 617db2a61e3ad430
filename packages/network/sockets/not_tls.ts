// How a TLS listener recognizes a plaintext client, and what it sends to it.

/** What OpenSSL reports for a client without TLS. */
export const NOT_TLS: ReadonlySet<string> = new Set([
  "ERR_SSL_WRONG_VERSION_NUMBER",
  "ERR_SSL_HTTP_REQUEST",
  "ERR_SSL_HTTPS_PROXY_REQUEST",
]);
/** Kafka's alert for such a client, which reports the well-known response size 352518912. */
export const NOT_TLS_ALERT: Uint8Array = new Uint8Array([21, 3, 3, 0, 2, 2, 80]);
