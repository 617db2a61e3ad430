// Runs specs of kafkajs by jest, which is installed beside the project and never in it. The sources
// are only read.

import { spawn } from "node:child_process";
import { once } from "node:events";
import { existsSync } from "node:fs";
import { mkdir, readFile, rm, writeFile } from "node:fs/promises";
import { homedir } from "node:os";
import { join, relative } from "node:path";
import { createInterface } from "node:readline";
import { runCommand } from "../harness/run_command.ts";
import { type Client, writeBundles } from "./bundles.ts";
import { type Outcomes, outcomesOf } from "./outcomes.ts";
import { type Places, VARIABLE as PLACES } from "./stand_ins/places.ts";
import { VARIABLE as MODULES } from "./stand_ins/resolver.ts";

const JEST = "jest@29.7.0";

/** What stays from run to run: jest, and the outcomes. */
export const cache = join(
  process.env["XDG_CACHE_HOME"] ?? join(homedir(), ".cache"),
  "odradek",
  "kafkajs-specs",
);

export interface JestRun {
  readonly sources: string;
  /** Paths within the sources. */
  readonly specs: readonly string[];
  readonly client: Client;
  readonly places: Places;
  readonly workers: number;
  /** A part of the names of specs; all if absent. */
  readonly named: string | undefined;
  /** For what a run writes. */
  readonly folder: string;
}

export async function runSpecs(run: JestRun): Promise<Outcomes> {
  const { sources, specs, client, places, workers, named, folder } = run;
  const tools = await installJest();
  const { resolutions, resolver, matchers } = await writeBundles({
    client,
    sources,
    folder,
    tools,
  });
  const config = {
    rootDir: sources,
    roots: [join(sources, "src")],
    cacheDirectory: join(folder, "jest"),
    resolver,
    setupFilesAfterEnv: [matchers],
    testEnvironment: "node",
    testRegex: "\\.spec\\.js$",
    transform: {},
    watchman: false,
    snapshotFormat: { escapeString: true, printBasicPrototype: true },
  };
  const report = join(folder, "report.json");
  const args = [
    join(tools, "jest", "bin", "jest.js"),
    `--config=${JSON.stringify(config)}`,
    // Without it jest would write snapshots into the sources.
    "--ci",
    "--forceExit",
    `--maxWorkers=${workers}`,
    "--json",
    `--outputFile=${report}`,
    ...(named === undefined ? [] : [`--testNamePattern=${named}`]),
    "--runTestsByPath",
    ...specs.map((spec) => join(sources, spec)),
  ];
  const env = {
    ...process.env,
    KAFKAJS_NO_PARTITIONER_WARNING: "1",
    [PLACES]: JSON.stringify(places),
    [MODULES]: JSON.stringify(resolutions),
  };
  await rm(report, { force: true });
  const said = await runJest(args, env);
  if (!existsSync(report)) throw new Error(`jest has ended without a report:\n${said}`);
  return outcomesOf(JSON.parse(await readFile(report, "utf8")), (path) => relative(sources, path));
}

/** Tells of each file as it ends. Resolves with all that jest has said. */
async function runJest(args: readonly string[], env: NodeJS.ProcessEnv): Promise<string> {
  const child = spawn(process.execPath, args, { env, stdio: ["ignore", "ignore", "pipe"] });
  const ended = once(child, "close");
  let said = "";
  let isSummary = false;
  for await (const line of createInterface({ input: child.stderr })) {
    said += `${line}\n`;
    // In the end it repeats which have failed.
    isSummary ||= line.startsWith("Summary of all");
    if (!isSummary && /^(PASS|FAIL) /.test(line)) console.log(line);
  }
  await ended;
  return said;
}

/** The folder of installed packages. */
async function installJest(): Promise<string> {
  const folder = join(cache, JEST);
  const packages = join(folder, "node_modules");
  if (existsSync(join(folder, "complete"))) return packages;
  await mkdir(folder, { recursive: true });
  const flags = ["--no-save", "--ignore-scripts", "--no-audit", "--no-fund", "--loglevel=error"];
  await runCommand("npm", ["install", "--prefix", folder, ...flags, JEST]);
  await writeFile(join(folder, "complete"), "");
  return packages;
}
