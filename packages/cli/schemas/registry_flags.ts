// The flags that select a schema registry. This module loads no schema library.

import type { Command } from "commander";

export interface RegistryFlags {
  /** True without a URL, which selects the registry of the profile. */
  readonly schemaRegistry?: string | true;
  readonly registryConfig?: string;
}

export function addRegistryFlags(command: Command, purpose: string): Command {
  return command
    .option("--schema-registry [url]", `${purpose}; without a URL, that of the profile`)
    .option("--registry-config <file>", "file with the registry's URL, credentials and CA");
}

/** The flag that names a registry other than the profile's, if there is one. */
export function ownRegistryFlag(flags: RegistryFlags): string | undefined {
  if (typeof flags.schemaRegistry === "string") return "--schema-registry URL";
  return flags.registryConfig === undefined ? undefined : "--registry-config";
}

export function hasRegistry({ schemaRegistry, registryConfig }: RegistryFlags): boolean {
  return schemaRegistry !== undefined || registryConfig !== undefined;
}
