// Makes a registry client from flags. The properties are those of Confluent's clients.

import {
  type RegistryAuth,
  type RegistryTls,
  type SchemaRegistryClient,
  schemaRegistry,
} from "@odradek/serdes";
import { Failure } from "../failure.ts";
import { readProperties, readText } from "../flags/text_file.ts";
import type { ConnectionProfile } from "../profiles/selection.ts";
import { ownRegistryFlag, type RegistryFlags } from "./registry_flags.ts";

export const DEFAULT_REGISTRY = "http://localhost:8081";

/** Throws Failure or Fault "configuration". */
export async function openRegistry(
  flags: RegistryFlags & { readonly normalize?: boolean },
  profile?: ConnectionProfile,
): Promise<SchemaRegistryClient> {
  const given = await givenProperties(flags, profile);
  // Java's serializers take these properties with a prefix, and the other clients without.
  const properties = new Map(
    [...given].map(([name, value]) => [name.replace(/^schema\.registry\./, ""), value]),
  );
  const ownUrl = flags.schemaRegistry === true ? undefined : flags.schemaRegistry;
  const urls = (ownUrl ?? properties.get("url") ?? DEFAULT_REGISTRY).split(",");
  const tls = await tlsOf(properties);
  const scheme = tls === undefined ? "http" : "https";
  return schemaRegistry(
    urls.map((url) => (url.includes("://") ? url : `${scheme}://${url.trim()}`)),
    { auth: authOf(properties), tls, normalize: flags.normalize },
  );
}

/** A profile's credentials apply only to its own URL. */
async function givenProperties(
  flags: RegistryFlags,
  profile: ConnectionProfile | undefined,
): Promise<ReadonlyMap<string, string>> {
  if (flags.registryConfig !== undefined) return await readProperties(flags.registryConfig);
  if (profile !== undefined && ownRegistryFlag(flags) === undefined) {
    if (profile.registry.get("schema.registry.url")) return profile.registry;
    throw new Failure(`Profile ${profile.name} has no registry: add schema.registry.url to it`);
  }
  if (flags.schemaRegistry === true)
    throw new Failure("--schema-registry needs a URL or a profile");
  return new Map();
}

function authOf(properties: ReadonlyMap<string, string>): RegistryAuth | undefined {
  const [token, user] = [
    properties.get("bearer.auth.token"),
    properties.get("basic.auth.user.info"),
  ];
  if (token !== undefined) return { token };
  if (user === undefined) return undefined;
  const colon = user.indexOf(":");
  if (colon < 0) throw new Failure("Invalid basic.auth.user.info: expected USER:PASSWORD");
  return { username: user.slice(0, colon), password: user.slice(colon + 1) };
}

async function tlsOf(properties: ReadonlyMap<string, string>): Promise<RegistryTls | undefined> {
  const store = ["ssl.truststore.location", "ssl.keystore.location"].find((name) =>
    properties.has(name),
  );
  if (store !== undefined) {
    const remedy =
      "use PEM files in ssl.ca.location, ssl.certificate.location and ssl.key.location";
    throw new Failure(`--registry-config does not support ${store}: ${remedy}`);
  }
  const paths = ["ca", "certificate", "key"].map((part) => properties.get(`ssl.${part}.location`));
  if (paths.every((path) => path === undefined)) return undefined;
  const [ca, cert, key] = await Promise.all(paths.map((path) => path && readText(path)));
  return { ca, cert, key, passphrase: properties.get("ssl.key.password") };
}
