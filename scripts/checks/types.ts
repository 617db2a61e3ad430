// The type check of everything, as a part of the tests. What programs and their tests import runs
// on older Nodes than the rest. It is checked once more with all that it stands on, by what Node 22
// has built in.

import { spawnSync } from "node:child_process";
import { join } from "node:path";
import { root } from "./sources.ts";

const PROJECTS = [
  { name: "all", path: root },
  { name: "client", path: join(root, "scripts", "checks", "client.tsconfig.json") },
];
/** What was found before: only what a change concerns is checked again. */
const CACHE = join(root, "node_modules", ".cache", "types");
/** Both save CPU time: each checker resolves the shared types again, and little is garbage. */
const FLAGS = ["--checkers", "1", "--incremental"];
const env = { GOGC: "400", GOMEMLIMIT: "3GiB", ...process.env };

if (import.meta.main) {
  const tsc = join(root, "node_modules", "typescript", "bin", "tsc");
  const isOk = PROJECTS.map(({ name, path }) => {
    const args = ["-p", path, ...FLAGS, "--tsBuildInfoFile", join(CACHE, `${name}.json`)];
    return spawnSync(process.execPath, [tsc, ...args], { cwd: root, env, stdio: "inherit" });
  }).every(({ status }) => status === 0);
  console.log(`types: ${isOk ? "ok" : "problems"}`);
  process.exit(isOk ? 0 : 1);
}
