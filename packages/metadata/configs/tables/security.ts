// Access control, TLS, delegation tokens and quotas. Logging in is in sasl.ts.

import { boolean, int, javaClass, list, long, password, string, table } from "../definition.ts";
import { notNull } from "../validity.ts";

export const SECURITY = table({
  // Who may do what.
  "authorizer.class.name": string("", { validity: notNull, importance: "low" },
    "Enables authorization with ACLs. Kafka's authorizer class names all select the built-in " +
      "authorizer."),
  "super.users": string(null, { internal: true, sensitive: true },
    "Semicolon-separated principals that bypass ACLs."),
  "allow.everyone.if.no.acl.found": boolean(false,
    { internal: true, sensitive: true },
    "Whether all principals may access a resource that has no ACLs."),
  "principal.builder.class": javaClass(
    "org.apache.kafka.common.security.authenticator.DefaultKafkaPrincipalBuilder",
    { scope: "per-broker", applies: "never" },
    "Java class that builds principals. Any class other than the default is rejected."),

  // TLS.
  "ssl.keystore.location": string(null, { scope: "per-broker" },
    "Keystore with the private key and certificate chain of this node."),
  "ssl.keystore.password": password(null, { scope: "per-broker" }, "Password of the keystore."),
  "ssl.keystore.type": string("JKS", { scope: "per-broker" },
    "PEM, PKCS12, JKS or JCEKS. The format is detected from the file, whichever of these is set."),
  "ssl.keystore.key": password(null, { scope: "per-broker" },
    "Private key of this node, in PEM format."),
  "ssl.keystore.certificate.chain": password(null, { scope: "per-broker" },
    "Certificate chain of this node, in PEM format."),
  "ssl.key.password": password(null, { scope: "per-broker" },
    "Password of the private key."),
  "ssl.truststore.location": string(null, { scope: "per-broker" },
    "Truststore with the trusted CA certificates."),
  "ssl.truststore.password": password(null, { scope: "per-broker" }, "Password of the truststore."),
  "ssl.truststore.type": string("JKS", { scope: "per-broker" },
    "PEM, PKCS12, JKS or JCEKS. The format is detected from the file, whichever of these is set."),
  "ssl.truststore.certificates": password(null, { scope: "per-broker" },
    "Trusted CA certificates, in PEM format."),
  "ssl.client.auth": string("none",
    { oneOf: ["required", "requested", "none"], scope: "per-broker" },
    "Client certificate authentication (mutual TLS, mTLS): required, optional (requested) or " +
      "disabled (none)."),
  "ssl.enabled.protocols": list(["TLSv1.2", "TLSv1.3"], { scope: "per-broker" },
    "Enabled TLS versions."),
  "ssl.protocol": string("TLSv1.3", { scope: "per-broker", noEffect: true },
    "Preferred TLS version."),
  "ssl.cipher.suites": list([], { scope: "per-broker" },
    "Enabled cipher suites; empty: the platform's defaults."),
  "ssl.endpoint.identification.algorithm": string("https",
    { importance: "low", scope: "per-broker" },
    "Hostname verification of other nodes' certificates; an empty value disables it."),
  "ssl.principal.mapping.rules": string("DEFAULT", { importance: "low" },
    "Rules that map the distinguished name of a client certificate to a principal."),
  "ssl.allow.dn.changes": boolean(false, { importance: "low" },
    "Whether a dynamically updated certificate may have a different distinguished name (DN)."),
  "ssl.allow.san.changes": boolean(false, { importance: "low" },
    "Whether a dynamically updated certificate may have different subject alternative names " +
      "(SANs)."),
  "ssl.engine.factory.class": javaClass(null,
    { importance: "low", scope: "per-broker", applies: "never" },
    "Custom Java TLS engine. Rejected if set."),
  "ssl.keymanager.algorithm": string("SunX509", { scope: "per-broker", noEffect: true },
    "Algorithm of Java's key manager."),
  "ssl.trustmanager.algorithm": string("PKIX", { scope: "per-broker", noEffect: true },
    "Algorithm of Java's trust manager."),
  "ssl.provider": string(null, { scope: "per-broker", noEffect: true },
    "Java security provider for TLS."),
  "ssl.secure.random.implementation": string(null,
    { importance: "low", scope: "per-broker", noEffect: true },
    "Java's random number generator for TLS."),
  "security.providers": string(null, { importance: "low", noEffect: true },
    "Java classes that add security providers."),
  "odradek.ssl.crl.location": string(null, {},
    "File with certificate revocation lists (CRLs), in PEM or DER format. It is reloaded when it " +
      "changes, and connections with a revoked certificate are closed."),
  "odradek.ssl.native.enable": boolean(true, { importance: "low" },
    "Whether reactors call OpenSSL directly. If false, they use the TLS sockets of Node.js, " +
      "which take more CPU time and cannot move between reactors."),
  "odradek.ignore.restrictions": list([], { importance: "low" },
    "Keys and Java system properties that restrict access in Kafka, have no effect here, and " +
      "should not prevent the start."),

  // Delegation tokens.
  "delegation.token.secret.key": password(null, {},
    "Secret that signs delegation tokens; it must be the same on all nodes. If unset, " +
      "delegation tokens are disabled."),
  "delegation.token.max.lifetime.ms": long(604_800_000, { min: 1 },
    "Maximum lifetime, in ms, of a delegation token, including renewals."),
  "delegation.token.expiry.time.ms": long(86_400_000, { min: 1 },
    "Time, in ms, after which a delegation token expires unless it is renewed."),
  "delegation.token.expiry.check.interval.ms": long(3_600_000,
    { min: 1, importance: "low" },
    "How often, in ms, expired tokens are removed."),

  // Quotas.
  "quota.window.num": int(11, { min: 1, importance: "low" },
    "Number of samples over which client quotas are measured."),
  "quota.window.size.seconds": int(1, { min: 1, importance: "low" },
    "Length, in seconds, of a client quota sample."),
  "controller.quota.window.num": int(11, { min: 1, importance: "low" },
    "Number of samples over which controller mutation quotas are measured."),
  "controller.quota.window.size.seconds": int(1, { min: 1, importance: "low" },
    "Length, in seconds, of a controller mutation quota sample."),
  "client.quota.callback.class": javaClass(null, { importance: "low" },
    "Custom Java quota callback. Rejected if set."),

  // Values from elsewhere.
  "config.providers": list([], { importance: "low", scope: "both" },
    "Names of config providers, which resolve references to files, environment variables and " +
      "secrets. Each needs `config.providers.<name>.class`."),
});
