// odradek dead-letters: shows the records that consumers gave up, and resends them to where they
// come from.

import type { Command } from "commander";
import type { CliCommand } from "../command.ts";
import { addChoiceFlags } from "../dead_letters/choice.ts";
import type { DeadLettersFlags, DeadLettersVerb } from "../dead_letters/context.ts";
import { listLetters } from "../dead_letters/list.ts";
import { resendLetters } from "../dead_letters/resend.ts";
import { showLetters } from "../dead_letters/show.ts";
import { addConnectionFlags, connection } from "../flags/connection.ts";
import { gatherProperty, integer } from "../flags/values.ts";
import { addVerbNames } from "../grammar/names.ts";
import { addRegistryFlags } from "../schemas/registry_flags.ts";
import type { Terminal } from "../terminal.ts";

export const deadLetters: CliCommand = {
  name: "dead-letters",
  hasProgress: true,
  examples: [
    "odradek dead-letters list orders.dead",
    "odradek dead-letters show orders.dead --source-partition 2 --max-messages 1",
    "odradek dead-letters resend orders.dead --reason timeout --execute",
  ],
  describe(program, terminal) {
    const verb = (name: string, summary: string, carryOut: DeadLettersVerb): Command => {
      const command = program.command(name).description(summary);
      addConnectionFlags(command);
      command.requiredOption("--topic <name>", "the dead-letter topic");
      return addChoiceFlags(command).action((flags: DeadLettersFlags) =>
        run(flags, terminal, carryOut),
      );
    };
    verb("list", "count records by source and failure reason", listLetters).option(
      "--json",
      "output as JSON",
    );
    const show = verb("show", "print full records, as `consume` does", showLetters);
    addRegistryFlags(show, "print records with a schema id as JSON, using this registry")
      .option("--max-messages <n>", "exit after this many records", integer)
      .option("--key-deserializer <name>", "key format: string, json, hex, integer, long, …")
      .option("--value-deserializer <name>", "value format; same choices as for keys")
      .option(
        "--formatter-property <key=value>",
        "formatter property, such as print.headers=false; repeatable",
        gatherProperty,
      )
      .option("--json", "print each record as a JSON line");
    verb("resend", "resend records to their source partitions", resendLetters)
      .option("--execute", "resend the records; the default is a dry run")
      .option("--keep-timestamps", "keep event time; retention may delete old records at once")
      .option("--dry-run", "only count the records")
      .option("--json", "output as JSON");
    addVerbNames(program, "--topic");
  },
};

async function run(
  flags: DeadLettersFlags,
  terminal: Terminal,
  carryOut: DeadLettersVerb,
): Promise<void> {
  const { cluster, profile } = await connection({ ...flags }, { terminal });
  await using _ = cluster;
  await carryOut({ cluster, flags, terminal, profile });
}
