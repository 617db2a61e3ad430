// Which setting of this node to correct when controllers do not let it in.

import type { Fault } from "@odradek/base";
import type { ResolvedConfig, RouteKeys } from "@odradek/metadata/configs/mod";
import { CertificateRefused, PeerRefused } from "@odradek/network";
import { CredentialsUnavailable } from "@odradek/network/outgoing/peer_refused";

export function settingToCorrect(why: Fault, route: RouteKeys, config: ResolvedConfig): string {
  if (why instanceof CredentialsUnavailable) return "krb5.conf if the KDC is running";
  if (why instanceof PeerRefused) {
    if (why.error === "UNSUPPORTED_SASL_MECHANISM") return "sasl.mechanism.controller.protocol";
    if (route.loginKey !== undefined && why.error === "SASL_AUTHENTICATION_FAILED") {
      return route.loginKey;
    }
  }
  const tls = route.tls?.(config);
  if (why instanceof CertificateRefused) {
    return tls?.keyStore?.keys.store ?? "ssl.keystore.location";
  }
  const protocols = "listener.security.protocol.map";
  if (tls === undefined) return protocols;
  return `${tls.trustStore?.keys.store ?? "ssl.truststore.location"} or ${protocols}`;
}
