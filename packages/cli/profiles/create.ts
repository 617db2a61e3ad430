// Builds a profile from flags and files, and checks it as far as is possible without connecting.

import { resolve } from "node:path";
import { parseAddresses } from "@odradek/client";
import { loginModule } from "@odradek/metadata/configs/security/identity";
import { Failure } from "../failure.ts";
import { warnOfNearMisses } from "../flags/connection.ts";
import { readPassword } from "../flags/password.ts";
import { resolveReferences } from "../flags/references.ts";
import { securityOf } from "../flags/security.ts";
import { readProperties } from "../flags/text_file.ts";
import { jaasString, withTypedPassword } from "../flags/typed_login.ts";
import type { Terminal } from "../terminal.ts";
import { REGISTRY_PREFIX } from "./selection.ts";
import { ProfileStore } from "./store.ts";

export interface CreateProfileFlags {
  readonly bootstrapServer?: string;
  readonly commandConfig?: string;
  readonly commandProperty?: ReadonlyMap<string, string>;
  readonly tls?: boolean;
  readonly ca?: string;
  readonly user?: string;
  readonly mechanism?: string;
  readonly passwordFile?: string;
  readonly askPassword?: boolean;
  readonly schemaRegistry?: string;
  readonly registryConfig?: string;
  readonly replace?: boolean;
}

export const DEFAULT_MECHANISM = "SCRAM-SHA-512";

/** Throws Failure or Fault "configuration". */
export async function createProfile(
  name: string,
  flags: CreateProfileFlags,
  terminal: Terminal,
): Promise<void> {
  const store = new ProfileStore(terminal.environment);
  if ((await store.has(name)) && flags.replace !== true) {
    throw new Failure(`Profile ${name} already exists: --replace replaces all its settings`);
  }
  const properties = await givenProperties(flags);
  if (!properties.get("bootstrap.servers")) throw new Failure("A profile needs --bootstrap-server");
  await addSecurity(properties, flags, terminal);
  // The profile is used from any working directory.
  for (const [key, value] of properties) {
    const isPath = /(^|\.)(ssl|sasl)\..*\.(location|file)$/.test(key);
    if (isPath && value !== "" && !value.startsWith("${")) properties.set(key, resolve(value));
  }
  const path = store.pathOf(name);
  const { environment } = terminal;
  await check(await resolveReferences(new Map(properties), { path, environment }), terminal);
  await store.write(name, properties);
  terminal.print(`Saved profile ${name} in ${path}`);
}

/** References to files and variables stay unresolved, so that their secrets are not copied. */
async function givenProperties(flags: CreateProfileFlags): Promise<Map<string, string>> {
  const read = (path: string | undefined) => (path === undefined ? [] : readProperties(path));
  const properties = new Map<string, string>();
  for (const [key, value] of await read(flags.commandConfig)) {
    // Confluent's client files have the registry's credentials without a prefix.
    properties.set(/^(basic|bearer)\.auth\./.test(key) ? REGISTRY_PREFIX + key : key, value);
  }
  for (const [key, value] of await read(flags.registryConfig)) {
    properties.set(key.startsWith(REGISTRY_PREFIX) ? key : REGISTRY_PREFIX + key, value);
  }
  for (const [key, value] of flags.commandProperty ?? []) properties.set(key, value);
  const { bootstrapServer, schemaRegistry } = flags;
  if (bootstrapServer !== undefined) properties.set("bootstrap.servers", bootstrapServer);
  if (schemaRegistry !== undefined) properties.set(`${REGISTRY_PREFIX}url`, schemaRegistry);
  return properties;
}

async function addSecurity(
  properties: Map<string, string>,
  flags: CreateProfileFlags,
  terminal: Terminal,
): Promise<void> {
  const { ca, user, passwordFile: file, askPassword } = flags;
  let protocol = properties.get("security.protocol")?.trim().toUpperCase() ?? "PLAINTEXT";
  if (flags.tls === true || ca !== undefined) protocol = protocol.replace("PLAINTEXT", "SSL");
  if (user !== undefined) protocol = protocol.replace(/^(SASL_)?/, "SASL_");
  properties.set("security.protocol", protocol);
  if (ca !== undefined) {
    properties.set("ssl.truststore.type", "PEM").set("ssl.truststore.location", ca);
  }
  if (user === undefined) {
    if ((flags.mechanism ?? file ?? askPassword) === undefined) return;
    throw new Failure("--mechanism, --password-file and --ask-password need --user");
  }
  const mechanism = flags.mechanism ?? properties.get("sasl.mechanism") ?? DEFAULT_MECHANISM;
  if (mechanism === "GSSAPI") {
    throw new Failure("GSSAPI has no user and password: put its JAAS entry in --command-config");
  }
  let entry = `${loginModule(mechanism, "sasl.mechanism")} required username=${jaasString(user)}`;
  if (askPassword !== true) {
    const password = await readPassword({ file, of: user, isVerbatim: true }, terminal);
    if (password === undefined) throw new Failure("--user needs --password-file or --ask-password");
    entry += ` password=${jaasString(password)}`;
  }
  properties.set("sasl.mechanism", mechanism).set("sasl.jaas.config", `${entry};`);
}

async function check(properties: ReadonlyMap<string, string>, terminal: Terminal): Promise<void> {
  parseAddresses(properties.get("bootstrap.servers") ?? "");
  warnOfNearMisses(properties, terminal);
  // A password that is typed at each use is not known yet.
  const typing = { isInputTyped: true, ask: async () => "typed-later" };
  await securityOf(await withTypedPassword(properties, typing), terminal);
  const registry = new Map([...properties].filter(([key]) => key.startsWith(REGISTRY_PREFIX)));
  if (registry.size === 0) return;
  if (!registry.get(`${REGISTRY_PREFIX}url`)) {
    throw new Failure("A profile with registry settings needs --schema-registry");
  }
  const { openRegistry } = await import("../schemas/open_registry.ts");
  await openRegistry({}, { name: "", properties, registry });
}
