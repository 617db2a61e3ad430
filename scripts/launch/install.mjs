// Installs what the lock file names, if it is not there yet. A fresh clone needs no step before
// `npm start`, `npm test` or any script.

import { spawn } from "node:child_process";
import { existsSync, readdirSync, rmSync, statSync } from "node:fs";
import { constants } from "node:os";
import { join } from "node:path";
import { npmCommand } from "../../packages/cli/launcher/npm.mjs";
import { packagedNode } from "../../packages/cli/launcher/runtime.mjs";
import { probeRuntime } from "../../packages/cli/launcher/runtime_probe.mjs";
import { isInstalled, markInstalled } from "./installed.mjs";
import { linkPackages } from "./links.mjs";
import { handOver, lock, unlock } from "./lock.mjs";
import { warm } from "./warm.mjs";

/** @typedef {import("./installed.mjs").Purpose} Purpose */

const WHAT = "Installing dependencies from package-lock.json (first run only)";
/** Somebody who looks at a terminal sees it go on; a log gets a line now and then. */
const TOLD_MS = { terminal: 1000, log: 15_000 };
const IS_WINDOWS = process.platform === "win32";
const ERASE = "\r\x1b[K";
const SIGNALS = /** @type {const} */ (["SIGINT", "SIGTERM", "SIGHUP"]);

/**
 * Ends the process if that is not possible.
 * @param {string} root folder with package-lock.json
 * @param {Purpose} purpose
 */
export async function install(root, purpose = "developing") {
  const isDone = () => isInstalled(root, purpose);
  if (isDone()) return;
  const path = lockOf(root);
  // Two scripts started together must not install at once: the later one waits for the earlier.
  if (!await lock(path, isDone)) return;
  let exitCode = 0;
  try {
    linkPackages(root);
    if (!isDone()) exitCode = await runNpm(root, purpose);
  } finally {
    unlock(path);
  }
  if (exitCode !== 0) process.exit(exitCode);
}

/** @param {string} root */
function lockOf(root) {
  return join(root, ".installing");
}

/**
 * Returns the exit status.
 * @param {string} root
 * @param {Purpose} purpose
 */
async function runNpm(root, purpose) {
  // `npm ci` empties node_modules, and Windows cannot delete the Node.js that runs from there.
  const isInUse = IS_WINDOWS && process.execPath.startsWith(join(root, "node_modules"));
  const command = isInUse ? ["install", "--no-save"] : ["ci"];
  const flags = ["--ignore-scripts", "--no-audit", "--no-fund", "--no-progress"];
  // Whoever wants no such packages in production still means to run the tests.
  if (purpose === "developing") flags.push("--include=dev");
  const child = spawn(...npmCommand([...command, "--loglevel=error", ...flags]), {
    cwd: root,
    stdio: ["ignore", "pipe", "pipe"],
    // A group of its own, so that all of it can be killed: `npm` may be a wrapper that starts npm.
    detached: !IS_WINDOWS,
  });
  // It goes on when this process is killed, and nobody else may install meanwhile.
  if (child.pid !== undefined) handOver(lockOf(root), child.pid);
  // Standard output stays for what was asked for.
  const progress = showProgress(root);
  for (const stream of [child.stdout, child.stderr]) stream.on("data", progress.write);
  /** @type {Set<NodeJS.Signals>} */
  const heard = new Set();
  const stop = (/** @type {NodeJS.Signals} */ signal) => {
    heard.add(signal);
    killGroup(child);
  };
  for (const signal of SIGNALS) process.on(signal, stop);
  const [status, error] = await new Promise((resolve) => {
    child.on("error", (failure) => resolve([1, failure]));
    child.on("close", (code, signal) => resolve([code ?? 1, signal]));
  });
  handOver(lockOf(root), process.pid);
  progress.end();
  const [signal] = heard;
  if (signal !== undefined) {
    console.error("Interrupted: the next start retries the installation");
    empty(join(root, "node_modules"));
    return 128 + constants.signals[signal];
  }
  for (const signal of SIGNALS) process.off(signal, stop);
  if (status === 0) {
    markInstalled(root, purpose);
    unlinkBrokenRuntime(root);
    warm(root, compileCache(root));
  } else if (error instanceof Error) console.error(`Cannot run npm: ${error.message}`);
  else console.error("npm ci failed: see above, and check that the npm registry is reachable");
  return status;
}

/**
 * npm puts the pinned Node.js on the PATH of this clone's scripts. If it does not run, they could
 * neither explain that nor use another one.
 * @param {string} root
 */
function unlinkBrokenRuntime(root) {
  const pinned = packagedNode(root);
  if (pinned === undefined || "version" in probeRuntime(pinned.path)) return;
  rmSync(join(root, "node_modules", ".bin", "node"), { force: true });
}

/**
 * Asked to end, npm unpacks everything first, only to take it away again: a minute in which Ctrl-C
 * seems to do nothing.
 * @param {import("node:child_process").ChildProcess} npm
 */
function killGroup({ pid }) {
  if (pid === undefined) return;
  try {
    process.kill(IS_WINDOWS ? pid : -pid, "SIGKILL");
  } catch {
    // It has just ended.
  }
}

/** npm would take a package that is half there for a whole one. @param {string} folder */
function empty(folder) {
  if (!existsSync(folder)) return;
  for (const name of readdirSync(folder)) {
    rmSync(join(folder, name), { recursive: true, force: true });
  }
}

/** @param {string} root */
function showProgress(root) {
  const isTerminal = process.stderr.isTTY === true;
  const beganMs = Date.now();
  const show = () => {
    const seconds = Math.round((Date.now() - beganMs) / 1000);
    const megabytes = Math.round(sizeOf(join(root, "node_modules")) / 1e6);
    const line = `${WHAT} … ${seconds} s, ${megabytes} MB`;
    process.stderr.write(isTerminal ? ERASE + line : `${line}\n`);
  };
  process.stderr.write(`${WHAT} …${isTerminal ? "" : "\n"}`);
  const timer = setInterval(show, isTerminal ? TOLD_MS.terminal : TOLD_MS.log);
  return {
    /** @param {Buffer} text */
    write: (text) => process.stderr.write(isTerminal ? `${ERASE}${text}` : text),
    end: () => {
      clearInterval(timer);
      if (isTerminal) process.stderr.write("\n");
    },
  };
}

/** @param {string} folder @returns {number} */
function sizeOf(folder) {
  try {
    return readdirSync(folder, { withFileTypes: true }).reduce((sum, entry) => {
      const path = join(folder, entry.name);
      if (entry.isDirectory()) return sum + sizeOf(path);
      return entry.isFile() ? sum + statSync(path).size : sum;
    }, 0);
  } catch {
    // npm has just moved it.
    return 0;
  }
}

/**
 * Where compiled code is kept.
 * @param {string} root
 */
export function compileCache(root) {
  return join(root, "node_modules", ".cache", "v8");
}
