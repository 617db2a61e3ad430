// Runs a project of examples/ on the sources of this clone, or copies it with the packed packages.

import { spawn } from "node:child_process";
import { once } from "node:events";
import { existsSync, readdirSync, readFileSync } from "node:fs";
import { cp, rm } from "node:fs/promises";
import { basename, delimiter, dirname, join, resolve } from "node:path";
import { parseArgs } from "node:util";
import { CALLER_PID } from "../../packages/cli/launcher/restart.mjs";
import { temporaryFolder } from "../../test/harness/folders.ts";
import { pack } from "../../test/packaging/packed.ts";
import { root } from "../checks/sources.ts";
import { build } from "./build.ts";

const FOLDER = join(root, "examples");
const INSTALLED = new Set(["node_modules", ".packages", "target"]);
const PARENT_POLL_MS = 500;

/** These start their own broker, with the `odradek` on PATH. */
export const THROWAWAY_EXAMPLES: readonly string[] = ["pytest", "go_test", "junit"];

export const EXAMPLES: readonly string[] = readdirSync(FOLDER, { withFileTypes: true })
  .filter((entry) => entry.isDirectory())
  .map(({ name }) => name);

interface ExampleProject {
  /** The shell command that starts it in its folder. */
  readonly start: string;
  /** The workspaces that it depends on, such as `client`. */
  readonly packages: readonly string[];
}

export function readExample(name: string): ExampleProject {
  const manifest = join(FOLDER, name, "package.json");
  if (!existsSync(manifest)) return { start: "./start.sh", packages: [] };
  const { scripts, dependencies, devDependencies } = JSON.parse(readFileSync(manifest, "utf8"));
  const packages = Object.keys({ ...dependencies, ...devDependencies })
    .filter((dependency) => dependency.startsWith("@odradek/"))
    .map((dependency) => basename(dependency));
  return { start: scripts.start, packages };
}

/** The tarballs' names lose their version, so that a release changes no example's manifest. */
export async function copyExample(
  name: string,
  destination: string,
  tarballs: readonly string[],
): Promise<void> {
  const filter = (path: string): boolean => !INSTALLED.has(basename(path));
  await cp(join(FOLDER, name), destination, { recursive: true, filter });
  for (const tarball of tarballs) {
    await cp(tarball, join(destination, "vendor", basename(tarball).replace(/-\d.*/, ".tgz")));
  }
}

async function buildAndCopy(name: string, destination: string): Promise<void> {
  if (existsSync(destination)) fail(`${destination} already exists: name a new folder`);
  const { start, packages } = readExample(name);
  const usesNpm = packages.length > 0;
  const folder = await temporaryFolder("example");
  try {
    if (usesNpm) {
      console.log("Building and packing the packages");
      await build({ isChecked: true });
    }
    await copyExample(name, destination, usesNpm ? await pack(packages, folder) : []);
  } finally {
    await rm(folder, { recursive: true });
  }
  console.log(`Created ${destination}. Run there: ${usesNpm ? "npm install && npm start" : start}`);
}

async function startTemporaryBroker() {
  const { startBroker } = await import("@odradek/testing");
  const broker = await startBroker({ registry: true });
  console.log(`Temporary broker on ${broker.address}; set BOOTSTRAP_SERVERS to use your own`);
  return broker;
}

/** Returns the example's exit status. Its imports resolve to the workspaces of this clone. */
async function runInClone(name: string): Promise<number> {
  const { start, packages } = readExample(name);
  const startsBroker = packages.includes("testing") || THROWAWAY_EXAMPLES.includes(name);
  const hasBroker = process.env["BOOTSTRAP_SERVERS"] || startsBroker;
  await using broker = hasBroker ? undefined : await startTemporaryBroker();
  const env = {
    ...process.env,
    ...(broker && { BOOTSTRAP_SERVERS: broker.address, SCHEMA_REGISTRY_URL: broker.registryUrl }),
    PATH: [dirname(process.execPath), join(root, "bin"), process.env["PATH"]].join(delimiter),
    NODE_OPTIONS: `${process.env["NODE_OPTIONS"] ?? ""} --conditions=odradek`,
  };
  const cwd = join(FOLDER, name);
  const isWindows = process.platform === "win32";
  const command = isWindows ? start.replace(/^\.\//, "sh ") : `exec ${start}`;
  const child = spawn(command, { shell: true, cwd, env, stdio: "inherit" });
  // The broker must outlive the example, which commits its offsets when it shuts down.
  for (const signal of ["SIGINT", "SIGTERM"] as const) {
    process.on(signal, () => isWindows || child.kill(signal));
  }
  // npm forwards a signal only to its shell, which may exit without forwarding it.
  setInterval(() => {
    if (process.ppid !== CALLER_PID && !child.killed) child.kill();
  }, PARENT_POLL_MS).unref();
  const [code] = await once(child, "exit");
  return code ?? 1;
}

function fail(message: string): never {
  console.error(message);
  process.exit(2);
}

if (import.meta.main) {
  const options = { copy: { type: "string" } } as const;
  const { values, positionals } = parseArgs({ options, allowPositionals: true });
  const name = positionals.join(" ");
  if (!EXAMPLES.includes(name)) {
    fail(`Usage: npm run example -- NAME [--copy FOLDER]\nNames: ${EXAMPLES.join(", ")}`);
  }
  if (values.copy === undefined) process.exitCode = await runInClone(name);
  // npm runs scripts in the root, and keeps the user's directory in INIT_CWD.
  else await buildAndCopy(name, resolve(process.env["INIT_CWD"] ?? ".", values.copy));
}
