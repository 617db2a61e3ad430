// Finds the completions of a command line in the commands' own declarations. It never connects to
// a cluster. The placeholder of a value, such as `<file>`, determines what is offered for it.

import { type Argument, Command, type Option } from "commander";
import type { CommandEntry } from "../command.ts";
import { VerbCommand } from "../grammar/verbs.ts";
import { ProfileStore } from "../profiles/store.ts";
import type { Terminal } from "../terminal.ts";

export interface CompletionCandidate {
  readonly word: string;
  readonly help: string;
}

/** With "files", the shell completes a path. */
export type Completions = "files" | readonly CompletionCandidate[];

interface CursorContext {
  readonly command: Command;
  /** The number of the command's positional arguments before the cursor. */
  readonly position: number;
  /** The flag that may take the next word as a value. */
  readonly option?: Option | undefined;
  readonly needsValue?: boolean | undefined;
}

const PATH_PLACEHOLDER = /^(file|path|folder|directory|properties|report)$/;

/** The last of `words` is being typed. For `--flag=value`, the candidates are only the values. */
export async function complete(
  commands: readonly CommandEntry[],
  words: readonly string[],
  terminal: Terminal,
): Promise<Completions> {
  const before = words.slice(words[0] === "help" ? 1 : 0, -1);
  const program = new Command("odradek").option("--version", "show the version");
  for (const { name, aliases = [], summary, load } of commands) {
    const command = program.command(name).aliases(aliases).description(summary);
    if (isNamed(command, before[0])) (await load()).describe(command, terminal);
  }
  const last = words.at(-1) ?? "";
  const [, flag, typed = last] = /^(--[^=]+)=(.*)$/.exec(last) ?? [];
  let context = before.reduce<CursorContext>(advance, { command: program, position: 0 });
  if (flag !== undefined) context = { ...advance(context, flag), needsValue: true };
  const found = await candidatesAt(context, typed, terminal);
  return found === "files" ? found : found.filter(({ word }) => word.startsWith(typed));
}

function isNamed(command: Command, word = ""): boolean {
  return command.name() === word || command.aliases().includes(word);
}

/** A verb also accepts the flags of its command. */
function optionsOf(command: Command): Option[] {
  return [...command.options, ...(command.parent?.parent ? optionsOf(command.parent) : [])];
}

function advance(context: CursorContext, word: string): CursorContext {
  const { command, position, option, needsValue } = context;
  if (word.startsWith("-") && !needsValue) {
    const next = optionsOf(command).find(
      (one) => [one.long, one.short].includes(word) && (one.required || one.optional),
    );
    return { command, position, option: next, needsValue: next?.required };
  }
  if (option) return { command, position, option: option.variadic ? option : undefined };
  const verb = command.commands.find((one) => isNamed(one, word));
  return verb ? { command: verb, position: 0 } : { command, position: position + 1 };
}

async function candidatesAt(
  { command, position, option, needsValue }: CursorContext,
  typed: string,
  terminal: Terminal,
): Promise<Completions> {
  if (needsValue) return option ? await valuesOf(option, terminal) : [];
  if (typed.startsWith("-")) return flagsOf(command);
  if (option) return await valuesOf(option, terminal);
  if (command.commands.length > 0) {
    if (position > 0) return [];
    return command.commands.map((one) => candidate(one.name(), one.description()));
  }
  const argument = command.registeredArguments.find((one, i) => i === position || one.variadic);
  return argument ? await valuesOf(argument, terminal) : flagsOf(command);
}

function flagsOf(command: Command): CompletionCandidate[] {
  const flags = new Map([["--help", "show the help"]]);
  const options = command instanceof VerbCommand ? command.options : optionsOf(command);
  for (const { long, hidden, description } of options) {
    if (long !== undefined && !hidden) flags.set(long, description);
  }
  return Array.from(flags, ([flag, help]) => candidate(flag, help));
}

async function valuesOf(of: Option | Argument, { environment }: Terminal): Promise<Completions> {
  const placeholder = "flags" in of ? (/[<[](\w+)/.exec(of.flags)?.[1] ?? "") : of.name();
  if (PATH_PLACEHOLDER.test(placeholder)) return "files";
  const values =
    placeholder === "profile" ? await new ProfileStore(environment).names() : of.argChoices;
  return (values ?? []).map((word) => candidate(word, ""));
}

function candidate(word: string, help: string): CompletionCandidate {
  return { word, help: help.replaceAll(/\s+/g, " ") };
}
