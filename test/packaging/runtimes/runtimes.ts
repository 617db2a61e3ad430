// The JavaScript runtimes that the client supports. Deno and Bun come from their npm packages.

import { existsSync, globSync } from "node:fs";
import { mkdir } from "node:fs/promises";
import { join } from "node:path";
import { root } from "../../harness/folders.ts";
import { runCommand } from "../../harness/run_command.ts";

export interface Runtime {
  readonly name: string;
  /** What npm installs; undefined for the running Node.js. */
  readonly from?: string;
  /** The executable in `node_modules`, as a pattern. */
  readonly executable: string;
  /** Before the program. */
  readonly flags: readonly string[];
}

export const RUNTIMES: readonly Runtime[] = [
  { name: "Node", executable: process.execPath, flags: [] },
  { name: "Deno", from: "deno@2.9.6", executable: "@deno/*/deno", flags: ["run", "--allow-all"] },
  { name: "Bun", from: "bun@1.5.0", executable: "@oven/bun-*/bin/bun", flags: [] },
];

const cache = join(root, "node_modules", ".cache", "runtimes");

/** Path of the executable, which is installed once. */
export async function installRuntime({ name, from, executable }: Runtime): Promise<string> {
  if (from === undefined) return executable;
  const folder = join(cache, name);
  const find = () => globSync(join(folder, "node_modules", executable)).find(existsSync);
  const there = find();
  if (there !== undefined) return there;
  await mkdir(folder, { recursive: true });
  const flags = ["--no-save", "--ignore-scripts", "--no-audit", "--no-fund", "--loglevel=error"];
  await runCommand("npm", ["install", "--prefix", folder, ...flags, from]);
  const found = find();
  if (found === undefined) throw new Error(`${from} has nothing for ${process.platform}`);
  return found;
}
