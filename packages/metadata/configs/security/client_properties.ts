// TLS and logins as the properties of Kafka's clients describe them (KIP-43, KIP-85). What cannot
// be honoured is refused by name: the client would go on less safely than it was told to.

import { Fault } from "@odradek/base";
import { type BrokerConfigName, type BrokerConfigValue, brokerDefinition } from "../catalogue.ts";
import {
  ALLOW_PLACEHOLDERS,
  problemOfJaasEntry,
  unusableCredential,
} from "../credentials/checks.ts";
import { withJavaProperties } from "../credentials/jaas_properties.ts";
import { allowed, parseConfig } from "../parse.ts";
import { ResolvedConfig } from "../resolved_config.ts";
import { allowedUrls, jaasFilePath, javaProperties } from "../sources/java_properties.ts";
import { loginModule, readIdentity, type SaslIdentity } from "./identity.ts";
import { type JaasEntry, JaasSyntax, parseJaasEntry, parseJaasFile } from "./jaas.ts";
import { readTls, type TlsKeys } from "./tls.ts";

export interface ClientSources {
  readonly properties: ReadonlyMap<string, string>;
  readonly environment: Readonly<Record<string, string | undefined>>;
  /** The text of the file that `java.security.auth.login.config` names. */
  readonly readJaasFile: (path: string) => Promise<string>;
}

export interface ClientSecurity {
  /** Undefined: no TLS. */
  readonly tls: TlsKeys | undefined;
  /** Undefined: no login. */
  readonly sasl: SaslIdentity | undefined;
}

const PROTOCOLS = ["PLAINTEXT", "SSL", "SASL_PLAINTEXT", "SASL_SSL"];
const JAAS = "sasl.jaas.config";
const SECTION = "KafkaClient";
const EXAMPLE_OPTIONS: Readonly<Record<string, string>> = {
  OAUTHBEARER: "",
  GSSAPI: " useTicketCache=true",
};
/** Java classes that have no built-in replacement. */
const CLASSES: readonly BrokerConfigName[] = [
  "sasl.client.callback.handler.class",
  "sasl.login.class",
  "security.providers",
  "ssl.engine.factory.class",
  "ssl.provider",
];

/** Throws Fault "configuration", with the property, for what is wrong or cannot be honoured. */
export async function readClientSecurity(sources: ClientSources): Promise<ClientSecurity> {
  const { properties } = sources;
  const protocol = (properties.get("security.protocol") ?? "PLAINTEXT").trim().toUpperCase();
  if (!PROTOCOLS.includes(protocol)) {
    throw wrong("security.protocol", `"${protocol}" is not one of ${PROTOCOLS.join(", ")}`);
  }
  const config = configOf(properties);
  if (protocol !== "PLAINTEXT") {
    refuseClasses(config);
    const unusable = unusableCredential(config);
    if (unusable !== undefined) throw wrong(unusable.name, unusable.problem);
  }
  return {
    tls: protocol.endsWith("SSL") ? readTls(config, "client") : undefined,
    sasl: protocol.startsWith("SASL") ? await readLogin(config, sources) : undefined,
  };
}

/** The keys that clients have in common with nodes. */
function configOf(properties: ReadonlyMap<string, string>): ResolvedConfig {
  const settings = new Map<string, { name: string; text: string; origin: string }>();
  for (const [name, text] of properties) {
    if (!/^(ssl|sasl|security)\./.test(name) && name !== ALLOW_PLACEHOLDERS) continue;
    const definition = brokerDefinition(name);
    if (definition === undefined) continue;
    if (!parseConfig(definition, text).ok) throw wrong(name, `expected ${allowed(definition)}`);
    settings.set(name, { name, text, origin: "client properties" });
  }
  return new ResolvedConfig(settings);
}

function refuseClasses(config: ResolvedConfig): void {
  for (const name of CLASSES) {
    const { value } = config.read(name);
    const isSet = Array.isArray(value) ? value.length > 0 : Boolean(value);
    if (isSet) throw wrong(name, "Java classes cannot be loaded; remove it");
  }
}

async function readLogin(config: ResolvedConfig, sources: ClientSources): Promise<SaslIdentity> {
  const named = sources.properties.get("sasl.mechanism")?.trim();
  const mechanism = named ?? "GSSAPI";
  const module = loginModule(mechanism, "sasl.mechanism");
  const entry = await readEntry(config, sources);
  if (named === undefined && entry?.module !== module) {
    const why = "Kerberos (GSSAPI), its default, has no JAAS entry";
    throw wrong("sasl.mechanism", `${why}; set it to the listener's mechanism, or set ${JAAS}`);
  }
  if (entry === undefined) {
    const options = EXAMPLE_OPTIONS[mechanism] ?? ` username="…" password="…"`;
    throw wrong(JAAS, `it is missing; set it to: ${module} required${options};`);
  }
  return readIdentity({
    mechanism: mechanism as SaslIdentity["mechanism"],
    entry,
    nameOf: (name) => name,
    value: <N extends BrokerConfigName>(name: N): BrokerConfigValue<N> => config.value(name),
    allowedUrls: allowedUrls(sources.environment),
  });
}

async function readEntry(
  config: ResolvedConfig,
  { environment, readJaasFile }: ClientSources,
): Promise<JaasEntry | undefined> {
  const text = config.value(JAAS);
  if (text !== null) return checked(JAAS, config, () => parseJaasEntry(text));
  const path = jaasFilePath(environment);
  if (path === undefined) return undefined;
  const file = await readJaasFile(path);
  const [entry, ...more] = parsed(path, () => parseJaasFile(file)).get(SECTION) ?? [];
  if (entry === undefined || more.length > 0) {
    throw wrong(path, `it must have a section ${SECTION} with one login module`);
  }
  return checked(path, config, () => withJavaProperties(entry, javaProperties(environment)));
}

function checked(source: string, config: ResolvedConfig, read: () => JaasEntry): JaasEntry {
  const entry = parsed(source, read);
  const problem = problemOfJaasEntry(entry, config);
  if (problem !== undefined) throw wrong(source, problem);
  return entry;
}

function parsed<T>(name: string, parse: () => T): T {
  try {
    return parse();
  } catch (error) {
    if (error instanceof JaasSyntax) throw wrong(name, error.message);
    throw error;
  }
}

/** Never with the value of a secret. */
function wrong(name: string, why: string): Fault {
  return new Fault("configuration", `Cannot use ${name}: ${why}`);
}
