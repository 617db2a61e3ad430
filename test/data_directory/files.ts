// Packs and unpacks data directories.

import { readdir } from "node:fs/promises";
import { join } from "node:path";
import { runCommand } from "../harness/run_command.ts";

/** Returns the first directory in `folder`. */
export async function unpack(archive: string, folder: string): Promise<string> {
  await runCommand("tar", ["-xzf", archive, "-C", folder]);
  return join(folder, (await readdir(folder))[0] ?? "");
}

/** Needs GNU tar. Omits a node's text logs, and its ballast, which it writes again. */
export async function pack(archive: string, folder: string, names: string[]): Promise<void> {
  const options = ["--owner=0", "--group=0", "--numeric-owner", "--sort=name", "--sparse"];
  const omitted = ["--exclude=odradek-*.log", "--exclude=.odradek_ballast"];
  await runCommand("tar", [...options, ...omitted, "-czf", archive, "-C", folder, ...names]);
}
