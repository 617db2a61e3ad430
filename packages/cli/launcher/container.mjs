// The container's command: starts a node with a configuration that was written for any image of
// container/images.mjs. Without one, it is a single node that the host reaches as localhost:9092.

import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { checkDataDirs, defaultDataDir, isFormatted } from "./container/data_dirs.mjs";
import { IMAGES, OWN_DATA_DIR } from "./container/images.mjs";
import { enterStartDirectory, logDirs } from "./log_dirs.mjs";
import { propertiesFile, readSettings } from "./settings.mjs";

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
  const { values, isConfigured, problem } = readSettings(args, env);
  if (problem !== undefined) throw new Error(problem);
  if (!isConfigured) args.unshift(SINGLE_NODE);
  if (!values.has("log.dirs") && !values.has("log.dir")) {
    const dir = defaultDataDir({ root, env }, values.get("metadata.log.dir"));
    env["KAFKA_LOG_DIRS"] = dir;
    if (dir !== join(root, OWN_DATA_DIR)) notes.push(`log.dirs is not set; using ${dir}`);
  }
  const dirs = logDirs(args, env);
  checkDataDirs(dirs, { root, env });
  if (!values.has("cluster.id") && !dirs.some(isFormatted)) {
    env["CLUSTER_ID"] = env["ODRADEK_NEW_CLUSTER_ID"] || CLUSTER_ID;
  }
  return start;
}

/**
 * Writes a file that configures `kafka-storage` like the node. Both also read the variables, so
 * their secrets stay out of it.
 * @param {string} path
 */
function writeProperties(path) {
  const { args, env } = startInContainer([], process.env);
  const base = propertiesFile(args);
  const isChosen = env["KAFKA_LOG_DIRS"] !== process.env["KAFKA_LOG_DIRS"];
  const chosen = Buffer.from(isChosen ? `\nlog.dirs=${env["KAFKA_LOG_DIRS"]}\n` : "\n");
  writeFileSync(path, Buffer.concat(base === undefined ? [chosen] : [readFileSync(base), chosen]));
}

/** @param {string[]} given */
async function startNode(given) {
  const { args, env, notes, files } = startInContainer(given, process.env);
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
  const given = process.argv.slice(2);
  try {
    enterStartDirectory();
    if (given[0] === "--write-properties") writeProperties(given[1] ?? "");
    else await startNode(given);
  } catch (error) {
    console.error(`odradek: ${error instanceof Error ? error.message : String(error)}`);
    process.exit(1);
  }
}
