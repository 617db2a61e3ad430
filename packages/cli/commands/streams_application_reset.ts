// odradek streams-application-reset: makes a stopped Kafka Streams application reprocess its input
// (kafka-streams-application-reset).

import { systemClock } from "@odradek/base";
import { Admin } from "@odradek/client";
import { hiddenTopicsOf } from "@odradek/operations/apply/checks";
import { Option } from "commander";
import type { CliCommand } from "../command.ts";
import { addConnectionFlags, connection } from "../flags/connection.ts";
import { addResetTargetFlags } from "../flags/reset_targets.ts";
import { addNameArgument } from "../grammar/names.ts";
import { warnOfUnknown } from "../operations/unknown.ts";
import { resetApplication } from "../streams/application/reset.ts";
import { type ApplicationFlags, checkApplicationFlags } from "../streams/application/flags.ts";
import type { Terminal } from "../terminal.ts";

export const streamsApplicationReset: CliCommand = {
  name: "streams-application-reset",
  examples: [
    "odradek streams-application-reset word-counts --input-topics lines --dry-run",
    "odradek streams-application-reset word-counts --input-topics lines",
  ],
  describe(program, terminal) {
    addConnectionFlags(program);
    program
      .option("--application-id <id>", "the application.id")
      .option("--input-topics <list>", "topics to reset, by default to the earliest offset", names)
      .option("--intermediate-topics <list>", "topics to skip to their end", names)
      .option("--internal-topics <list>", "delete only these internal topics (default: all)", names)
      .addOption(new Option("--config-file <file>").conflicts("commandConfig").hideHelp());
    addResetTargetFlags(program);
    program
      .option("--force", "remove members that have stopped but whose sessions have not expired")
      .option("--allow-partial", "delete the state of @odradek/streams even if inputs are missing")
      .option("--dry-run", "only show what would be reset and deleted")
      .option("--json", "output as JSON");
    addNameArgument(program, { usage: "<application-id>", flag: "--application-id" });
    program.action((flags: ApplicationFlags) => run(flags, terminal));
  },
};

/** Parses a comma-separated list; a repeated flag adds to it. */
function names(text: string, before: readonly string[] | undefined): string[] {
  const added = text.split(",").map((name) => name.trim());
  return [...new Set([...(before ?? []), ...added])].filter((name) => name !== "");
}

async function run(flags: ApplicationFlags, terminal: Terminal): Promise<void> {
  checkApplicationFlags(flags);
  const { cluster } = await connection({ commandConfig: flags.configFile, ...flags }, { terminal });
  await using _ = cluster;
  // An internal topic that is hidden from this user is not deleted.
  warnOfUnknown(await hiddenTopicsOf(cluster, `${flags.applicationId}-`), terminal);
  const admin = new Admin(cluster);
  await resetApplication({ cluster, admin, flags, terminal, now: () => systemClock.now() });
}
