// Reports pinned Node.js packages and runtime dependencies that have an update, and known
// vulnerabilities. The scheduled job fails on these; a new major version is only listed.

import { spawnSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { parseArgs } from "node:util";
import { npmCommand } from "../../packages/cli/launcher/npm.mjs";
import { isOlder } from "../../packages/cli/launcher/runtime.mjs";
import { root } from "../checks/sources.ts";
import { runtimePins } from "./runtime_pins.ts";

export interface Verdict {
  readonly isOutdated: boolean;
  readonly line: string;
}

/** `published`: all versions of the package, in any order. */
export function judge(name: string, pinned: string, published: readonly string[]): Verdict {
  const newer = published
    .filter((version) => /^\d+\.\d+\.\d+$/.test(version) && isOlder(pinned, version))
    .sort((a, b) => (isOlder(a, b) ? -1 : 1));
  const update = newer.findLast((version) => version.split(".")[0] === pinned.split(".")[0]);
  const major = newer.at(-1) === update ? "" : ` (new major version: ${newer.at(-1)})`;
  if (update === undefined) return { isOutdated: false, line: `ok   ${name} ${pinned}${major}` };
  return { isOutdated: true, line: `FAIL ${name} ${pinned}: update to ${update}${major}` };
}

function check(name: string, pinned: string): Verdict {
  const command = npmCommand(["view", name, "versions", "--json"]);
  const { status, stdout, stderr, error } = spawnSync(...command, { cwd: root, encoding: "utf8" });
  if (status === 0) return judge(name, pinned, [JSON.parse(stdout)].flat(2));
  return { isOutdated: true, line: `FAIL ${name}: not checked: ${error?.message ?? stderr}` };
}

function main(): number {
  const { positionals: names } = parseArgs({ allowPositionals: true });
  const runtimes = Object.values(runtimePins());
  const pins: Record<string, string> = {
    ...Object.fromEntries(runtimes.map(({ name, version }) => [name, version])),
    ...JSON.parse(readFileSync(join(root, "package.json"), "utf8")).dependencies,
  };
  let isOk = true;
  for (const name of names.length > 0 ? names : Object.keys(pins)) {
    const pinned = pins[name];
    if (pinned === undefined) throw new Error(`Unknown ${name}: expected ${Object.keys(pins)}`);
    const { isOutdated, line } = check(name, pinned);
    console.log(line);
    isOk &&= !isOutdated;
  }
  for (const { name, version } of runtimes) {
    const ahead = runtimes.find((other) => isOlder(version, other.version));
    if (ahead) console.log(`note ${name} ${version} is behind ${ahead.name} ${ahead.version}`);
  }
  if (names.length === 0) {
    const audit = npmCommand(["audit", "--omit=dev", "--package-lock-only"]);
    if (spawnSync(...audit, { cwd: root, stdio: "inherit" }).status !== 0) isOk = false;
  }
  return isOk ? 0 : 1;
}

if (import.meta.main) process.exitCode = main();
