// Packs this checkout, and fetches the packages of other platforms.

import { mkdir } from "node:fs/promises";
import { join } from "node:path";
import { npmCommand } from "../../scripts/launch/npm.mjs";
import { runCommand } from "../harness/run_command.ts";

const FLAGS = ["--ignore-scripts", "--no-audit", "--no-fund", "--prefer-offline"];

export function npm(args: readonly string[], cwd: string): Promise<string> {
  return runCommand(...npmCommand([...args, ...FLAGS]), { cwd });
}

/** Returns the tarball's path. `source` is a directory, or a name with a version. */
export async function pack(source: string, folder: string): Promise<string> {
  const printed = await npm(["pack", source, "--loglevel=error"], folder);
  return join(folder, printed.trim().split("\n").at(-1) ?? "");
}

export async function unpack(source: string, folder: string): Promise<void> {
  await mkdir(folder, { recursive: true });
  await runCommand("tar", [
    "-xzf",
    await pack(source, folder),
    "--strip-components=1",
    "-C",
    folder,
  ]);
}
