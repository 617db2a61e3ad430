// A registry of npm packages that only this machine sees. It holds what is published to it, and
// fetches all others from the registry that npm is configured for.

import { type ChildProcess, fork } from "node:child_process";
import { existsSync } from "node:fs";
import { mkdir, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { removeFolder } from "../../harness/folders.ts";
import { freePort } from "../../harness/ports.ts";
import { runCommand } from "../../harness/run_command.ts";

const VERDACCIO = "verdaccio@6.10.4";
const SCOPE = "@odradek";
const QUIET = ["--no-audit", "--no-fund", "--loglevel=error"];

export interface Registry extends AsyncDisposable {
  /** What the `.npmrc` of a project says that uses it. */
  readonly npmrc: string;
  readonly url: string;
}

/** `cache`: a folder in which the program and packages of others stay from run to run. */
export async function startRegistry(cache: string): Promise<Registry> {
  const program = await installVerdaccio(cache);
  const storage = join(cache, "storage");
  // What an earlier run has published.
  await removeFolder(join(storage, SCOPE));
  const others = (await runCommand("npm", ["config", "get", "registry"])).trim();
  const port = await freePort();
  const config = join(cache, "verdaccio.json");
  await writeFile(config, JSON.stringify(configuration(storage, others)));
  const args = ["--config", config, "--listen", `127.0.0.1:${port}`];
  const child = fork(program, args, { execArgv: [], stdio: ["ignore", "ignore", "pipe", "ipc"] });
  await started(child);
  return {
    url: `http://127.0.0.1:${port}/`,
    // It takes any token; npm publishes nothing without one.
    npmrc: `registry=http://127.0.0.1:${port}/\n//127.0.0.1:${port}/:_authToken=any\n`,
    async [Symbol.asyncDispose]() {
      const ended = new Promise((resolve) => child.once("exit", resolve));
      if (child.kill()) await ended;
    },
  };
}

function configuration(storage: string, others: string): object {
  return {
    storage,
    uplinks: { others: { url: others, timeout: "60s" } },
    packages: {
      [`${SCOPE}/*`]: { access: "$all", publish: "$all" },
      "**": { access: "$all", proxy: "others" },
    },
    web: { enable: false },
    log: { type: "stdout", level: "error" },
  };
}

async function installVerdaccio(cache: string): Promise<string> {
  const folder = join(cache, VERDACCIO);
  const isComplete = join(folder, "complete");
  if (!existsSync(isComplete)) {
    await mkdir(folder, { recursive: true });
    const flags = ["--no-save", "--ignore-scripts", ...QUIET];
    await runCommand("npm", ["install", "--prefix", folder, ...flags, VERDACCIO]);
    await writeFile(isComplete, "");
  }
  return join(folder, "node_modules", "verdaccio", "bin", "verdaccio");
}

async function started(child: ChildProcess): Promise<void> {
  let said = "";
  child.stderr?.on("data", (chunk: Buffer) => (said += chunk.toString()));
  await new Promise<void>((resolve, reject) => {
    child.once("message", () => resolve());
    child.once("exit", () => reject(new Error(`The registry did not start:\n${said}`)));
  });
}
