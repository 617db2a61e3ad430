// From arguments to a command that has run: help, versions, and one line for whatever goes wrong.

import { Fault } from "@odradek/base";
import { VERSION } from "@odradek/base/version";
import { BrokerRefused } from "@odradek/client/refused";
import { Unsupported } from "@odradek/protocol/schema/codec";
import { Command, CommanderError } from "commander";
import type { CliCommand } from "./command.ts";
import { Failure } from "./failure.ts";
import { failureText, oneLine, showFailure } from "./failure_text.ts";
import { pathOf } from "./grammar/names.ts";
import { briefOverview, fullOverview } from "./grammar/overview.ts";
import { withColours } from "./printable.ts";
import { ProgressLine } from "./progress.ts";
import { COMMAND_GROUPS, commandNamed, COMMANDS } from "./registry.ts";
import type { Terminal } from "./terminal.ts";

/** The exit status. Bugs are thrown. */
export async function run(given: readonly string[], terminal: Terminal): Promise<number> {
  // The parser's own `help topics create` would ignore the verb.
  const args = given[0] === "help" ? [...given.slice(1), "--help"] : given;
  const { program, chosen } = await programFor(args, terminal);
  try {
    using _ = chosen?.hasProgress === true ? undefined : new ProgressLine(terminal, {});
    await program.parseAsync([...args], { from: "user" });
    return 0;
  } catch (error) {
    return explain(error, terminal, { program, args });
  }
}

/** Knows all commands by name, and everything of the one that is asked for. */
async function programFor(args: readonly string[], terminal: Terminal): Promise<{
  readonly program: Command;
  readonly chosen: CliCommand | undefined;
}> {
  const program = new Command("odradek");
  program.version(`odradek ${VERSION}`, "--version", "show the version");
  speakPlainly(program, terminal);
  // A pipe gets the full help, so that `--help | grep` finds every command and flag.
  const isBrief = args.length === 0 || (terminal.isOutputSeen && !args.includes("--all"));
  program.helpInformation = () => {
    const overview = isBrief ? briefOverview : fullOverview;
    return `${overview(COMMAND_GROUPS, terminal.paint).join("\n")}\n`;
  };
  const entryAsked = commandNamed(args[0] ?? "");
  const chosen = await entryAsked?.load();
  for (const entry of COMMANDS) {
    const command = program.command(entry.name).summary(entry.summary).description(entry.summary);
    command.aliases(entry.aliases ?? []);
    if (entry === entryAsked && chosen !== undefined) {
      chosen.describe(command, terminal);
      addExamples(command, chosen.examples ?? [], terminal);
    }
    speakPlainly(command, terminal);
    if (isBrief && hasActionFlags(command)) hideFlags(command);
  }
  return { program, chosen };
}

function hasActionFlags({ commands: [verb], options }: Command): boolean {
  return options.some((option) => option.name() === verb?.name());
}

/** Leaves the verbs in a noun's help, without the flags of Kafka's form. */
function hideFlags(noun: Command): void {
  noun.configureHelp({ ...noun.configureHelp(), visibleOptions: () => [] });
  const path = pathOf(noun);
  noun.addHelpText("after", [
    "",
    `Flags of a verb: ${path} <verb> --help`,
    `Kafka's flags:   ${path} --help --all`,
  ].join("\n"));
}

/** A verb shows those examples of its command that use it. */
function addExamples(command: Command, all: readonly string[], terminal: Terminal): void {
  const examples = all.filter((one) => `${one} `.startsWith(`${pathOf(command)} `));
  if (examples.length === 0) return;
  const title = terminal.paint("title", "Examples:");
  command.addHelpText("after", ["", title, ...examples.map((one) => `  ${one}`)].join("\n"));
  for (const verb of command.commands) addExamples(verb, examples, terminal);
}

/** Errors are thrown, and texts go where everything goes. */
function speakPlainly(command: Command, terminal: Terminal): void {
  command.exitOverride();
  command.configureOutput({
    writeOut: (text) => terminal.write(withColours(text)),
    writeErr: (text) => terminal.remark(text.trimEnd().split("\n")),
    // Told once, by `explain`.
    outputError: () => undefined,
    // What the terminal paints is to stay.
    getOutHasColors: () => true,
  });
  command.configureHelp({ styleTitle: (title) => terminal.paint("title", title), subcommandTerm });
  for (const verb of command.commands) speakPlainly(verb, terminal);
}

/** A verb with its names, such as `create <topics...>`. */
function subcommandTerm(verb: Command): string {
  const names = verb.usage().replace(/ ?\[options\]/, "").trim();
  return `${[verb.name(), ...verb.aliases()].join("|")} ${names}`.trimEnd();
}

/** What was called, and how. */
interface Call {
  readonly program: Command;
  readonly args: readonly string[];
}

function explain(error: unknown, terminal: Terminal, call: Call): number {
  if (error instanceof CommanderError) {
    const isAnswer = error.code === "commander.helpDisplayed" ||
      error.code === "commander.version" || error.code === "commander.help";
    if (!isAnswer) terminal.remark(withRemedy(oneLine(error.message), call), "bad");
    return error.exitCode;
  }
  if (error instanceof Failure) {
    if (error.message === "") return error.exitCode;
    if (error.to === "stdout") showFailure(terminal, error.lines, call.args.includes("--json"));
    else terminal.remark(error.lines, "bad");
    return error.exitCode;
  }
  if (error instanceof Fault || error instanceof BrokerRefused || error instanceof Unsupported) {
    terminal.remark(failureText(error), "bad");
    return 1;
  }
  throw error;
}

/** Where the library has not guessed what was meant, help tells what there is. */
function withRemedy(message: string, call: Call): string {
  // The library would suggest --delete.
  if (message.includes("'--undelete'") && commandLine(call).startsWith("odradek topics")) {
    return "error: unknown option '--undelete'; restore from a backup with odradek restore --topic";
  }
  if (message.includes("Did you mean")) return message;
  return `${message.replace(/\.$/, "")}; see ${commandLine(call)} --help`;
}

/** The commands that the arguments begin with, such as "odradek transactions list". */
function commandLine({ program, args }: Call): string {
  let command = program;
  let line = program.name();
  for (const arg of args) {
    const verb = command.commands.find((one) => [one.name(), ...one.aliases()].includes(arg));
    if (verb === undefined) break;
    command = verb;
    line += ` ${arg}`;
  }
  return line;
}
