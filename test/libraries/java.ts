// Runs a program of `programs/` that prints one line for each line of input.

import { join } from "node:path";
import { runCommand } from "../harness/run_command.ts";

/** `folder` is where `mavenClasses` has installed the program's libraries. */
export async function javaVerdicts(
  program: string,
  folder: string,
  lines: readonly string[],
): Promise<string[]> {
  const args = ["-cp", join(folder, "jars", "*"), join(import.meta.dirname, "programs", program)];
  const signal = AbortSignal.timeout(60_000 + lines.length);
  const output = await runCommand("java", args, { signal, input: `${lines.join("\n")}\n` });
  return output.trimEnd().split("\n");
}
