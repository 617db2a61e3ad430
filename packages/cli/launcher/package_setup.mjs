// Gives the installed npm package `odradek` its private Node.js. That cannot be a dependency: npm
// would link its `node` into the application, whose own scripts would then run on it.

import { join } from "node:path";
import { cacheFolder } from "./cache_folder.mjs";
import { accessSync, constants, existsSync, readFileSync } from "./fs.mjs";
import { findRuntime, isNewEnough, isOlder, NODE_MAJOR_MIN, packagedNode } from "./runtime.mjs";

/** @typedef {import("./runtime_download.mjs").Pin} Pin */

const NODE_HEAD = "#!/usr/bin/env node\n";
/** Still JavaScript, for package managers that pass the file to Node.js. */
const SHELL_HEAD = `#!/bin/sh
":" //; exec sh "$(dirname "$(readlink -f "$0")")/odradek" "$@"
`;

/**
 * The install script. Afterwards the command needs no network and no writable folder.
 * @param {string} root the folder of the package
 */
export async function setUpPackage(root) {
  const { ODRADEK_NODE, npm_config_omit: omitted = "" } = process.env;
  const { npm_config_os: os = process.platform, npm_config_cpu: cpu = process.arch } = process.env;
  if (os !== "win32") await startWithShell(root);
  const pin = readPin(root, `${os}-${cpu}`);
  if (pin === undefined || ODRADEK_NODE || omitted.includes("optional")) return;
  await install(pin, builtFolder(root));
}

/**
 * Windows needs the command's first line to name Node.js. Elsewhere a shell is better: it detects
 * nohup, and needs no Node.js on PATH.
 * @param {string} root
 */
async function startWithShell(root) {
  const { rename, writeFile } = await import("node:fs/promises");
  const bin = join(root, "bin", "odradek.mjs");
  const text = readFileSync(bin, "utf8").replace(NODE_HEAD, () => SHELL_HEAD);
  // The file may be a hard link into pnpm's store.
  await writeFile(`${bin}.new`, text, { mode: 0o755 });
  await rename(`${bin}.new`, bin);
}

/**
 * Runs before a command, in case install scripts were disabled or the download failed.
 * @param {string} root the folder of the package
 */
export async function ensureRuntime(root) {
  const built = builtFolder(root);
  const pin = readPin(root, `${process.platform}-${process.arch}`);
  if (pin === undefined || process.env["ODRADEK_NODE"]) return;
  if (packagedNode(built)?.version === pin.version) return;
  if (isNewEnough()) {
    if (process.argv[2] !== "start" || !isOlder(process.versions.node, pin.version)) return;
    const problem = `Node.js ${process.versions.node} is older than the pinned ${pin.version}`;
    return console.error(`odradek: ${problem}: update it, or run: ${setupCommand(root)}`);
  }
  const cache = isWritable(join(built, "node_modules")) ? undefined : cacheFolder();
  const folder = cache === undefined ? built : join(cache, `node-${pin.version}`);
  await install(pin, folder).catch((error) => {
    throw new Error(
      `Node.js ${process.versions.node} is too old, and ${pin.version} could not be installed: ` +
        `${error.message}\nSet ODRADEK_NODE to the path of Node.js ${NODE_MAJOR_MIN}, or run ` +
        `as the package's owner, with access to the npm registry: ${setupCommand(root)}`,
    );
  });
  if (folder !== built) process.env["ODRADEK_NODE"] = findRuntime(folder);
}

/** @param {Pin} pin @param {string} folder */
async function install(pin, folder) {
  const target = join(folder, "node_modules", pin.name);
  if (existsSync(target)) return;
  console.error(`odradek: downloading Node.js ${pin.version} to ${target} (only once) …`);
  const { downloadRuntime } = await import("./runtime_download.mjs");
  await downloadRuntime(pin, target);
}

/** @param {string} root @param {string} platform @returns {Pin | undefined} */
function readPin(root, platform) {
  return JSON.parse(readFileSync(join(builtFolder(root), "runtime.json"), "utf8"))[platform];
}

/** @param {string} root */
function builtFolder(root) {
  return join(root, "dist", "package");
}

/** @param {string} root */
function setupCommand(root) {
  return `node "${join(root, "bin", "setup.mjs")}"`;
}

/** @param {string} folder */
function isWritable(folder) {
  try {
    accessSync(folder, constants.W_OK);
    return true;
  } catch {
    return false;
  }
}
