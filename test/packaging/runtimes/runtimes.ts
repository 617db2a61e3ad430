// The runtimes of JavaScript on which the client runs, as their makers publish them on npm.

import { existsSync, globSync } from "node:fs";
import { mkdir } from "node:fs/promises";
import { join } from "node:path";
import { RUNTIMES as NODE_PACKAGES } from "../../../packages/cli/launcher/runtime.mjs";
import { root } from "../../harness/folders.ts";
import { runCommand } from "../../harness/run_command.ts";

export interface Runtime {
  readonly name: string;
  /** What npm installs. */
  readonly from: string;
  /** The executable in `node_modules`, as a pattern. */
  readonly executable: string;
  /** Before the program. */
  readonly flags: readonly string[];
}

const nodePackage = NODE_PACKAGES.get(`${process.platform}-${process.arch}`) ?? "node-bin";
const NODE_VERSIONS = ["22.15", "22", "24", "26"];

export const RUNTIMES: readonly Runtime[] = [
  ...NODE_VERSIONS.map((version) => ({
    name: `Node ${version}`,
    from: `${nodePackage}@${version}`,
    executable: `${nodePackage}/bin/node`,
    flags: [],
  })),
  { name: "Deno", from: "deno@2.9.6", executable: "@deno/*/deno", flags: ["run", "--allow-all"] },
  { name: "Bun", from: "bun@1.5.0", executable: "@oven/bun-*/bin/bun", flags: [] },
];

const cache = join(root, "node_modules", ".cache", "runtimes");

/** Path of the executable, which is installed once. */
export async function installRuntime({ name, from, executable }: Runtime): Promise<string> {
  const folder = join(cache, name.replace(" ", "-"));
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
