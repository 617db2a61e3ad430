// odradek completion SHELL: prints a completion script, which calls this command for candidates.

import { Argument } from "commander";
import type { CliCommand, CommandEntry } from "../command.ts";
import { complete } from "../completion/candidates.ts";
import { COMPLETION_SCRIPTS } from "../completion/scripts.ts";

const SETUP = `
Setup:
  bash  add to ~/.bashrc:                 eval "$(odradek completion bash)"
  zsh   add to ~/.zshrc, after compinit:  eval "$(odradek completion zsh)"
  fish  run once:  odradek completion fish > ~/.config/fish/completions/odradek.fish`;

export function completionOf(commands: readonly CommandEntry[]): CliCommand {
  return {
    name: "completion",
    hasProgress: true,
    describe(program, terminal) {
      program
        .addArgument(new Argument("<shell>", "the shell").choices(Object.keys(COMPLETION_SCRIPTS)))
        .argument("[words...]", "used by the script: the arguments up to the cursor, after --")
        .addHelpText("after", SETUP)
        .action(async (shell: keyof typeof COMPLETION_SCRIPTS, words: string[]) => {
          if (words.length === 0) return terminal.write(COMPLETION_SCRIPTS[shell]);
          const found = await complete(commands, words, terminal);
          if (found === "files") return terminal.print("files");
          terminal.print("words");
          for (const { word, help } of found) terminal.print(`${word}\t${help}`);
        });
    },
  };
}
