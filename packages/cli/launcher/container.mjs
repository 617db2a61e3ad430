// The container's command: starts a node with a configuration that was written for any image of
// container/images.mjs. Without one, it is a single node that the host reaches as localhost:9092.

import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { followProperties, writeProperties } from "./container/confluent.mjs";
import { checkDataDirs, defaultDataDir, isFormatted } from "./container/data_dirs.mjs";
import { IMAGES, OWN_DATA_DIR } from "./container/images.mjs";
import { isMounted } from "./container/mounted.mjs";
import { enterStartDirectory, logDirs } from "./log_dirs.mjs";
import { MOUNTED_PROPERTIES } from "./prelude.mjs";
import { readSettings } from "./settings.mjs";

const SINGLE_NODE = "/etc/kafka/docker/server.properties";
/** The default of apache/kafka. New nodes without a configured id must agree on one. */
const CLUSTER_ID = "5L6g3nShT-eMCtK--X86sw";

/**
 * Decides how the node starts, and changes nothing. Throws the remedy if it must not start.
 * @param {string[]} given what follows the container's command
 * @param {import("./container/images.mjs").Environment} environment
 */
export function startInContainer(given, environment, root = "/") {
  /** @type {import("./container/images.mjs").Start} */
  let start = { args: [...given], env: { ...environment }, notes: [], files: {} };
  // The commands of apache/kafka and cp-kafka take variables as arguments.
  while (/^[A-Z][A-Z0-9_]*=/.test(start.args[0] ?? "")) {
    const [name = "", ...text] = start.args.shift()?.split("=") ?? [];
    start.env[name] = text.join("=");
  }
  // Compose passes an unset variable as an empty string, which cp-kafka treats as unset.
  if (start.env["KAFKA_LOG_DIRS"] === "") delete start.env["KAFKA_LOG_DIRS"];
  for (const { translate } of IMAGES) start = translate?.(start, root) ?? start;
  const { args, env, notes } = start;
  const own = readSettings(args, env);
  const isConfigured = isMounted(join(root, MOUNTED_PROPERTIES)) || own.isConfigured;
  if (!isConfigured) args.unshift(join(root, SINGLE_NODE));
  const { values, problem } = readSettings(args, env);
  if (problem !== undefined) throw new Error(problem);
  // The user may have replaced the single node's file.
  const chosen = values.get("log.dirs") === OWN_DATA_DIR ? own.values : values;
  if (!chosen.has("log.dirs") && !chosen.has("log.dir")) {
    const dir = defaultDataDir({ root, env }, values.get("metadata.log.dir"));
    env["KAFKA_LOG_DIRS"] = dir;
    if (dir !== join(root, OWN_DATA_DIR)) notes.push(`log.dirs is not set; using ${dir}`);
  }
  const dirs = logDirs(args, env);
  notes.push(...checkDataDirs(dirs, { root, env }, values));
  if (!values.has("cluster.id") && !dirs.some(isFormatted)) {
    env["CLUSTER_ID"] = env["ODRADEK_NEW_CLUSTER_ID"] || CLUSTER_ID;
  }
  return start;
}

/** @param {string[]} given */
async function main(given) {
  const [mode, path = ""] = given;
  const { env } = process;
  if (mode === "--exec") {
    const command = ["env", ...given.slice(1)];
    return process.execve?.("/usr/bin/env", command, startInContainer([], env).env);
  }
  enterStartDirectory();
  if (mode === "--write-properties") return writeProperties(path, startInContainer([], env));
  if (mode !== "--only-properties") return await startNode(startInContainer(given, env));
  await startNode(startInContainer([path], followProperties(path, env)));
}

/** @param {import("./container/images.mjs").Start} start */
export async function startNode({ args, env, notes, files }) {
  for (const note of notes) console.error(`odradek: ${note}`);
  for (const [path, text] of Object.entries(files)) writeFileSync(path, text, { mode: 0o600 });
  for (const name of Object.keys(process.env)) if (!(name in env)) delete process.env[name];
  const readyLines = new Set(IMAGES.flatMap((image) => image.readyLines));
  Object.assign(process.env, env, { ODRADEK_READY_TEXT: [...readyLines].join("; ") });
  const launcher = fileURLToPath(new URL("odradek.mjs", import.meta.url));
  process.argv.splice(1, process.argv.length, launcher, "start", ...args);
  await import("./odradek.mjs");
}

if (process.argv[1] === fileURLToPath(import.meta.url)) {
  try {
    await main(process.argv.slice(2));
  } catch (error) {
    console.error(`odradek: ${error instanceof Error ? error.message : String(error)}`);
    process.exit(1);
  }
}
