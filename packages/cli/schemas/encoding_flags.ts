// The flags with which `produce` encodes JSON through a schema registry.

import type { SchemaType } from "@odradek/serdes";
import type { Command } from "commander";
import { Failure } from "../failure.ts";
import { addRegistryFlags, hasRegistry, type RegistryFlags } from "./registry_flags.ts";
import { schemaTypeArgument } from "./schema_flags.ts";

export interface EncodingFlags extends RegistryFlags {
  readonly valueSchema?: string;
  readonly valueSubject?: string;
  readonly valueMessage?: string;
  readonly keySchema?: string;
  readonly keySubject?: string;
  readonly keyMessage?: string;
  readonly schemaType?: SchemaType;
}

export function addEncodingFlags(command: Command): void {
  addRegistryFlags(command, "read values as JSON, and encode them with a schema from this registry")
    .option("--value-schema <file>", "register this schema instead of using the latest version")
    .option("--value-subject <name>", "the subject of values (default: TOPIC-value)")
    .option("--value-message <name>", "the Protobuf message of values (default: the first)")
    .option("--key-schema <file>", "also encode keys, and register this schema for them")
    .option("--key-subject <name>", "also encode keys, with this subject (default: TOPIC-key)")
    .option("--key-message <name>", "the Protobuf message of keys (default: the first)")
    .option(
      "--schema-type <type>",
      "avro, protobuf or json (default: by file name)",
      schemaTypeArgument,
    );
}

/** Throws Failure for a flag that would be ignored without a registry. */
export function wantsEncoding(flags: EncodingFlags): boolean {
  if (hasRegistry(flags)) return true;
  const given = Object.keys(flags).find((name) =>
    /^(key|value)(Schema|Subject|Message)$|^schemaType$/.test(name),
  );
  if (given === undefined) return false;
  throw new Failure(`--${given.replace(/[A-Z]/, "-$&").toLowerCase()} requires --schema-registry`);
}

/** The parts of a record that are encoded with a schema. */
export function encodedParts(flags: EncodingFlags): ("key" | "value")[] {
  if (!wantsEncoding(flags)) return [];
  const hasKeySchema = (flags.keySchema ?? flags.keySubject ?? flags.keyMessage) !== undefined;
  return hasKeySchema ? ["key", "value"] : ["value"];
}
