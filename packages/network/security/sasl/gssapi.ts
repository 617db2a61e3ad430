// What both ends of SASL/GSSAPI (RFC 4752) share.
//
//   client                                server
//   ticket and authenticator          →
//                                     ←   proof of the service key  ┐ only with mutual
//   empty                             →                             ┘ authentication
//                                     ←   wrap(offered security layers)
//   wrap(chosen layer, authorization id) →

import { Fault } from "@odradek/base";

/** The bit for "no security layer". Kafka uses no other: TLS protects the connection. */
export const NO_LAYER = 1;
/** That layer, and a maximum message size of 0. */
export const LAYER_MESSAGE: Uint8Array = Uint8Array.of(NO_LAYER, 0, 0, 0);

/** The default for ports without the OS's library. */
export const noGss = (): Promise<never> =>
  Promise.reject(new Fault("configuration", "An embedded broker does not support GSSAPI"));
