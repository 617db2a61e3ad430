// Installs missing dependencies, then runs a task on the pinned Node.js. Node.js 20 can load it.

import { dirname, join } from "node:path";
import { fileURLToPath } from "node:url";
import { become, findRuntime, V8_FLAGS } from "../../packages/cli/launcher/runtime.mjs";
import { compileCache, install } from "./install.mjs";

const root = join(dirname(fileURLToPath(import.meta.url)), "..", "..");

/** Flags under which the sources of this repository run as they are, and as they do in a node. */
const SOURCE_FLAGS = ["--conditions=odradek", ...V8_FLAGS];

/**
 * Runs the command line of scripts/run.ts.
 * @param {string[]} leading Arguments that precede this process's own, such as a task's name.
 */
export async function run(...leading) {
  await install(root);
  const main = join(root, "scripts", "tasks", "main.ts");
  become(runtimeOrExit(), [...SOURCE_FLAGS, main, ...leading, ...process.argv.slice(2)], {
    NODE_COMPILE_CACHE: process.env["NODE_COMPILE_CACHE"] ?? compileCache(root),
    // No test may reach the cluster of the developer's default profile.
    ODRADEK_PROFILE: "",
    ...reactorsOfNodes(),
  });
}

function runtimeOrExit() {
  try {
    return findRuntime(root);
  } catch (error) {
    console.error(/** @type {Error} */ (error).message);
    return process.exit(1);
  }
}

/**
 * ODRADEK_TEST_REACTORS as a key of each node's environment, which all child processes inherit. A
 * node that is started with `--override odradek.reactors=…` ignores it.
 * @returns {Record<string, string>}
 */
function reactorsOfNodes() {
  const reactors = process.env["ODRADEK_TEST_REACTORS"];
  return reactors === undefined ? {} : { KAFKA_ODRADEK_REACTORS: reactors };
}
