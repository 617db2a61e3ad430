// Installs Python packages into a virtual environment.

import { join } from "node:path";
import { runCommand } from "../harness/run_command.ts";

/** The interpreter that has the packages of `folder`. */
export function pythonIn(folder: string): string {
  return join(folder, "venv", "bin", "python");
}

export async function installPython(folder: string, packages: readonly string[]): Promise<void> {
  await runCommand("python3", ["-m", "venv", join(folder, "venv")]);
  const flags = ["--quiet", "--disable-pip-version-check", "--no-compile"];
  await runCommand(pythonIn(folder), ["-m", "pip", "install", ...flags, ...packages]);
}
