// Lists the commands, with the Kafka tools that they replace, and the --help of each.

import { COMMANDS } from "@odradek/cli/registry";
import { leaves } from "@odradek/cli/testing/leaves";
import { MemoryTerminal } from "@odradek/cli/testing/memory_terminal";
import { Command } from "commander";
import { table } from "./table.ts";

export async function commandSections(): Promise<string[]> {
  const rows = COMMANDS.map(({ name, summary, tools = [] }) => {
    const names = tools.map((one) => (typeof one === "string" ? one : `${one.tool} (${one.verb})`));
    return [`[\`${name}\`](#${name})`, summary, names.join(", ")];
  });
  const sections = COMMANDS.map(async ({ name, summary, load }) => {
    const { describe, examples = [] } = await load();
    const command = new Command("odradek").command(name).description(summary);
    const terminal = new MemoryTerminal();
    describe(command, terminal);
    for (const [, leaf] of leaves(command, name)) {
      leaf.configureHelp({ helpWidth: 110, showGlobalOptions: true });
      leaf.configureOutput({ writeOut: (text) => terminal.print(text) }).outputHelp();
    }
    return `### ${name}\n\n\`\`\`text\n${(terminal.output + examples.join("\n")).trim()}\n\`\`\``;
  });
  return [table(["command", "purpose", "also runs as"], rows), ...(await Promise.all(sections))];
}
