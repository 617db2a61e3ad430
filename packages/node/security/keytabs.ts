// Checks the Kerberos library and the node's keytabs before it formats or registers anything.

import { systemGss } from "@odradek/native/gss/system";
import { type NodeConfig, readLogins, routeToControllers } from "@odradek/metadata/configs/mod";

/** Throws Fault "configuration". It does not contact the KDC. */
export async function checkKeytabs(node: NodeConfig): Promise<void> {
  const sources = { ...node.loginSources, config: node.config };
  const ofListeners = node.listeners
    .flatMap(
      ({ name, protocol }) => readLogins(sources, { name, securityProtocol: protocol }) ?? [],
    )
    .flatMap(({ mechanisms }) => mechanisms.flatMap(({ kerberos }) => kerberos ?? []));
  const { sasl } = routeToControllers(node);
  const ofRoute = sasl?.mechanism === "GSSAPI" ? [sasl.credentials] : [];
  for (const credentials of [...ofListeners, ...ofRoute]) {
    const gss = await systemGss();
    // This reports an invalid krb5.conf, which would otherwise look like a fault of the keytab.
    await gss.defaultRealm();
    if ("keytab" in credentials) await gss.checkKeytab(credentials);
  }
  if (ofListeners.length === 0) return;
  (await import("@odradek/native/gss/environment")).checkReplayCache();
}
