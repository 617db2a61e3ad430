// Which directories a node will write to: its permissions are set before it starts.

import { resolve } from "node:path";
import { readSettings } from "./settings.mjs";

/**
 * Absolute paths.
 * @param {string[]} args what follows `start`
 * @param {Record<string, string | undefined>} env
 */
export function logDirs(args, env) {
  const { values, isConfigured } = readSettings(args, env);
  const fallback = isConfigured ? "/tmp/kafka-logs" : "./data";
  const logs = values.get("log.dirs") ?? values.get("log.dir") ?? fallback;
  const metadata = values.get("metadata.log.dir");
  const all = [...logs.split(","), ...(metadata === undefined ? [] : [metadata])];
  return [...new Set(all.map((dir) => dir.trim()).filter((dir) => dir !== ""))].map((dir) =>
    resolve(dir)
  );
}

/**
 * The image's working directory is /, as in apache/kafka. A node's relative paths, such as the
 * default ./data, must still lead into the volume.
 */
export function enterStartDirectory() {
  const directory = process.env["ODRADEK_START_DIR"];
  if (directory && process.cwd() === "/") process.chdir(directory);
}
