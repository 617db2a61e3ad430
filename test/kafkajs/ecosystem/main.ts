// Installs @odradek/kafkajs in place of kafkajs, from a registry on this machine, and runs what
// people use with kafkajs.

import { cp, mkdir, rename, writeFile } from "node:fs/promises";
import { homedir } from "node:os";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { parseArgs } from "node:util";
import { reason } from "@odradek/base";
import { build } from "../../../scripts/packaging/build.ts";
import { removeFolder, temporaryFolder } from "../../harness/folders.ts";
import { freePort } from "../../harness/ports.ts";
import { runCommand } from "../../harness/run_command.ts";
import { startProcess } from "../../harness/processes.ts";
import { pack } from "../../packaging/packed.ts";
import { type Project, PROJECTS } from "./projects.ts";
import { type Registry, startRegistry } from "./registry.ts";

const programs = fileURLToPath(new URL("programs", import.meta.url));
const QUIET = ["--ignore-scripts", "--no-audit", "--no-fund", "--loglevel=error"];
const COMMAND_MS_MAX = 180_000;

const COMPILER_OPTIONS = {
  module: "nodenext",
  target: "es2022",
  strict: true,
  // NestJS 11 declares its decorators so that a typed context is no argument of a handler.
  strictFunctionTypes: false,
  esModuleInterop: true,
  experimentalDecorators: true,
  emitDecoratorMetadata: true,
  skipLibCheck: true,
  types: ["node"],
};

async function main(): Promise<number> {
  const { values, positionals } = parseArgs({
    allowPositionals: true,
    options: { "no-build": { type: "boolean", default: false } },
  });
  const isAll = positionals.length === 0;
  const chosen = PROJECTS.filter(({ name }) => isAll || positionals.includes(name));
  if (chosen.length === 0) {
    throw new Error(`The projects are ${PROJECTS.map(({ name }) => name).join(", ")}`);
  }
  if (!values["no-build"]) await build();
  const caches = process.env["XDG_CACHE_HOME"] ?? join(homedir(), ".cache");
  await using registry = await startRegistry(join(caches, "odradek", "kafkajs-ecosystem"));
  const folder = await temporaryFolder("ecosystem");
  const node = await startProcess({ port: await freePort(), dataDir: join(folder, "data") });
  try {
    await publish(registry, join(folder, "published"));
    let failed = 0;
    for (const project of chosen) {
      failed += await checkProject(project, {
        folder: join(folder, project.name),
        url: registry.url,
        broker: node.address,
      });
    }
    return failed === 0 ? 0 : 1;
  } finally {
    await node.stop();
    await removeFolder(folder);
  }
}

async function publish({ npmrc, url }: Registry, folder: string): Promise<void> {
  await mkdir(folder);
  await writeFile(join(folder, "package.json"), '{ "private": true }');
  await writeFile(join(folder, ".npmrc"), npmrc);
  for (const tarball of await pack(["kafkajs"], folder)) {
    // The flag takes precedence over a registry in the environment; .npmrc does not.
    await runCommand("npm", ["publish", "--ignore-scripts", `--registry=${url}`, tarball], {
      cwd: folder,
    });
  }
}

interface Place {
  readonly folder: string;
  readonly url: string;
  readonly broker: string;
}

/** Returns how many checks have failed. */
async function checkProject(project: Project, { folder, url, broker }: Place): Promise<number> {
  const run = (command: string, ...args: string[]) =>
    runCommand(command, args, { cwd: folder, signal: AbortSignal.timeout(COMMAND_MS_MAX) });
  const compile = (...args: readonly string[]) =>
    run(process.execPath, join("node_modules", "typescript", "bin", "tsc"), ...args);
  let failed = 0;
  const check = async (what: string, works: () => Promise<unknown>): Promise<void> => {
    try {
      await works();
      console.log(`ok   ${what}`);
    } catch (error) {
      failed++;
      console.log(`FAIL ${what}: ${reason(error)}`);
    }
  };
  const { name, type, packages, compiled, checks } = project;
  await cp(programs, folder, { recursive: true });
  const dependencies = { kafkajs: "npm:@odradek/kafkajs" };
  const manifest = { private: true, type, dependencies };
  await writeFile(join(folder, "package.json"), JSON.stringify(manifest));
  await check(`${name}: npm install`, () =>
    run("npm", "install", `--registry=${url}`, ...QUIET, ...packages),
  );
  if (compiled.length > 0) {
    // Under the general ending, the project's type says which modules they become.
    for (const program of compiled) {
      await rename(join(folder, `${program}.mts`), join(folder, `${program}.ts`));
    }
    const files = compiled.map((program) => `${program}.ts`);
    const config = { compilerOptions: COMPILER_OPTIONS, files };
    await writeFile(join(folder, "tsconfig.json"), JSON.stringify(config));
    await check(`${name}: TypeScript compiles it`, () => compile("--project", "."));
  }
  for (const { what, program, compile: flags } of checks) {
    await check(`${name}: ${what}`, () =>
      program === undefined ? compile(...(flags ?? [])) : run(process.execPath, program, broker),
    );
  }
  return failed;
}

try {
  process.exit(await main());
} catch (error) {
  console.error(`kafkajs-ecosystem: ${reason(error)}`);
  process.exit(2);
}
