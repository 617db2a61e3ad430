// Lists the commands, with the Kafka tools that they replace, and the --help of each.

import type { CommandEntry } from "@odradek/cli/command";
import { VerbCommand } from "@odradek/cli/grammar/verbs";
import { COMMAND_GROUPS, COMMANDS } from "@odradek/cli/registry";
import { leaves } from "@odradek/cli/testing/leaves";
import { MemoryTerminal } from "@odradek/cli/testing/memory_terminal";
import { Command } from "commander";
import { table } from "./table.ts";

export async function commandSections(): Promise<string[]> {
  const rows = COMMAND_GROUPS.flatMap(({ title, commands }) => [
    [`**${title}**`, "", ""],
    ...commands.map(({ name, summary, tools = [] }) => {
      const names = tools.map((one) =>
        typeof one === "string" ? one : `${one.tool} (${one.verb})`,
      );
      return [`[\`${name}\`](#${name})`, summary, names.join(", ")];
    }),
  ]);
  const sections = await Promise.all(COMMANDS.map(sectionOf));
  return [table(["command", "purpose", "also runs as"], rows), ...sections];
}

async function sectionOf({ name, summary, load }: CommandEntry): Promise<string> {
  const { describe, examples = [] } = await load();
  const command = new Command("odradek").command(name).description(summary);
  describe(command, new MemoryTerminal());
  const helps = leaves(command, name)
    // The verbs have all flags of Kafka's form.
    .filter(([, leaf]) => !leaf.commands.some((verb) => verb instanceof VerbCommand))
    .map(([, leaf]) => helpOf(leaf));
  return `### ${name}\n\n\`\`\`text\n${[...helps, examples.join("\n")].join("\n").trim()}\n\`\`\``;
}

function helpOf(leaf: Command): string {
  let text = "";
  leaf.configureHelp({ helpWidth: 110, showGlobalOptions: !(leaf instanceof VerbCommand) });
  leaf.configureOutput({ writeOut: (part) => void (text += part) }).outputHelp();
  return text;
}
