// Reports updates of the pinned Node.js and of the runtime dependencies, and known vulnerabilities.
// An update of a library does not fail the scheduled job: some are released every working day.

import { spawnSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { parseArgs } from "node:util";
import { root } from "../checks/sources.ts";
import { npmCommand } from "../launch/npm.mjs";
import { NODE_PINS } from "./node_pins.ts";

export interface Verdict {
  readonly isFailure: boolean;
  readonly line: string;
}

const RUNTIMES = Object.values(NODE_PINS);
const compareVersions = new Intl.Collator("en", { numeric: true }).compare;

/** `published`: all versions of the package, in any order. */
export function judge(name: string, pinned: string, published: readonly string[]): Verdict {
  const newer = published
    .filter((version) => /^\d+\.\d+\.\d+$/.test(version) && compareVersions(pinned, version) < 0)
    .sort(compareVersions);
  const update = newer.findLast((version) => version.split(".")[0] === pinned.split(".")[0]);
  const major = newer.at(-1) === update ? "" : ` (new major version: ${newer.at(-1)})`;
  if (update === undefined) return { isFailure: false, line: `ok   ${name} ${pinned}${major}` };
  const isFailure = RUNTIMES.some((one) => one.name === name);
  const line = `${isFailure ? "FAIL" : "note"} ${name} ${pinned}: update to ${update}${major}`;
  return { isFailure, line };
}

function check(name: string, pinned: string): Verdict {
  const command = npmCommand(["view", name, "versions", "--json"]);
  const { status, stdout, stderr, error } = spawnSync(...command, { cwd: root, encoding: "utf8" });
  if (status === 0) return judge(name, pinned, [JSON.parse(stdout)].flat(2));
  return { isFailure: true, line: `FAIL ${name}: not checked: ${error?.message ?? stderr}` };
}

function main(): number {
  const { positionals: names } = parseArgs({ allowPositionals: true });
  const pins: Record<string, string> = {
    ...Object.fromEntries(RUNTIMES.map(({ name, version }) => [name, version])),
    ...JSON.parse(readFileSync(join(root, "package.json"), "utf8")).dependencies,
  };
  let isOk = true;
  for (const name of names.length > 0 ? names : Object.keys(pins)) {
    const pinned = pins[name];
    if (pinned === undefined) throw new Error(`Unknown ${name}: expected ${Object.keys(pins)}`);
    const { isFailure, line } = check(name, pinned);
    console.log(line);
    isOk &&= !isFailure;
  }
  for (const { name, version } of RUNTIMES) {
    const ahead = RUNTIMES.find((other) => compareVersions(version, other.version) < 0);
    if (ahead) console.log(`note ${name} ${version} is behind ${ahead.name} ${ahead.version}`);
  }
  if (names.length === 0) {
    const audit = npmCommand(["audit", "--omit=dev", "--package-lock-only"]);
    if (spawnSync(...audit, { cwd: root, stdio: "inherit" }).status !== 0) isOk = false;
  }
  return isOk ? 0 : 1;
}

if (import.meta.main) process.exitCode = main();
