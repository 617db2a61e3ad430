// Decides which profile a command uses. A profile applies as a whole or not at all, so that its
// credentials go only to its own address, and with its own TLS settings.

import { Failure } from "../failure.ts";
import { readClientProperties } from "../flags/references.ts";
import type { Terminal } from "../terminal.ts";
import { ProfileStore } from "./store.ts";

export const SERVER_VARIABLE = "ODRADEK_BOOTSTRAP_SERVER";
export const PROFILE_VARIABLE = "ODRADEK_PROFILE";
export const REGISTRY_PREFIX = "schema.registry.";
export const PROFILE_FLAG = "--profile <profile>";
export const PROFILE_HELP = `use a saved profile (default: $${PROFILE_VARIABLE}, or profile use)`;

export interface ConnectionProfile {
  readonly name: string;
  /** Includes `bootstrap.servers`. */
  readonly properties: ReadonlyMap<string, string>;
  /** The properties that start with `REGISTRY_PREFIX`. */
  readonly registry: ReadonlyMap<string, string>;
}

export interface ProfileChoice {
  /** The value of --profile. */
  readonly name: string | undefined;
  /** The name of a flag or property with which the command gives its own address. */
  readonly ownAddress: string | undefined;
  /** The name of a TLS or SASL property that the command sets. */
  readonly ownSecurity?: string | undefined;
}

/** Throws Failure or Fault "configuration". */
export async function selectProfile(
  { name, ownAddress, ownSecurity }: ProfileChoice,
  terminal: Terminal,
): Promise<ConnectionProfile | undefined> {
  const { environment } = terminal;
  if (name !== undefined) {
    const own = ownAddress ?? ownSecurity;
    if (own === undefined) return await readProfile(name, environment);
    const why = "a profile has its own address and security settings";
    throw new Failure(`--profile cannot be combined with ${own}: ${why}`);
  }
  if (ownAddress !== undefined) return undefined;
  const implied = await defaultProfileName(environment);
  if (implied === undefined) return undefined;
  if (ownSecurity !== undefined) {
    terminal.remark(`Not using profile ${implied}: the command sets ${ownSecurity}`, "warning");
    return undefined;
  }
  const profile = await readProfile(implied, environment);
  // Nothing on the command line shows which cluster this is.
  terminal.remark(`Using profile ${implied} (${profile.properties.get("bootstrap.servers")})`);
  return profile;
}

/** The environment overrides `profile use`; an empty $ODRADEK_PROFILE selects no profile. */
export async function defaultProfileName(
  environment: Terminal["environment"],
): Promise<string | undefined> {
  const { [PROFILE_VARIABLE]: name, [SERVER_VARIABLE]: server } = environment;
  if (name && server) {
    throw new Failure(`Both $${PROFILE_VARIABLE} and $${SERVER_VARIABLE} are set: unset one`);
  }
  if (name !== undefined || server !== undefined) return name || undefined;
  return await new ProfileStore(environment).defaultName();
}

async function readProfile(
  name: string,
  environment: Terminal["environment"],
): Promise<ConnectionProfile> {
  const path = await new ProfileStore(environment).checkedPath(name);
  const properties = await readClientProperties(path, environment);
  if (!properties.get("bootstrap.servers")) {
    throw new Failure(`Profile ${name} has no address: add bootstrap.servers to "${path}"`);
  }
  const registry = new Map([...properties].filter(([key]) => key.startsWith(REGISTRY_PREFIX)));
  for (const key of registry.keys()) properties.delete(key);
  return { name, properties, registry };
}
