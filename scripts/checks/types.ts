// The type check of all sources, tests and scripts.

import { spawnSync } from "node:child_process";
import { join } from "node:path";
import { root } from "./sources.ts";

/** With the previous results, only what a change affects is checked again. */
const CACHE = join(root, "node_modules", ".cache", "types", "all.json");
/** These save CPU time: each thread resolves the shared types again, and little is garbage. */
const FLAGS = ["--singleThreaded", "--incremental"];
const env = { GOMEMLIMIT: "3GiB", ...process.env, GOMAXPROCS: "1", GOGC: "off" };

if (import.meta.main) {
  const tsc = join(root, "node_modules", "typescript", "bin", "tsc");
  const args = [tsc, "-p", root, ...FLAGS, "--tsBuildInfoFile", CACHE];
  const { status } = spawnSync(process.execPath, args, { cwd: root, env, stdio: "inherit" });
  console.log(`types: ${status === 0 ? "ok" : "problems"}`);
  process.exit(status === 0 ? 0 : 1);
}
