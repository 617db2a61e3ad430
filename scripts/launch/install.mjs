// Installs the packages of package-lock.json unless they are present, so that a fresh clone needs
// no step before `npm start`, `npm test` or a task.

import { spawn } from "node:child_process";
import { once } from "node:events";
import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { requireNode } from "../../packages/cli/launcher/requirements.mjs";
import { npmCommand } from "./npm.mjs";

export const ROOT = fileURLToPath(new URL("../..", import.meta.url));

const LOCK_WAIT_MS = 3_600_000;
const SIGNALS = /** @type {const} */ (["SIGINT", "SIGTERM"]);

/**
 * Returns whether anything was missing. Exits if npm fails, or if this Node.js cannot run a clone.
 * @param {{ withDev: boolean, root?: string }} options `withDev`: also what tests and tasks need
 */
export async function install({ withDev, root = ROOT }) {
  requireNode({ isSource: true });
  if (npmArguments(root, withDev) === undefined) return false;
  console.error("Installing dependencies from package-lock.json …");
  // Two commands must not install at once. SQLite has the only file lock in Node.js, and the kernel
  // releases it when its process dies.
  const { DatabaseSync } = process.getBuiltinModule("node:sqlite");
  const lock = new DatabaseSync(join(root, ".installing"), { timeout: LOCK_WAIT_MS });
  try {
    lock.exec("BEGIN EXCLUSIVE");
    const args = npmArguments(root, withDev);
    if (args !== undefined) await runNpm(root, [...args, "--ignore-scripts"]);
    return true;
  } finally {
    lock.close();
  }
}

/**
 * @param {string} root
 * @param {boolean} withDev
 * @returns {string[] | undefined} undefined if nothing is missing or outdated
 */
function npmArguments(root, withDev) {
  const locked = packagesOf(join(root, "package-lock.json"));
  // npm writes this file last, so an interrupted `npm ci` leaves none.
  const present = packagesOf(join(root, "node_modules", ".package-lock.json"));
  const isStale = [...present].some(([path, one]) => one.version !== locked.get(path)?.version);
  // The list can be wrong, as after a package was deleted or in a hard-linked copy of the folder.
  const isInstalled = (/** @type {string} */ path) =>
    present.has(path) && existsSync(join(root, path));
  const missing = [...locked].filter(([path, one]) => path && !one.optional && !isInstalled(path));
  if (!isStale && missing.every(([, one]) => one.dev && !withDev)) return undefined;
  const includesDev = withDev || [...present.values()].some((one) => one.dev);
  // `npm ci` would delete the packages of a node that is running from this clone.
  const command = present.size === 0 ? ["ci"] : ["install", "--no-save"];
  return [...command, includesDev ? "--include=dev" : "--omit=dev"];
}

/**
 * @param {string} root
 * @param {string[]} args
 */
async function runNpm(root, args) {
  // An interrupted npm deletes packages for a while, so this process keeps the lock until it exits.
  const forward = (/** @type {NodeJS.Signals} */ signal) => npm.kill(signal);
  for (const signal of SIGNALS) process.on(signal, forward);
  const npm = spawn(...npmCommand(args), { cwd: root, stdio: ["ignore", 2, 2] });
  const [status, , error] = await once(npm, "exit").catch((cause) => [1, null, cause]);
  for (const signal of SIGNALS) process.off(signal, forward);
  if (status === 0 && !npm.killed) return;
  const remedy = error ? `install npm (${error.message})` : "check that the registry is reachable";
  console.error(`odradek: npm ${args[0]} ${npm.killed ? "was interrupted" : `failed: ${remedy}`}`);
  process.exit(1);
}

/**
 * @param {string} lockFile
 * @returns {Map<string, { version?: string, dev?: boolean, optional?: boolean }>} by folder
 */
function packagesOf(lockFile) {
  if (!existsSync(lockFile)) return new Map();
  return new Map(Object.entries(JSON.parse(readFileSync(lockFile, "utf8")).packages));
}
