// Python environments for the programs of tests and tasks.

import { join } from "node:path";
import { runCommand } from "../run_command.ts";

/** A task selects an older version only for a library that has no build for this one. */
export const PYTHON_VERSION = "3.15";

/** Runs `pythonVERSION` from PATH. */
export function runPython(args: readonly string[], version = PYTHON_VERSION): Promise<string> {
  // pyenv runs only the commands of its selected version.
  return runCommand(`python${version}`, args, { env: { PYENV_VERSION: version } });
}

/** The executable of the environment that `installVenv` has created. */
export function pythonIn(folder: string): string {
  return join(folder, "venv", "bin", "python");
}

export async function installVenv(
  folder: string,
  packages: readonly string[],
  version = PYTHON_VERSION,
): Promise<void> {
  await runPython(["-m", "venv", join(folder, "venv")], version);
  const flags = ["--quiet", "--disable-pip-version-check", "--no-compile"];
  await runCommand(pythonIn(folder), ["-m", "pip", "install", ...flags, ...packages]);
}
