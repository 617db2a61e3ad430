// Runs an operator's commands against a site, in this process.

import { textOf } from "../../harness/commands.ts";
import type { RunState } from "../run_state.ts";
import type { Site } from "../site.ts";

export interface CommandSite extends Site {
  /** The flags that connect a command. Default: the operator's addresses. */
  readonly connection?: readonly string[];
}

const OUTPUT_SHOWN = 1500;

/** The output ends with `exit N` if the command fails. `line` is split at spaces. */
export function outputOf(site: CommandSite, line: string, ...more: string[]): Promise<string> {
  const { connection = ["--bootstrap-server", site.operator.addresses] } = site;
  return textOf(...line.split(" "), ...more, ...connection);
}

/** Logs and returns the output, and rejects if the command fails. */
export async function command(
  run: RunState,
  site: CommandSite,
  [line = "", ...more]: readonly string[],
): Promise<string> {
  const output = await outputOf(site, line, ...more);
  if (/^exit \d/m.test(output)) throw new Error(`odradek ${line}:\n${output}`);
  logCommand(run, line, output);
  return output;
}

export function logCommand(run: RunState, line: string, output: string): void {
  run.log(`odradek ${line}\n${output.slice(0, OUTPUT_SHOWN).trimEnd()}`);
}
