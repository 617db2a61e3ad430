// Checks the volumes of a container whose own command formats or starts a node, and so bypasses
// the start scripts.

import { basename } from "node:path";
import { parseArgs } from "node:util";
import { logDirs } from "../log_dirs.mjs";
import { readSettings } from "../settings.mjs";
import { checkDataDirs } from "./data_dirs.mjs";

/**
 * Throws the remedy if the command must not run.
 * @param {{ program: string, args: string[], ofNode?: string[] | undefined }} command `ofNode`:
 *   what follows `start`, if it starts one node
 * @param {import("./data_dirs.mjs").Container} container
 */
export function checkOwnCommand({ program, args, ofNode }, container) {
  const config = ofNode ?? configOfFormat(program, args);
  if (config === undefined || args.some((arg) => /^(-h|--help|--version)$/.test(arg))) return;
  const { values, isFileUnread } = readSettings(config, container.env);
  if (!isFileUnread) checkDataDirs(logDirs(config, container.env), container, values);
}

/** @param {string} program @param {string[]} given */
function configOfFormat(program, given) {
  const isTool = /^kafka-storage(\.sh)?$/.test(basename(program));
  const [command, verb, ...args] = isTool ? ["storage", ...given] : given;
  if (command !== "storage" || verb !== "format") return undefined;
  const { values } = parseArgs({
    args,
    options: {
      config: { type: "string", short: "c" },
      "cluster-id": { type: "string", short: "t" },
    },
    strict: false,
  });
  return typeof values.config === "string" ? [values.config] : undefined;
}
