// From arguments to a command that has run: help, versions, and one line for whatever goes wrong.

import { Fault } from "@odradek/base";
import { VERSION } from "@odradek/base/version";
import { BrokerRefused } from "@odradek/client/refused";
import { Unsupported } from "@odradek/protocol/schema/codec";
import { Command, CommanderError } from "commander";
import type { CliCommand } from "./command.ts";
import { Failure } from "./failure.ts";
import { failureText, oneLine, showFailure } from "./failure_text.ts";
import { withColours } from "./printable.ts";
import { ProgressLine } from "./progress.ts";
import { commandNamed, COMMANDS } from "./registry.ts";
import type { Terminal } from "./terminal.ts";

/** The exit status. Bugs are thrown. */
export async function run(args: readonly string[], terminal: Terminal): Promise<number> {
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
  program.description("A Kafka-compatible broker and its tools");
  program.version(`odradek ${VERSION}`, "--version", "show the version");
  speakPlainly(program, terminal);
  const asked = args[0] === "help" ? args[1] : args[0];
  const entryAsked = asked === undefined ? undefined : commandNamed(asked);
  const chosen = await entryAsked?.load();
  for (const entry of COMMANDS) {
    const command = program.command(entry.name).summary(entry.summary).description(entry.summary);
    command.aliases(entry.aliases ?? []);
    if (entry === entryAsked && chosen !== undefined) {
      chosen.describe(command, terminal);
      command.addHelpText("after", () => examplesText(chosen, terminal));
    }
    speakPlainly(command, terminal);
  }
  return { program, chosen };
}

function examplesText({ examples = [] }: CliCommand, { paint }: Terminal): string {
  if (examples.length === 0) return "";
  return ["", paint("title", "Examples:"), ...examples.map((one) => `  ${one}`)].join("\n");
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
  command.configureHelp({ styleTitle: (title) => terminal.paint("title", title) });
  for (const verb of command.commands) speakPlainly(verb, terminal);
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
  if (message.includes("'--undelete'") && commandLine(call).endsWith(" topics")) {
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
