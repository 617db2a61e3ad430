// Packages as npm would publish them, and projects that have nothing else.

import { mkdir, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { npmCommand } from "../../scripts/launch/npm.mjs";
import { root } from "../harness/folders.ts";
import { runCommand } from "../harness/run_command.ts";

const QUIET = ["--loglevel=error", "--no-audit", "--no-fund"];
export const LIBRARIES = ["client", "serdes", "streams", "kafkajs", "testing"];

/** Tarballs of packages that were built. Returns their paths. */
export async function pack(names: readonly string[], folder: string): Promise<string[]> {
  const workspaces = names.map((name) => `--workspace=packages/${name}`);
  const args = ["pack", "--json", `--pack-destination=${folder}`, ...workspaces];
  const printed = await runCommand(...npmCommand([...args, ...QUIET]), { cwd: root });
  const packed: unknown = JSON.parse(printed);
  const all = Array.isArray(packed) ? packed : Object.values(packed as object);
  return (all as { readonly filename: string }[]).map(({ filename }) =>
    join(folder, filename.replace(/^@odradek\//, "odradek-")),
  );
}

/** Installs the tarballs in a new project. `flags`: more of npm's. */
export async function installProject(
  folder: string,
  tarballs: readonly string[],
  flags: readonly string[] = [],
): Promise<void> {
  await mkdir(folder, { recursive: true });
  await writeFile(join(folder, "package.json"), '{ "private": true, "type": "module" }');
  const install = ["install", "--prefer-offline", "--ignore-scripts", ...flags, ...QUIET];
  await runCommand(...npmCommand([...install, ...tarballs]), { cwd: folder });
}
