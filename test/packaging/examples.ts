// Runs the projects of examples/, and compares their output with what their index shows.

import { existsSync } from "node:fs";
import { readFile, symlink } from "node:fs/promises";
import { dirname, join } from "node:path";
import { startBroker } from "@odradek/testing";
import * as assert from "uvu/assert";
import { importsOf, sources } from "../../scripts/checks/sources.ts";
import { copyExample, EXAMPLES, readExample } from "../../scripts/packaging/examples.ts";
import { root } from "../harness/folders.ts";
import { blocksOf } from "../harness/page_session.ts";
import { freePort } from "../harness/ports.ts";
import { startCommand } from "../harness/processes.ts";
import { runCommand } from "../harness/run_command.ts";
import { eventually, until } from "../harness/wait.ts";

const RUN_UNTIL_STOPPED = new Set(["service", "queue_worker", "exactly_once", "streams"]);

/**
 * Copies the examples into `folder`, outside this repository. They share one installation, which
 * costs more than running them all: that of the example with the most dependencies.
 */
export async function installExamples(
  folder: string,
  tarballsOf: (packages: readonly string[]) => string[],
): Promise<void> {
  for (const name of EXAMPLES) {
    const { packages } = readExample(name);
    await copyExample(name, join(folder, name), tarballsOf(packages));
    if (packages.length > 0) await assertSelfContained(name, join(folder, name));
  }
  const cwd = join(folder, "avro");
  const flags = ["--prefer-offline", "--ignore-scripts", "--no-audit", "--no-fund"];
  await runCommand("npm", ["install", ...flags, ...tarballsOf(["testing", "streams"])], { cwd });
  await symlink(join(cwd, "node_modules"), join(folder, "node_modules"));
}

export async function checkCopiedExample(name: string, folder: string): Promise<void> {
  const { start } = readExample(name);
  await using broker = await startBroker({ registry: true });
  await checkRun(name, ["sh", "-c", `cd "$0" && exec ${start}`, join(folder, name)], {
    BOOTSTRAP_SERVERS: broker.address,
    SCHEMA_REGISTRY_URL: `${broker.registryUrl}`,
    PATH: `${dirname(process.execPath)}:${process.env["PATH"]}`,
  });
}

export async function checkExampleInClone(name: string): Promise<void> {
  const command = ["npm", "run", "--prefix", root, "example", "--", name];
  await checkRun(name, command, { BOOTSTRAP_SERVERS: "" });
}

/** npm would search the registry for any of Odradek's packages that is not a `file:` dependency. */
async function assertSelfContained(example: string, folder: string): Promise<void> {
  const manifest = async (path: string) =>
    JSON.parse(await readFile(join(path, "package.json"), "utf8"));
  const { dependencies, devDependencies } = await manifest(folder);
  const declared = { ...dependencies, ...devDependencies };
  const files = await sources(join("examples", example), [".ts"]);
  const needed = files.flatMap(({ text }) => importsOf(text));
  for (const workspace of readExample(example).packages) {
    const own = await manifest(join(root, "packages", workspace));
    needed.push(own.name, ...Object.keys({ ...own.dependencies, ...own.peerDependenciesMeta }));
  }
  for (const name of needed.filter((one) => one.startsWith("@odradek/"))) {
    const [, tarball] = /^file:(.+)/.exec(declared[name]) ?? [];
    assert.ok(tarball && existsSync(join(folder, tarball)), `${example} has no tarball of ${name}`);
  }
}

async function checkRun(
  name: string,
  command: readonly string[],
  env: Readonly<Record<string, string>>,
): Promise<void> {
  const blocks = await blocksOf("examples/README.md", name);
  const expected = blocks.flatMap(({ text }) => text.replaceAll("…", "").trim().split("\n"));
  const assertShown = (output: string): void => {
    for (const line of expected) assert.ok(output.includes(line), `"${line}" in:\n${output}`);
  };
  if (!RUN_UNTIL_STOPPED.has(name)) {
    const [program = "", ...args] = command;
    return assertShown(await runCommand(program, args, { env }));
  }
  const port = await freePort();
  const environment = { ...env, PORT: `${port}` };
  const readyLine = name === "service" ? /^listening on /m : /./;
  const example = await startCommand(command, { port, environment, readyLine });
  try {
    if (name === "service") await placeOrder(`http://${example.address}`);
    await eventually(() => assertShown(example.output()));
    assert.is(await example.stop(), 0, example.output());
  } finally {
    await example.kill();
  }
}

async function placeOrder(url: string): Promise<void> {
  await until("the service is healthy", async () => (await fetch(`${url}/health`)).ok);
  const response = await fetch(`${url}/orders/tea`, { method: "POST" });
  assert.equal([response.status, await response.text()], [202, "accepted tea\n"]);
}
