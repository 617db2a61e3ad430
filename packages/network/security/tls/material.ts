// What TLS needs for a listener or for connecting, and the context that Node makes of it. A context
// is made once for each material: it takes a millisecond, and knows the sessions that may be
// resumed.

import { constants, X509Certificate } from "node:crypto";
import tls, {
  createSecureContext,
  getCiphers,
  type SecureContext,
  type SecureContextOptions,
} from "node:tls";
import { Fault, reason } from "@odradek/base";
import type { TlsContextOptions } from "@odradek/base/tls_engine";
import type { Revocations } from "./revocation/revocations.ts";
import { TrustAnchors } from "./trust/anchors.ts";

export type ClientAuth = "required" | "requested" | "none";

export interface TlsMaterial {
  /** The private key, as PEM without a password. Absent: this end shows no certificate. */
  readonly key?: string | undefined;
  /** PEM: the key's certificate, then those that lead to its root. */
  readonly certificates?: string | undefined;
  /** How many other private keys the keystore has. */
  readonly unusedKeys?: number | undefined;
  /** PEM: the trusted CAs. Absent: the public CAs. */
  readonly trusted?: string | undefined;
  /** Whether the truststore contains a CRL, which has no effect there. */
  readonly hasIgnoredCrl?: true | undefined;
  /** Added to the error for a peer whose CA is unknown. */
  readonly trustRemedy?: string | undefined;
  /** Absent: no CRL file is configured. */
  readonly revocations?: Revocations | undefined;
  /** TLSv1.2, TLSv1.3. */
  readonly protocols: readonly string[];
  /** IANA cipher suite names. Empty: the platform's defaults. */
  readonly ciphers: readonly string[];
  /** Whether a listener requests or requires client certificates. */
  readonly clientAuth: ClientAuth;
}

/** The protocols or the cipher suites leave nothing to negotiate. */
export class UnusableSetting extends Fault {
  readonly setting: "protocols" | "ciphers";

  constructor(setting: "protocols" | "ciphers", message: string) {
    super("configuration", message);
    this.setting = setting;
  }
}

export const KEY_MISMATCH =
  "the private key does not match the first certificate; use a key with its own certificate";

const contexts = new WeakMap<TlsMaterial, SecureContext>();

/** Throws Fault "configuration" if the parts do not fit together. */
export function contextOf(material: TlsMaterial): SecureContext {
  const known = contexts.get(material);
  if (known !== undefined) return known;
  const made = makeContext(material);
  contexts.set(material, made);
  return made;
}

function makeContext(material: TlsMaterial): SecureContext {
  const options = contextOptions(material);
  try {
    return createSecureContext(options);
  } catch (cause) {
    if (/no cipher match/i.test(reason(cause))) throw noSupportedSuite(material.ciphers);
    throw new Fault("configuration", contextProblem(reason(cause), material), { cause });
  }
}

/** Adds the cause and the remedy to the errors of OpenSSL that are known. */
function contextProblem(message: string, { certificates = "" }: TlsMaterial): string {
  if (/key values mismatch/i.test(message)) return KEY_MISMATCH;
  const sizes = "RSA keys need at least 2048 bits, EC keys 224";
  if (/ee key too small/i.test(message)) {
    const bits = new X509Certificate(certificates).publicKey.asymmetricKeyDetails?.modulusLength;
    const size = bits === undefined ? "" : ` (${bits} bits)`;
    return `the key is too small${size}: ${sizes}; create a larger key and a certificate for it`;
  }
  if (/ca key too small/i.test(message)) {
    return `the key of a CA in the chain is too small: ${sizes}; use another CA`;
  }
  if (/md too weak/i.test(message)) {
    return "a certificate is signed with SHA-1 or MD5; issue it again with SHA-256";
  }
  return message;
}

/** The names in a list of cipher suites that OpenSSL does not support. */
export function unsupportedSuites(ciphers: readonly string[]): string[] {
  return ciphers.filter((name) => !isSupported(openSslName(name)));
}

function isSupported(suite: string): boolean {
  return SUITES.has(suite.toLowerCase());
}

function noSupportedSuite(ciphers: readonly string[]): UnusableSetting {
  const remedy = "use IANA names such as TLS_AES_256_GCM_SHA384, or remove the key";
  return new UnusableSetting("ciphers", `none of ${ciphers.join(", ")} is supported; ${remedy}`);
}

const anchors = new WeakMap<TlsMaterial, TrustAnchors>();

/** Empty without a truststore. */
export function anchorsOf(material: TlsMaterial): TrustAnchors {
  const known = anchors.get(material) ?? new TrustAnchors(material.trusted ?? "");
  anchors.set(material, known);
  return known;
}

/** PEM: the CAs that apply without a truststore. */
export function defaultTrust(): string {
  return tls.getCACertificates().join("\n");
}

const engineContexts = new WeakMap<TlsMaterial, TlsContextOptions>();

/** The same settings for a TLS engine, which has no default CAs. Throws like `contextOf`. */
export function engineContextOf(material: TlsMaterial): TlsContextOptions {
  const known = engineContexts.get(material);
  if (known !== undefined) return known;
  contextOf(material);
  const defaults = { ca: "", ciphers: tls.DEFAULT_CIPHERS };
  const context = { ...defaults, ...contextOptions(material) } as TlsContextOptions;
  engineContexts.set(material, context);
  return context;
}

/** The options for Node's TLS servers. Throws UnusableSetting. */
export function contextOptions(material: TlsMaterial): SecureContextOptions {
  const { key, certificates, trusted, protocols, ciphers } = material;
  const suites = ciphers.map(openSslName).filter(isSupported);
  if (ciphers.length > 0 && suites.length === 0) throw noSupportedSuite(ciphers);
  const enabled = VERSIONS.filter((version) => protocols.includes(version));
  if (enabled.length === 0) {
    const why = `"${protocols.join(",")}" includes neither TLSv1.2 nor TLSv1.3; enable one of them`;
    throw new UnusableSetting("protocols", why);
  }
  // A version without a suite of its own in the list would use OpenSSL's default suites.
  const [minVersion, maxVersion = minVersion] = enabled.filter(
    (version) => suites.length === 0 || suites.some((name) => versionOf(name) === version),
  );
  if (minVersion === undefined) {
    const why = `none of ${ciphers.join(", ")} works with ${enabled.join(", ")}`;
    throw new UnusableSetting(
      "ciphers",
      `${why}; add a suite of that version, or enable the other`,
    );
  }
  return {
    ...(key !== undefined && { key, cert: anchorsOf(material).completed(certificates ?? "") }),
    ...(trusted !== undefined && { ca: trusted }),
    ...(suites.length > 0 && { ciphers: suites.join(":") }),
    // Without parameters a server silently leaves out the DHE suites.
    ...(suites.some((name) => name.startsWith("DHE-")) && { dhparam: "auto" }),
    minVersion,
    maxVersion,
    // A resumed session would skip the verification of the client's chain.
    secureOptions:
      constants.SSL_OP_CIPHER_SERVER_PREFERENCE |
      (material.clientAuth === "none" ? 0 : constants.SSL_OP_NO_TICKET),
    // Java trusts what it is told to, also where that is no root.
    allowPartialTrustChain: true,
    sessionIdContext: "odradek",
  };
}

const VERSIONS = ["TLSv1.2", "TLSv1.3"] as const;
/** `getCiphers` leaves out the DHE suites, which OpenSSL supports. */
const DHE_CIPHERS = [
  ...["aes128-gcm-sha256", "aes256-gcm-sha384", "chacha20-poly1305"],
  ...["aes128-sha256", "aes256-sha256", "aes128-sha", "aes256-sha"],
];
const SUITES: ReadonlySet<string> = new Set([
  ...getCiphers(),
  ...DHE_CIPHERS.map((cipher) => `dhe-rsa-${cipher}`),
]);

function versionOf(suite: string): string {
  return suite.startsWith("TLS_") ? "TLSv1.3" : "TLSv1.2";
}

/** Only suites of TLS 1.3 have one name: ECDHE-RSA-AES128-GCM-SHA256 has TLS_ECDHE_RSA_WITH_… */
function openSslName(name: string): string {
  const [, exchange, cipher] = /^TLS_(\w+)_WITH_(\w+)$/.exec(name) ?? [];
  if (exchange === undefined || cipher === undefined) return name;
  const short = cipher
    .replace(/AES_(\d+)/, "AES$1")
    .replace("_CBC", "")
    .replace("POLY1305_SHA256", "POLY1305");
  return [...(exchange === "RSA" ? [] : [exchange]), short].join("_").replaceAll("_", "-");
}
