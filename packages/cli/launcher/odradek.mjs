#!/usr/bin/env node
// The executable: restarts Node.js with the settings that must precede its start. A node gets only
// the permissions that it needs, which limits the damage of a bug but is not a sandbox.

import { availableParallelism } from "node:os";
import { dirname, join, resolve } from "node:path";
import { fileURLToPath } from "node:url";
import { checkArguments } from "./arguments.mjs";
import { cacheFolder } from "./cache_folder.mjs";
import { existsSync, mkdirSync, readFileSync } from "./fs.mjs";
import { enterStartDirectory, logDirs } from "./log_dirs.mjs";
import { isSource, sourceCache, STORE_ROOT_KEYS } from "./prelude.mjs";
import { NO_NODE_ON_WINDOWS } from "./requirements.mjs";
import { CALLER_PID, restartNode, V8_FLAGS } from "./restart.mjs";
import { readSettings } from "./settings.mjs";
import { threadLimitWarning } from "./thread_limit.mjs";

const startedMs = Math.round(performance.timeOrigin);
const here = dirname(fileURLToPath(import.meta.url));
const IMPORTS = new URL("imports.mjs", import.meta.url).href;
/** As in node/hosts.ts. */
const DEFAULT_REACTORS_MAX = 32;
const FEW_REACTORS = 8;

async function main() {
  const args = process.argv.slice(2);
  checkArguments(args);
  if (args[0] === "start") enterStartDirectory();
  const cache = process.env["NODE_COMPILE_CACHE"] ?? compileCache();
  const flags = [...V8_FLAGS, ...(isSource ? ["--conditions=odradek"] : [])];
  const ofStart = argumentsOfStart(args);
  const isStart = ofStart?.every((arg) => arg !== "--help" && arg !== "-h") ?? false;
  if (isStart && process.platform === "win32") throw new Error(NO_NODE_ON_WINDOWS);
  // Only the image sets this variable.
  if (process.env["ODRADEK_START_DIR"] && (isStart || args.includes("format"))) {
    const { checkOwnCommand } = await import("./container/own_command.mjs");
    const ofNode = isCluster(args) ? undefined : ofStart;
    const command = { program: process.argv[1] ?? "", args, ofNode };
    checkOwnCommand(command, { root: "/", env: process.env });
  }
  const isNode = ofStart !== undefined && isFileAndOverrides(ofStart);
  if (isSource || !isNode) flags.push(`--import=${IMPORTS}`);
  if (ofStart !== undefined && !isCluster(ofStart)) {
    // The node would first start its threads, and this launcher would create default directories.
    const { problem, values } = readSettings(ofStart, process.env);
    if (problem !== undefined) throw new Error(problem);
    // The main thread allocates little, so a larger young generation would only hold garbage.
    flags.push("--max-semi-space-size=2");
    const stores = STORE_ROOT_KEYS.flatMap((key) => values.get(key) || []).map((to) => resolve(to));
    // The loader of Yarn's Plug'n'Play calls process.binding, which the permission model forbids.
    if (process.versions["pnp"] === undefined) {
      const writable = [...logDirs(ofStart, process.env), ...stores, cache].filter(Boolean);
      flags.push(...permissions(writable));
      flags.push(...auditPermissions(values.get("odradek.audit.log.dir")));
    }
  }
  const poolSize = threadPoolSize(ofStart === undefined ? "" : reactors(ofStart));
  const warning = threadLimitWarning(poolSize);
  if (warning !== undefined) console.error(`odradek: ${warning}`);
  const command = isNode ? [entry("node_main"), "start", ...ofStart] : [entry("main"), ...args];
  restartNode([...flags, ...command], {
    NODE_COMPILE_CACHE: cache,
    UV_THREADPOOL_SIZE: String(poolSize),
    // Else each thread keeps free memory of its own, that no other may use.
    MALLOC_ARENA_MAX: process.env["MALLOC_ARENA_MAX"] ?? "2",
    // Kafka's names of the tools are links to this file.
    ODRADEK_PROGRAM: process.argv[1] ?? "",
    // By which a local cluster starts its nodes.
    ODRADEK_LAUNCHER: fileURLToPath(import.meta.url),
    ODRADEK_CALLER_PID: String(CALLER_PID),
    ODRADEK_STARTED_MS: process.env["ODRADEK_STARTED_MS"] ?? String(startedMs),
  });
}

/** @param {string} name a module of this package */
function entry(name) {
  return join(here, "..", isSource ? `${name}.ts` : `dist/bundle/cli/${name}.js`);
}

/**
 * Whether there are only overrides and at most one properties file.
 * @param {string[]} args what follows `start`
 */
function isFileAndOverrides(args) {
  let files = 0;
  for (let i = 0; i < args.length; i++) {
    if (args[i]?.startsWith("--override=")) continue;
    if (args[i] === "--override") i++;
    else files++;
    if (args[i]?.startsWith("-") ?? true) return false;
  }
  return files <= 1;
}

/**
 * What follows `start`, or Kafka's name for it; undefined: something else is asked for.
 * @param {string[]} args
 */
function argumentsOfStart(args) {
  if (/(^|\/)kafka-server-start(\.sh)?$/.test(process.argv[1] ?? "")) return args;
  return args[0] === "start" ? args.slice(1) : undefined;
}

/**
 * It starts other programs, its nodes: those have the permissions, it has none to keep.
 * @param {string[]} args what follows `start`
 */
function isCluster(args) {
  return args.some((arg) => arg === "--cluster" || arg.startsWith("--cluster="));
}

/**
 * The configured number of reactors: 0 without a broker, or if the file is unread; empty if unset.
 * @param {string[]} args what follows `start`
 */
function reactors(args) {
  const { values, isFileUnread } = readSettings(args, process.env);
  const isBroker = values.get("process.roles")?.includes("broker") ?? true;
  return isBroker && !isFileUnread ? values.get("odradek.reactors") ?? "" : "0";
}

/**
 * Disk operations wait in this pool. It has 12 threads more than one hung log directory can occupy:
 * 11 plus one per reactor, for each of three classes of operations.
 * @param {string} configuredReactors
 */
function threadPoolSize(configuredReactors) {
  const cores = availableParallelism();
  const ample = Math.min(Math.floor(cores / 2), DEFAULT_REACTORS_MAX);
  const byDefault = Math.max(1, Math.min(cores - 1, Math.max(FEW_REACTORS, ample)));
  const count = Number(configuredReactors) > 0 ? Number(configuredReactors) : byDefault;
  return Math.max(3 * (11 + count) + 12, Number(process.env["UV_THREADPOOL_SIZE"] ?? 0));
}

/** Where compiled code is kept from one start to the next. Empty disables the cache. */
function compileCache() {
  if (isSource) return sourceCache();
  const { version } = JSON.parse(readFileSync(join(here, "..", "package.json"), "utf8"));
  const folder = cacheFolder();
  return folder === undefined ? "" : join(folder, version);
}

/** @param {string[]} dirs */
function permissions(dirs) {
  const writable = dirs.flatMap((dir) => {
    const missing = makeDirectory(dir);
    return missing === undefined ? [dir] : [missing, dir];
  });
  return [
    "--permission",
    "--allow-net",
    "--allow-addons",
    "--allow-worker",
    "--allow-fs-read=*",
    ...writable.flatMap((dir) => [`--allow-fs-write=${dir}`, `--allow-fs-write=${dir}/*`]),
    // They warn of the permissions that are granted above.
    "--disable-warning=SecurityWarning",
    "--disable-warning=ExperimentalWarning",
  ];
}

/**
 * The node creates the audit directory itself, with private permissions.
 * @param {string | undefined} configured
 */
function auditPermissions(configured) {
  if (!configured) return [];
  const dir = resolve(configured);
  makeDirectory(dirname(dir));
  return [`--allow-fs-write=${dir}`, `--allow-fs-write=${dir}/*`];
}

/**
 * Under its permissions the node cannot make the folders above its own. Returns the first one that
 * cannot be made: the node may try again, and say in words why not.
 * @param {string} path
 * @returns {string | undefined}
 */
function makeDirectory(path) {
  if (existsSync(path)) return undefined;
  const missing = makeDirectory(dirname(path));
  if (missing !== undefined) return missing;
  try {
    // The mode of base/file_modes.ts.
    mkdirSync(path, 0o750);
    return undefined;
  } catch (error) {
    if (/** @type {NodeJS.ErrnoException} */ (error).code === undefined) throw error;
    return path;
  }
}

/** What is asked every few seconds is answered here. False: it takes the program. */
async function answered() {
  const [, program = "", command, ...args] = process.argv;
  if (command !== "health" || /(^|\/)kafka-[^/]*$/.test(program)) return false;
  const { askHealth, readHealthFlags } = await import("./health.mjs");
  const flags = readHealthFlags(args);
  if (flags === undefined) return false;
  const { isWell, line } = await askHealth(flags, process.env);
  console.log(line);
  process.exitCode = isWell ? 0 : 1;
  return true;
}

try {
  if (!await answered()) await main();
} catch (error) {
  console.error(`odradek: ${error instanceof Error ? error.message : String(error)}`);
  process.exit(1);
}
