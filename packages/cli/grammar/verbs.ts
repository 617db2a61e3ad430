// Declares each action of a Kafka tool once, as a verb and as a flag: `topics create orders`
// is `topics --create --topic orders`. The noun parses the flags of both forms. A verb only checks
// that they belong to it, and sets its action flag and its names.

import { editDistance } from "@odradek/base/texts/edit_distance";
import { shellWord } from "@odradek/base/texts/shell_word";
import { Command, Option } from "commander";
import { applyNames, isGiven, type NameArgument, optionOf, pathOf, setFlag } from "./names.ts";

/** A flag of the noun, or one with its own spelling and help under this verb. */
export type VerbFlag = string | readonly [usage: string, help: string];

export interface VerbNames extends NameArgument {
  readonly help: string;
}

export interface Verb {
  readonly help: string;
  readonly names?: VerbNames;
  /** A flag that no verb lists belongs to all of them. */
  readonly flags?: readonly VerbFlag[];
  /** The value of an action flag that has one, such as `<pattern>`. */
  readonly value?: string;
}

/** By name, such as "reset-offsets". */
export type Verbs = Readonly<Record<string, Verb>>;

/** A verb that accepts only its own options, although its noun parses them. */
export class VerbCommand extends Command {}

/** Adds the verbs and their action flags. Call it after adding all other flags of the noun. */
export function addVerbs<Flags>(
  noun: Command,
  verbs: Verbs,
  run: (flags: Flags) => Promise<void>,
): void {
  for (const [name, { help, value }] of Object.entries(verbs)) {
    noun.option(value === undefined ? `--${name}` : `--${name} ${value}`, help);
  }
  const action = (): Promise<void> => run(noun.opts() as Flags);
  for (const name of Object.keys(verbs)) noun.addCommand(verbOf(noun, verbs, name).action(action));
  for (const option of noun.options) {
    const users = usersOf(option, verbs);
    const isSpecific = users.length > 0 && users.length <= 2 && !(option.name() in verbs);
    if (!isSpecific || users.length === Object.keys(verbs).length) continue;
    option.description = `with --${users.join(" or --")}: ${option.description}`;
  }
  noun.usage("<verb> [name] [options]").allowExcessArguments().helpCommand(true).action(action);
  noun.hook("preAction", (_, called) => {
    if (called === noun) checkWithoutVerb(noun, verbs);
  });
}

function verbOf(noun: Command, verbs: Verbs, name: string): Command {
  const { help, names, flags = [] } = verbs[name] as Verb;
  const command = new VerbCommand(name).copyInheritedSettings(noun).description(help);
  // The argument is optional for the parser, since a flag can replace it.
  if (names !== undefined) {
    command.argument(`[${names.usage.slice(1, -1)}]`, names.help).usage(`${names.usage} [options]`);
  }
  for (const flag of flags) {
    const option = optionOf(noun, longOf(flag));
    const [usage, text] = typeof flag === "string" ? [option.flags, option.description] : flag;
    command.addOption(Object.assign(new Option(usage, text), { parseArg: option.parseArg }));
  }
  for (const option of noun.options) {
    if (usersOf(option, verbs).length === 0) command.addOption(option);
  }
  return command.allowExcessArguments().hook("preAction", () => {
    rejectForeignFlags(command, noun, verbs);
    const given = [...reclaimNames(command, noun), ...command.args];
    applyNames(given, names, { command, owner: noun });
    if (optionOf(noun, `--${name}`).isBoolean()) setFlag(noun, `--${name}`);
  });
}

function longOf(flag: VerbFlag): string {
  return typeof flag === "string" ? flag : flag[0].replace(/ .*/, "");
}

/** The verbs that an option is restricted to; empty if it belongs to all. */
function usersOf({ long }: Option, verbs: Verbs): string[] {
  return Object.entries(verbs)
    .filter(([name, { flags = [], names }]) =>
      [`--${name}`, names?.flag, ...flags.map(longOf)].includes(long),
    )
    .map(([name]) => name);
}

/** Ignoring such a flag would be dangerous: `groups delete billing --dry-run` must not delete. */
function rejectForeignFlags(command: Command, noun: Command, verbs: Verbs): void {
  for (const option of noun.options.filter((one) => isGiven(noun, one))) {
    const users = usersOf(option, verbs);
    if (users.length === 0 || users.includes(command.name())) continue;
    const owners = `${noun.name()} ${users.join(", ")}`;
    command.error(`error: ${option.long} does not apply to ${command.name()}, only to ${owners}`);
  }
}

/** In `groups describe --state billing`, the noun has parsed the name as an optional value. */
function reclaimNames(command: Command, noun: Command): string[] {
  return command.options.flatMap((option) => {
    const value: unknown = noun.getOptionValue(option.attributeName());
    if (!option.isBoolean() || typeof value !== "string") return [];
    noun.setOptionValueWithSource(option.attributeName(), true, "cli");
    return [value];
  });
}

function checkWithoutVerb(noun: Command, verbs: Verbs): void {
  const [word] = noun.args;
  if (word === undefined) {
    if (!noun.options.some((option) => isGiven(noun, option))) noun.help({ error: true });
    return;
  }
  const all = Object.keys(verbs);
  const action = all.find((name) => isGiven(noun, optionOf(noun, `--${name}`)));
  if (action !== undefined) {
    const line = [pathOf(noun), action, ...noun.args.map(shellWord)].join(" ");
    const remedy =
      verbs[action]?.names === undefined ? "" : `: a name follows a verb, as in ${line}`;
    noun.error(`error: too many arguments for --${action}${remedy}`);
  }
  const near = all.find((name) => editDistance(name, word) <= (word.length > 4 ? 2 : 1));
  const remedy = near === undefined ? `: expected ${all.join(", ")}` : ` (Did you mean ${near}?)`;
  noun.error(`error: unknown verb '${word}'${remedy}`);
}
