// Options for every kafkajs client of the tests that makes few connection attempts.

/** The default of 1 s includes the TLS handshake, which a busy machine can delay for longer. */
export const KAFKAJS_TIMEOUTS = { connectionTimeout: 30_000 } as const;
