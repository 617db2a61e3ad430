// Installs missing dependencies, then runs a task. An older Node.js must be able to load this file.

import { join } from "node:path";
import { restartNode, V8_FLAGS } from "../../packages/cli/launcher/restart.mjs";
import { install, ROOT } from "./install.mjs";

/**
 * Runs the command line of scripts/run.ts.
 * @param {string[]} leading Arguments that precede this process's own, such as a task's name.
 */
export async function run(...leading) {
  await install({ withDev: true });
  const main = join(ROOT, "scripts", "tasks", "main.ts");
  const cache = join(ROOT, "node_modules", ".cache", "v8");
  restartNode(["--conditions=odradek", ...V8_FLAGS, main, ...leading, ...process.argv.slice(2)], {
    NODE_COMPILE_CACHE: process.env["NODE_COMPILE_CACHE"] ?? cache,
    // No test may reach the cluster of the developer's default profile.
    ODRADEK_PROFILE: "",
    ...reactorsOfNodes(),
  });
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
