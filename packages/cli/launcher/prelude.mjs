// Checks the running Node.js, and then loads the parsers that the launcher shares with the node.
// They are TypeScript in a clone. An installed package has them bundled, because Node.js strips no
// types below node_modules.

import { fileURLToPath } from "node:url";
import { existsSync } from "./fs.mjs";
import { requireNode } from "./requirements.mjs";

export const isSource = existsSync(new URL("../main.ts", import.meta.url));

/** The compile cache of a clone. */
export function sourceCache() {
  return fileURLToPath(new URL("../../../node_modules/.cache/v8", import.meta.url));
}

/**
 * The path is not a literal, because the release build requires every literal import to exist.
 * @param {string} path
 * @returns {Promise<typeof import("@odradek/base/texts/launcher")>}
 */
function load(path) {
  return import(path);
}

/** Stripping types costs a start 75 ms of CPU time, unless the compile cache has the result. */
async function importSources() {
  const { enableCompileCache, flushCompileCache } = process.getBuiltinModule("node:module");
  if (process.env["NODE_COMPILE_CACHE"] === undefined) enableCompileCache(sourceCache());
  const sources = await load("../../base/texts/launcher.ts");
  // Node.js would write the cache at exit, which execve skips.
  flushCompileCache();
  return sources;
}

requireNode({ isSource });

const texts = await (isSource ? importSources() : load("../dist/bundle/launcher.js"));

export const { decodeText, parseProperties, storedValue } = texts;
export const { isConfiguration, keyOf, keysIn, MOUNTED_PROPERTIES } = texts;
export const { namesPasswordFile, variableOf, referenceReader, withoutReferences } = texts;
export const { CONFIG_FILE_BYTES_MAX, excessText, SENT_BYTES_MAX, SENT_KEYS } = texts;
export const { DIRECTORY_KEYS, STORE_ROOT_KEYS } = texts;
