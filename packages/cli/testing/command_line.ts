// Parses a command line as `odradek` does, without running the command.

import { Command } from "commander";
import { VerbCommand } from "../grammar/verbs.ts";
import { commandNamed } from "../registry.ts";
import { leaves } from "./leaves.ts";
import { MemoryTerminal } from "./memory_terminal.ts";

/** Returns the flags that the command would get. Throws the error of wrong usage. */
export async function parseCommandLine(args: readonly string[]): Promise<Record<string, unknown>> {
  const entry = commandNamed(args[0] ?? "");
  if (entry === undefined) throw new Error(`unknown command '${args[0]}'`);
  const silent = { writeOut: () => undefined, writeErr: () => undefined };
  const program = new Command("odradek").exitOverride().configureOutput(silent);
  const noun = program.command(entry.name).aliases(entry.aliases ?? []);
  (await entry.load()).describe(noun, new MemoryTerminal());
  const parsed = Promise.withResolvers<Record<string, unknown>>();
  for (const [, leaf] of leaves(noun, entry.name)) {
    leaf.action(() => parsed.resolve(leaf instanceof VerbCommand ? noun.opts() : leaf.opts()));
  }
  await program.parseAsync(args, { from: "user" });
  return await parsed.promise;
}
