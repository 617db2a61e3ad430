// Positional names, as in `consume orders`. A name sets one of the command's flags, so the command
// reads only flags, and Kafka's spelling keeps working.

import type { EventEmitter } from "node:events";
import type { Command, Option } from "commander";

export interface NameArgument {
  /** As in help: `<topic>` is required, `[topic]` is optional, `<topics...>` takes several. */
  readonly usage: string;
  /** The flag that a name stands for. Either of them can be given, but not both. */
  readonly flag: string;
  /**
   * The names go to `names` of the flags, because the flag means something else, such as a regular
   * expression.
   */
  readonly isApart?: true;
  /** Flags that make a required name unnecessary, and cannot be combined with one. */
  readonly alternatives?: readonly string[];
}

/** What `isApart` adds to the flags. */
export interface NamesFlag {
  readonly names?: readonly string[] | undefined;
}

/**
 * Lets a name stand for one of the command's flags. The parser does not know it as an argument, so
 * the action still gets only the flags.
 */
export function addNameArgument(command: Command, argument: NameArgument): void {
  // `applyNames` requires the name or the flag.
  const option = optionOf(command, argument.flag).makeOptionMandatory(false);
  if (!argument.isApart) option.description += `; same as ${argument.usage}`;
  command.usage(`${argument.usage} [options]`).allowExcessArguments();
  command.hook("preAction", () => applyNames(command.args, argument, { command, owner: command }));
}

/** Adds a name to the verbs that have `flag`, or only to `verbs`. It is required if the flag is. */
export function addVerbNames(noun: Command, flag: string, verbs?: readonly string[]): void {
  for (const verb of noun.commands) {
    const option = verb.options.find(({ long }) => long === flag);
    if (option === undefined || verbs?.includes(verb.name()) === false) continue;
    const usage = option.mandatory ? `<${option.name()}>` : `[${option.name()}]`;
    addNameArgument(verb, { usage, flag });
  }
}

interface NameTarget {
  /** The command that was called. */
  readonly command: Command;
  /** The command that parses the flags. */
  readonly owner: Command;
}

/** Sets the flag that the names stand for. Reports missing, excess and conflicting names. */
export function applyNames(
  names: readonly string[],
  argument: NameArgument | undefined,
  { command, owner }: NameTarget,
): void {
  const max = argument === undefined ? 0 : argument.usage.includes("...") ? Infinity : 1;
  if (names.length > max) {
    const usage = `${pathOf(command)} ${command.usage()}`;
    command.error(`error: too many arguments: '${names[max]}' does not fit ${usage}`);
  }
  if (argument === undefined) return;
  const { usage, flag, isApart, alternatives = [] } = argument;
  const given = [flag, ...alternatives].find((one) => isGiven(owner, optionOf(owner, one)));
  if (names.length === 0) {
    if (given !== undefined || !usage.startsWith("<")) return;
    const others = alternatives.length === 0 ? "" : `, or ${alternatives.join(" or ")}`;
    command.error(`error: missing ${usage}: use ${pathOf(command)} ${usage}${others}`);
  }
  if (given !== undefined) {
    command.error(`error: '${names[0]}' cannot be combined with ${given}: use only one of them`);
  }
  if (names.includes("")) command.error(`error: an empty string is not valid as ${usage}`);
  if (names.length > 1 && !areAdjacent(names, owner)) {
    const list = names.map((name) => `'${name}'`).join(", ");
    command.error(
      `error: the names ${list} are separated by a flag: write names together, and repeat a flag ` +
        "for each of its values",
    );
  }
  const unique = [...new Set(names)];
  if (isApart) owner.setOptionValue("names", unique);
  else for (const name of unique) setFlag(owner, flag, name);
}

/** In `groups reset-offsets billing --topic orders invoices`, the last word is not a group. */
function areAdjacent(names: readonly string[], owner: Command): boolean {
  let root = owner;
  while (root.parent !== null) root = root.parent;
  const words = root.args.filter((word) => word !== "--" || names.includes(word));
  const takesValue = (word?: string) =>
    owner.options.some((one) => one.required && one.long === word);
  return words.some(
    (_, at) => !takesValue(words[at - 1]) && names.every((name, i) => words[at + i] === name),
  );
}

/** Acts as if the flag had been typed, so that its parser and its listeners run. */
export function setFlag(command: Command, flag: string, value?: string): void {
  // Commander's types omit that a command is an EventEmitter.
  (command as unknown as EventEmitter).emit(`option:${optionOf(command, flag).name()}`, value);
}

export function optionOf(command: Command, flag: string): Option {
  const option = command.options.find(({ long }) => long === flag);
  if (option === undefined) throw new Error(`${pathOf(command)} does not declare ${flag}`);
  return option;
}

export function isGiven(command: Command, option: Option): boolean {
  return command.getOptionValueSource(option.attributeName()) === "cli";
}

/** Such as "odradek topics create". */
export function pathOf(command: Command): string {
  return command.parent === null ? command.name() : `${pathOf(command.parent)} ${command.name()}`;
}
