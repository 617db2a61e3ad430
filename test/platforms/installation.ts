// The root package, installed for a machine in a project of its own.

import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { build } from "esbuild";
import { runCommand } from "../harness/run_command.ts";
import type { Machine } from "./machines.ts";
import { npm } from "./npm.ts";

const COMMAND_MS_MAX = 600_000;

export interface Installation extends Machine {
  readonly app: string;
  /** The script of the `odradek` command. */
  readonly bin: string;
  /** Keeps profiles and caches in the project. */
  readonly env: Readonly<Record<string, string>>;
  /** Runs the machine's Node.js in the project. Rejects with the output if it fails. */
  run(args: readonly string[], input?: string): Promise<string>;
}

export async function install(
  tarball: string,
  machine: Machine,
  app: string,
): Promise<Installation> {
  await writeFile(join(app, "package.json"), "{}");
  await npm(["install", ...machine.npmFlags, tarball], app);
  await build({
    entryPoints: [join(import.meta.dirname, "application.ts")],
    outfile: join(app, "application.mjs"),
    bundle: true,
    platform: "node",
    format: "esm",
    alias: { "@odradek/client": "odradek/client" },
    external: ["odradek"],
  });
  const env = {
    [process.platform === "win32" ? "APPDATA" : "HOME"]: app,
    XDG_CONFIG_HOME: "",
    NODE_COMPILE_CACHE: join(app, "cache"),
  };
  const [program, ...prefix] = machine.node;
  const run = (args: readonly string[], input = ""): Promise<string> => {
    const signal = AbortSignal.timeout(COMMAND_MS_MAX);
    return runCommand(program, [...prefix, ...args], { cwd: app, env, input, signal });
  };
  return { ...machine, app, bin: join(app, "node_modules/odradek/bin/odradek.mjs"), env, run };
}
