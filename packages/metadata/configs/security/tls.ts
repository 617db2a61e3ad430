// The settings of TLS for one listener: its own, or those of the node. What the files hold is read
// in the network package.

import type { BrokerConfigName } from "../catalogue.ts";
import { refuseKeys } from "../node/refuse.ts";
import type { ResolvedConfig } from "../resolved_config.ts";
import { BadMappingRule, type PrincipalMapping, readMappingRules } from "./mapping_rules.ts";

/** Where a key store or a trust store is. */
export interface StoreKeys {
  /** A file. Undefined: `text` has what is needed. */
  readonly location: string | undefined;
  /** PEM. */
  readonly text: string | undefined;
  readonly password: string | undefined;
  readonly keyPassword: string | undefined;
  /** The names of the keys that say so, as they were set. */
  readonly keys: {
    readonly store: string;
    readonly password: string;
    readonly keyPassword: string;
  };
}

export interface TlsKeys {
  readonly keyStore: StoreKeys | undefined;
  readonly trustStore: StoreKeys | undefined;
  /** The CRL file, and the name of its key. */
  readonly crl?: { readonly location: string; readonly key: string };
  readonly protocols: readonly string[];
  /** Empty: those of the platform. */
  readonly ciphers: readonly string[];
  readonly clientAuth: "required" | "requested" | "none";
  /** Whether other nodes must have the name by which this one connects to them. */
  readonly checksHost: boolean;
  /** Whether a certificate may follow that names another subject, or fewer hosts. */
  readonly allowsOtherName: boolean;
  readonly allowsFewerHosts: boolean;
  /** `odradek.ssl.strict.reload` */
  readonly isStrictReload: boolean;
  /** The names under which `protocols` and `ciphers` were set. */
  readonly keys: { readonly protocols: string; readonly ciphers: string };
}

/** What a listener needs that speaks TLS, in the form of `listenerTls` in the network package. */
export interface ListenerTlsKeys {
  readonly settings: (config: ResolvedConfig) => TlsKeys;
  /** Who a client is by the subject of its certificate. Undefined: clients log in by SASL. */
  readonly mapping: PrincipalMapping | undefined;
}

/** Undefined: the listener has no TLS. Throws Fault "configuration" if a key cannot be used. */
export function readListenerTls(
  config: ResolvedConfig,
  { name, securityProtocol }: { readonly name: string; readonly securityProtocol: string },
): ListenerTlsKeys | undefined {
  if (!securityProtocol.endsWith("SSL")) return undefined;
  const isBySasl = securityProtocol.startsWith("SASL_");
  return {
    settings: (newest) => {
      const keys = readTls(newest, name);
      // As Kafka's: there, only the listener's own key adds certificates to the login.
      const isOwn = nameFor(newest, name, "ssl.client.auth") !== "ssl.client.auth";
      return isBySasl && !isOwn ? { ...keys, clientAuth: "none" } : keys;
    },
    mapping: isBySasl ? undefined : readMapping(config, name),
  };
}

function readMapping(config: ResolvedConfig, listener: string): PrincipalMapping {
  const key = "ssl.principal.mapping.rules";
  try {
    return readMappingRules(config.valueFor(listener, key));
  } catch (error) {
    if (!(error instanceof BadMappingRule)) throw error;
    return refuseKeys(
      config,
      [nameFor(config, listener, key)],
      `${error.message}; correct it, or remove the key`,
    );
  }
}

/** Throws Fault "configuration" if a listener of this protocol lacks what it needs for TLS. */
export function checkListenerTls(
  config: ResolvedConfig,
  name: string,
  securityProtocol: string,
): void {
  const keys = readListenerTls(config, { name, securityProtocol })?.settings(config);
  if (keys === undefined) return;
  if (keys.keyStore === undefined) {
    const why = `listener ${name} is ${securityProtocol} and has no certificate`;
    const remedy = "set it to the file with the listener's key and certificates";
    refuseKeys(config, ["ssl.keystore.location"], `${why}; ${remedy}`);
  }
  if (keys.clientAuth !== "none" && keys.trustStore === undefined) {
    const why = `a certificate of any public CA would authenticate a client of listener ${name}`;
    const both = [nameFor(config, name, "ssl.client.auth"), "ssl.truststore.location"] as const;
    refuseKeys(config, both, `${why}; set a truststore with the CAs of your clients`);
  }
}

interface TlsListener {
  readonly name: string;
  readonly protocol: string;
}

/** Warnings of one line each, of settings that do less than they seem to. */
export function tlsWarnings(config: ResolvedConfig, listeners: readonly TlsListener[]): string[] {
  return listeners
    .filter(({ protocol }) => protocol.endsWith("SSL"))
    .flatMap((listener) => {
      const { name, protocol } = listener;
      const warnings: string[] = [];
      const key = "ssl.client.auth";
      const isOfNode = nameFor(config, name, key) === key && config.value(key) !== "none";
      if (protocol === "SASL_SSL" && isOfNode) {
        const own = `listener.name.${name.toLowerCase()}.${key}`;
        warnings.push(
          `${key} has no effect on ${name}, where clients authenticate with SASL; set ${own}`,
        );
      }
      const versions = config.valueFor(name, "ssl.enabled.protocols");
      const old = versions.filter((version) => !["TLSv1.2", "TLSv1.3"].includes(version));
      if (old.length > 0)
        warnings.push(`${name} does not enable ${old.join(", ")}, which is insecure`);
      return warnings;
    });
}

/**
 * Reads the settings of a listener. Throws Fault "configuration" where they contradict each other.
 */
export function readTls(config: ResolvedConfig, listener: string): TlsKeys {
  const value = <N extends BrokerConfigName>(name: N) => config.valueFor(listener, name);
  const algorithm = value(HOST_CHECK_KEY);
  const problem = problemOfTlsValue(HOST_CHECK_KEY, algorithm);
  if (problem !== undefined) {
    refuseKeys(config, [nameFor(config, listener, HOST_CHECK_KEY)], problem);
  }
  const location = value(CRL_KEY);
  return {
    keyStore: readKeyStore(config, listener),
    trustStore: readTrustStore(config, listener),
    ...(location && { crl: { location, key: nameFor(config, listener, CRL_KEY) } }),
    protocols: value("ssl.enabled.protocols"),
    ciphers: value("ssl.cipher.suites"),
    clientAuth: value("ssl.client.auth"),
    checksHost: algorithm.toLowerCase() === "https",
    allowsOtherName: value("ssl.allow.dn.changes"),
    allowsFewerHosts: value("ssl.allow.san.changes"),
    isStrictReload: config.value("odradek.ssl.strict.reload"),
    keys: {
      protocols: nameFor(config, listener, "ssl.enabled.protocols"),
      ciphers: nameFor(config, listener, "ssl.cipher.suites"),
    },
  };
}

const CRL_KEY = "odradek.ssl.crl.location";
const HOST_CHECK_KEY = "ssl.endpoint.identification.algorithm";

/** Why no node could use a value of a TLS key, given without a listener prefix. */
export function problemOfTlsValue(name: string, text: string): string | undefined {
  if (name === HOST_CHECK_KEY && !/^(https)?$/i.test(text.trim())) {
    return "expected https, or an empty value to disable host name verification";
  }
  if (name === "ssl.enabled.protocols" && !/(^|,)\s*TLSv1\.[23]\s*(,|$)/.test(text)) {
    return "it includes neither TLSv1.2 nor TLSv1.3; enable one of them";
  }
  return undefined;
}

/** The formats that are read. Which one a file has is seen from its first bytes. */
const TYPES: readonly string[] = ["JKS", "PKCS12", "PEM", "JCEKS"];

function checkType(
  config: ResolvedConfig,
  listener: string,
  key: "ssl.keystore.type" | "ssl.truststore.type",
): void {
  if (TYPES.includes(config.valueFor(listener, key).toUpperCase())) return;
  const remedy = "convert it with keytool -importkeystore -deststoretype PKCS12";
  refuseKeys(
    config,
    [nameFor(config, listener, key)],
    `only ${TYPES.join(", ")} are supported; ${remedy}`,
  );
}

function readKeyStore(config: ResolvedConfig, listener: string): StoreKeys | undefined {
  const key = config.valueFor(listener, "ssl.keystore.key");
  const chain = config.valueFor(listener, "ssl.keystore.certificate.chain");
  const location = config.valueFor(listener, "ssl.keystore.location") || undefined;
  const names = (...all: BrokerConfigName[]) => all.map((name) => nameFor(config, listener, name));
  if (location !== undefined && (key !== null || chain !== null)) {
    const both = names("ssl.keystore.location", "ssl.keystore.key");
    refuseKeys(
      config,
      both,
      "a keystore file and an inline key are mutually exclusive; remove one",
    );
  }
  if ((key === null) !== (chain === null)) {
    const both = names("ssl.keystore.key", "ssl.keystore.certificate.chain");
    refuseKeys(config, both, "each requires the other; set both");
  }
  if (location === undefined && key === null) return undefined;
  checkType(config, listener, "ssl.keystore.type");
  const store = location === undefined ? "ssl.keystore.key" : "ssl.keystore.location";
  return {
    location,
    text: location === undefined ? `${key}\n${chain}` : undefined,
    password: config.valueFor(listener, "ssl.keystore.password") ?? undefined,
    keyPassword: config.valueFor(listener, "ssl.key.password") ?? undefined,
    keys: {
      store: nameFor(config, listener, store),
      password: nameFor(config, listener, "ssl.keystore.password"),
      keyPassword: nameFor(config, listener, "ssl.key.password"),
    },
  };
}

function readTrustStore(config: ResolvedConfig, listener: string): StoreKeys | undefined {
  const text = config.valueFor(listener, "ssl.truststore.certificates") || undefined;
  const location = config.valueFor(listener, "ssl.truststore.location") || undefined;
  if (location !== undefined && text !== undefined) {
    const both = (["ssl.truststore.location", "ssl.truststore.certificates"] as const).map((name) =>
      nameFor(config, listener, name),
    );
    refuseKeys(
      config,
      both,
      "a truststore file and inline certificates are mutually exclusive; remove one",
    );
  }
  if (location === undefined && text === undefined) return undefined;
  checkType(config, listener, "ssl.truststore.type");
  const store = location === undefined ? "ssl.truststore.certificates" : "ssl.truststore.location";
  const password = nameFor(config, listener, "ssl.truststore.password");
  return {
    location,
    text,
    password: config.valueFor(listener, "ssl.truststore.password") ?? undefined,
    keyPassword: undefined,
    keys: { store: nameFor(config, listener, store), password, keyPassword: password },
  };
}

/** The name under which a key is set for a listener, or would be for all. */
function nameFor(
  config: ResolvedConfig,
  listener: string,
  name: BrokerConfigName,
): BrokerConfigName {
  const own = `listener.name.${listener.toLowerCase()}.${name}`;
  return config.read(own).source === "default" ? name : (own as BrokerConfigName);
}
