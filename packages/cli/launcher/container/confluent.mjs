// cp-kafka's `configure` writes the variables to a file, and its `launch` reads only that file.
// Commands edit it in between.

import { readFileSync, writeFileSync } from "node:fs";
import {
  decodeText,
  keysIn,
  namesPasswordFile,
  parseProperties,
  storedValue,
  variableOf,
} from "../prelude.mjs";
import { propertiesFile } from "../settings.mjs";

/** @typedef {import("./images.mjs").Environment} Environment */

/** @param {string} path @param {import("./images.mjs").Start} start */
export function writeProperties(path, { args, env }) {
  const base = propertiesFile(args);
  const lines = keysOfFile(env).map(({ name, text }) => {
    // Patterns of sed expect addresses without optional escapes.
    return `${name}=${storedValue(text).replaceAll(/\\([=:#!])/g, "$1")}`;
  });
  writeFileSync(path, [base === undefined ? "" : read(base), ...lines, ""].join("\n"), {
    mode: 0o600,
  });
}

/**
 * The variables, changed to agree with the file: a node would prefer them to it.
 * @param {string} path @param {Environment} given
 */
export function followProperties(path, given) {
  const values = new Map(parseProperties(read(path)).map(({ name, text }) => [name, text]));
  const env = { ...given };
  for (const { variable, name, text } of keysIn(given)) {
    const value = values.get(name);
    if (value === text || (value === undefined && staysVariable({ variable, name }))) continue;
    delete env[variable];
    if (value !== undefined) env[variableOf(name)] = value;
  }
  return env;
}

/** @param {Environment} env */
function keysOfFile(env) {
  return keysIn(env).filter((key) => !staysVariable(key));
}

/** @param {{ variable: string, name: string }} key */
function staysVariable({ variable, name }) {
  return name === "cluster.id" || namesPasswordFile(variable);
}

/** @param {string} path */
function read(path) {
  try {
    return decodeText(readFileSync(path));
  } catch (error) {
    throw error instanceof TypeError ? new Error(`Cannot read "${path}": ${error.message}`) : error;
  }
}
