// Installs the packages of package-lock.json unless they are present, so that a fresh clone needs
// no step before `npm start`, `npm test` or a task.

import { spawnSync } from "node:child_process";
import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { requireNode } from "../../packages/cli/launcher/requirements.mjs";
import { npmCommand } from "./npm.mjs";

export const ROOT = fileURLToPath(new URL("../..", import.meta.url));

/**
 * Returns whether it ran npm. Exits if npm fails, or if this Node.js cannot run a clone.
 * @param {{ withDev: boolean, root?: string }} options `withDev`: also what tests and tasks need
 */
export function install({ withDev, root = ROOT }) {
  requireNode({ isSource: true });
  const locked = packagesOf(join(root, "package-lock.json"));
  // npm writes this file last, so an interrupted `npm ci` leaves none.
  const present = packagesOf(join(root, "node_modules", ".package-lock.json"));
  const isStale = [...present].some(([path, one]) => one.version !== locked.get(path)?.version);
  const missing = [...locked].filter(([path, one]) => path && !one.optional && !present.has(path));
  const canRun = !isStale && missing.every(([, one]) => one.dev);
  if (canRun && (!withDev || missing.length === 0)) return false;
  console.error("Installing dependencies from package-lock.json …");
  // `npm ci` would delete the packages of a node that `npm start` is running.
  const command = canRun ? ["install", "--no-save"] : ["ci"];
  const args = [...command, withDev ? "--include=dev" : "--omit=dev", "--ignore-scripts"];
  const { error, status } = spawnSync(...npmCommand(args), { cwd: root, stdio: ["ignore", 2, 2] });
  if (status === 0) return true;
  const remedy = error ? `install npm (${error.message})` : "check that the registry is reachable";
  console.error(`odradek: npm ${command[0]} failed: ${remedy}`);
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
