// Runs a program of `programs/` that prints one line for each line of input.

import { join } from "node:path";
import { mavenClasses } from "../harness/java/maven.ts";
import { runCommand } from "../harness/run_command.ts";

/** `library` is the Maven artifact that the program uses. */
export async function javaVerdicts(
  program: string,
  library: string,
  lines: readonly string[],
): Promise<string[]> {
  const args = [
    "-cp",
    await mavenClasses([library]),
    join(import.meta.dirname, "programs", program),
  ];
  const signal = AbortSignal.timeout(60_000 + lines.length);
  const output = await runCommand("java", args, { signal, input: `${lines.join("\n")}\n` });
  return output.trimEnd().split("\n");
}
