// Runs the named static checks, or all of them.

import { spawnSync } from "node:child_process";
import { join } from "node:path";

const CHECKS = ["types", "layers", "style", "lint", "configs", "prose"];

const named = process.argv.slice(2);
const unknown = named.find((name) => !CHECKS.includes(name));
if (unknown !== undefined) {
  console.error(`Unknown check "${unknown}": expected ${CHECKS.join(", ")}`);
  process.exit(2);
}
for (const name of named.length > 0 ? named : CHECKS) {
  const path = join(import.meta.dirname, name === "prose" ? "prose/main.ts" : `${name}.ts`);
  const { status } = spawnSync(process.execPath, [...process.execArgv, path], { stdio: "inherit" });
  if (status !== 0) process.exitCode = 1;
}
