// Installs the tarballs with each package manager, and uses them. A local registry for the scope
// @odradek must receive no request.

import { deepEqual, equal, match } from "node:assert/strict";
import { once } from "node:events";
import { mkdir, writeFile } from "node:fs/promises";
import { createServer } from "node:http";
import { basename, delimiter, dirname, join } from "node:path";
import { parseArgs } from "node:util";
import { reason } from "@odradek/base";
import { build } from "../../../scripts/packaging/build.ts";
import { removeFolder, root, temporaryFolder } from "../../harness/folders.ts";
import { freePort } from "../../harness/ports.ts";
import { startCommand } from "../../harness/processes.ts";
import { runCommand } from "../../harness/run_command.ts";
import { installProject, LIBRARIES, pack } from "../packed.ts";
import { JEST_PACKAGES } from "../runtimes/loaders.ts";
import { checkLoading, checkTypes } from "./loading.ts";

/** The package of each manager, and its executable. */
const MANAGERS: Readonly<Record<string, readonly [string, string] | undefined>> = {
  "npm": undefined,
  "pnpm": ["pnpm@10", "pnpm"],
  "yarn-1": ["yarn@1", "yarn"],
  "yarn-4": ["@yarnpkg/cli-dist@4", "yarn"],
};

interface Project {
  readonly cwd: string;
  readonly manager: string;
  /** The command that runs a script's Node.js. */
  readonly node: string[];
  add(...packages: string[]): Promise<unknown>;
}

const CASES: Readonly<Record<string, (project: Project) => Promise<void>>> = {
  async libraries({ cwd, manager, node, add }) {
    await add(...LIBRARIES);
    await checkLoading(cwd, node);
    if (manager !== "npm") return;
    await add(...JEST_PACKAGES, "typescript@5.9");
    const jest = ["node_modules/jest/bin/jest.js", "--testMatch=**/*.test.cjs"];
    await runCommand(process.execPath, jest, { cwd });
    for (const module of ["commonjs", "node16", "nodenext"]) await checkTypes(cwd, module, cwd);
  },
  async "without-client"({ add }) {
    await add("streams");
  },
  async command(project) {
    await project.add("odradek");
    equal(await evaluate(project, "process.execPath"), process.execPath);
    equal(await evaluate(project, 'typeof require("odradek/client").connect'), "function");
    const { cwd, manager } = project;
    const port = await freePort();
    const start = `start --override listeners=PLAINTEXT://127.0.0.1:${port} \
      --override odradek.metrics.listener= --override odradek.console.listener=`;
    // Only Plug'n'Play has no link.
    const script = `cd "$0"; [ -e .pnp.cjs ] && exec "$1" odradek ${start}
      exec node_modules/.bin/odradek ${start}`;
    const node = await startCommand(["sh", "-c", script, cwd, manager], { port });
    try {
      const topics = ["odradek", "topics", "--create", "--topic=a"];
      const args = [...(manager === "npm" ? ["exec", "--no", "--"] : []), ...topics];
      const env = { ODRADEK_BOOTSTRAP_SERVER: node.address };
      match(await runCommand(manager, args, { cwd, env }), /Created topic/);
    } finally {
      await node.stop();
    }
  },
};

async function evaluate({ cwd, node: [command = "", ...args] }: Project, expression: string) {
  await writeFile(join(cwd, "print.cjs"), `console.log(${expression});`);
  return (await runCommand(command, [...args, "print.cjs"], { cwd })).trim();
}

async function createProject(cwd: string, manager: string): Promise<Project> {
  const files = {
    "package.json": JSON.stringify({ private: true, scripts: { js: "node" } }),
    ".npmrc": `registry=${registry}\n@odradek:registry=${scoped}\nupdate-notifier=false`,
    ".yarnrc": `registry "${registry}"\ndisable-self-update-check true\n`,
    ".yarnrc.yml": JSON.stringify({
      npmRegistryServer: registry,
      npmScopes: { odradek: { npmRegistryServer: scoped } },
      unsafeHttpWhitelist: [registry, scoped].map((url) => new URL(url).hostname),
      enableTelemetry: false,
    }),
  };
  await mkdir(cwd);
  for (const [name, text] of Object.entries(files)) await writeFile(join(cwd, name), text);
  const specOf = (name: string): string => tarballs.get(name) ?? name;
  return {
    cwd,
    manager,
    node: [manager, "run", "--silent", "js", ...(manager === "npm" ? ["--"] : [])],
    add: (...packages) => runCommand(manager, ["add", ...packages.map(specOf)], { cwd }),
  };
}

async function testManager(name: string): Promise<void> {
  if (!(name in MANAGERS)) throw new Error(`Unknown ${name}: expected ${Object.keys(MANAGERS)}`);
  const [spec, bin] = MANAGERS[name] ?? [];
  if (spec !== undefined) await installProject(join(folder, name), [spec]);
  const manager = bin === undefined ? name : join(folder, name, "node_modules", ".bin", bin);
  for (const [title, run] of Object.entries(CASES)) {
    if (!title.includes(values.only)) continue;
    requests.length = 0;
    try {
      await run(await createProject(join(folder, `${name}-${title}`), manager));
      deepEqual(requests, []);
      console.log(`ok   ${name}: ${title}`);
    } catch (error) {
      console.log(`FAIL ${name}: ${title}: ${reason(error)}`);
      process.exitCode = 1;
    }
  }
}

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: { "no-build": { type: "boolean" }, only: { type: "string", default: "" } },
});
if (!values["no-build"]) await build({ isChecked: true });
const registry = (await runCommand("npm", ["config", "get", "registry"])).trim();
const requests: string[] = [];
const scopedPort = await freePort();
const scoped = `http://127.0.0.1:${scopedPort}/`;
await using server = createServer((request, response) => {
  requests.push(`${request.url}`);
  response.writeHead(404).end();
});
await once(server.listen(scopedPort, "127.0.0.1"), "listening");
const folder = await temporaryFolder("managers");
const tarballs = new Map<string, string>();
try {
  process.env["PATH"] = dirname(process.execPath) + delimiter + process.env["PATH"];
  process.env["npm_config_audit"] = "false";
  // Yarn 1 caches a tarball by its name and version.
  process.env["XDG_CACHE_HOME"] = process.env["XDG_DATA_HOME"] = join(folder, "cache");
  for (const path of await pack(LIBRARIES, folder)) {
    tarballs.set(basename(path).split("-")[1] ?? "", path);
  }
  if ("command".includes(values.only)) {
    const packed = await runCommand("npm", ["pack", `--pack-destination=${folder}`], { cwd: root });
    tarballs.set("odradek", join(folder, packed.trim()));
  }
  for (const name of positionals.length > 0 ? positionals : Object.keys(MANAGERS)) {
    await testManager(name);
  }
} finally {
  await removeFolder(folder);
}
