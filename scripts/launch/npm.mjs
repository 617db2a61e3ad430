// Runs npm without a shell. On Windows, `npm` is a batch file, which Node.js does not spawn.

import { existsSync } from "node:fs";
import { delimiter, dirname, join } from "node:path";

/**
 * The executable and the arguments to spawn.
 * @param {readonly string[]} args
 * @returns {[string, string[]]}
 */
export function npmCommand(args) {
  if (process.platform !== "win32") return ["npm", [...args]];
  const { npm_execpath: running = "", PATH = "" } = process.env;
  const installed = [...PATH.split(delimiter).filter(Boolean), dirname(process.execPath)].map(
    (folder) => join(folder, "node_modules", "npm", "bin", "npm-cli.js"),
  );
  // pnpm and Yarn also set the variable.
  const cli = [running, ...installed].find((one) => one.endsWith("npm-cli.js") && existsSync(one));
  return cli === undefined ? ["npm", [...args]] : [process.execPath, [cli, ...args]];
}
