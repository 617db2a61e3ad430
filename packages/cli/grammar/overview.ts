// The help of `odradek` itself: the commands, grouped by task.

import type { CommandEntry, CommandGroup } from "../command.ts";
import type { Paint } from "../looks.ts";

const WIDTH = 80;
const USAGE = "Usage: odradek <command> [verb] [name] [options]";

/** Fits a screen of 80 by 40. It describes the main commands, and only names the others. */
export function briefOverview(groups: readonly CommandGroup[], paint: Paint): string[] {
  const isMain = (entry: CommandEntry): boolean => entry.isMain === true;
  const main = groups.flatMap(({ commands }) => commands.filter(isMain));
  const indent = Math.max(...main.map(({ name }) => name.length)) + 4;
  const sections = groups.flatMap(({ title, commands }) => {
    const others = commands.filter((one) => !isMain(one)).map(({ name }) => name);
    return [
      paint("title", title),
      ...commands.filter(isMain).flatMap(({ name, summary }) => row(name, summary, indent)),
      ...(others.length === 0 ? [] : row("", `also: ${others.join(", ")}`, indent)),
    ];
  });
  const footer = "See odradek <command> --help, or odradek --help --all for every command.";
  return [USAGE, "", ...sections, "", footer];
}

/** Has a line for every command, with its alias. */
export function fullOverview(groups: readonly CommandGroup[], paint: Paint): string[] {
  const indent = 24;
  const sections = groups.flatMap(({ title, commands }) => [
    "",
    paint("title", title),
    ...commands.flatMap(({ name, aliases = [], summary }) =>
      row([name, ...aliases].join("|"), summary, indent),
    ),
  ]);
  return [
    USAGE,
    "",
    "A Kafka-compatible broker and its tools. The flags of Kafka's tools work too:",
    "odradek topics --create --topic orders is odradek topics create orders.",
    "",
    paint("title", "Options:"),
    ...row("--version", "show the version", indent),
    ...row("-h, --help", "show the help; on a terminal, add --all for this list", indent),
    "",
    paint("title", "Commands:"),
    ...sections,
  ];
}

/** A term, and its text wrapped in a column. A long term gets a line of its own. */
function row(term: string, text: string, indent: number): string[] {
  const parts = text.match(new RegExp(`\\S.{0,${WIDTH - indent - 1}}(?= |$)`, "g")) ?? [];
  const lines = parts.map((part) => " ".repeat(indent) + part);
  const head = `  ${term}`;
  if (head.length + 2 > indent) return [head, ...lines];
  return lines.with(0, head.padEnd(indent) + parts[0]);
}
