// odradek schemas: manages the schemas of any Confluent-compatible schema registry.

import { COMPATIBILITY_LEVELS, isCompatibilityLevel } from "@odradek/schemas/levels";
import { type Command, InvalidArgumentError } from "commander";
import type { CliCommand } from "../command.ts";
import { integer } from "../flags/values.ts";
import { addVerbNames } from "../grammar/names.ts";
import { PROFILE_FLAG, PROFILE_HELP, selectProfile } from "../profiles/selection.ts";
import { DEFAULT_REGISTRY, openRegistry } from "../schemas/open_registry.ts";
import { throwAsFailure } from "../schemas/registry_failure.ts";
import { addRegistryFlags, ownRegistryFlag } from "../schemas/registry_flags.ts";
import { gatherReference, schemaTypeArgument, versionArgument } from "../schemas/schema_flags.ts";
import {
  checkSchema,
  compatibilityLevel,
  deleteSchemas,
  listSchemas,
  printReport,
  registerSchema,
  type SchemasFlags,
  type SchemasVerb,
  showSchema,
} from "../schemas/verbs.ts";

const SUBJECT = "--subject <name>";
const VERSION = "--schema-version <n>";

export const schemas: CliCommand = {
  name: "schemas",
  examples: [
    "odradek schemas list",
    "odradek schemas register orders-value --file order.avsc",
    "odradek schemas check orders-value --file order.avsc",
    "odradek schemas show orders-value --schema-version 1",
  ],
  describe(program, terminal) {
    const verb = (name: string, summary: string, carryOut: SchemasVerb): Command =>
      addRegistryFlags(program.command(name), `the registry (default: ${DEFAULT_REGISTRY})`)
        .description(summary)
        .option(PROFILE_FLAG, PROFILE_HELP)
        .option("--json", "output as JSON")
        .action(async (flags: SchemasFlags & { readonly profile?: string }) => {
          const choice = { name: flags.profile, ownAddress: ownRegistryFlag(flags) };
          const registry = await openRegistry(flags, await selectProfile(choice, terminal));
          const report = await carryOut(registry, flags).catch(throwAsFailure);
          printReport(report, flags, terminal);
        });
    verb("list", "list the subjects, or the versions of one", listSchemas)
      .option(SUBJECT, "list the versions of this subject")
      .option("--prefix <text>", "only subjects that start with this")
      .option("--deleted", "include soft-deleted subjects and versions");
    verb("show", "print a schema", showSchema)
      .option(SUBJECT, "the subject")
      .option(VERSION, "a version of the subject (default: latest)", versionArgument)
      .option("--id <n>", "the schema id, instead of a subject", integer)
      .option("--deleted", "include soft-deleted versions");
    addFileFlags(verb("register", "add a schema as the next version of a subject", registerSchema));
    addFileFlags(verb("check", "check whether a schema is compatible; exit 1 if not", checkSchema));
    verb("delete", "soft-delete a subject, or one of its versions", deleteSchemas)
      .requiredOption(SUBJECT, "the subject")
      .option(VERSION, "only this version: a number, or latest", versionArgument)
      .option("--permanent", "also remove the schemas; records that use them become unreadable");
    verb("compatibility", "print or set the compatibility level", compatibilityLevel)
      .option(SUBJECT, "the subject (default: the global level)")
      .option(
        "--set <level>",
        "NONE, or BACKWARD, FORWARD or FULL with optional _TRANSITIVE",
        level,
      );
    addVerbNames(program, "--subject");
  },
};

function addFileFlags(command: Command): void {
  command
    .requiredOption(SUBJECT, "the subject, such as orders-value")
    .requiredOption("--file <path>", "the schema: .avsc, .proto or .json; - is standard input")
    .option(
      "--schema-type <type>",
      "avro, protobuf or json (default: by file name)",
      schemaTypeArgument,
    )
    .option(
      "--reference <name=subject:n>",
      "a version that it refers to; repeatable",
      gatherReference,
    )
    .option("--normalize", "ignore differences in order that have no meaning");
}

function level(text: string): string {
  if (isCompatibilityLevel(text.toUpperCase())) return text.toUpperCase();
  throw new InvalidArgumentError(`It must be one of ${COMPATIBILITY_LEVELS.join(", ")}.`);
}
